package raft

import (
	"bytes"
	"fmt"

	"6.5840/labgob"
)

// A Log is numbered as in Raft: the first entry has index 1. It is complete: use it as it is.
//
// A method panics for an index that a snapshot has replaced, or that lies beyond the end of the log. The mistake is
// then in its caller: compare the index with base and last() first.
//
// Each entry is turned into bytes only once, when it is added. So it is fast to save even a long log.
type Log struct {
	base     int // the last entry that a snapshot has replaced (3D); 0 before that
	baseTerm int
	entries  []Entry
	saved    [][]byte
}

// A SavedLog has the parts of a log that are saved.
type SavedLog struct {
	Base     int
	BaseTerm int
	Entries  [][]byte
}

// last returns the index of the last entry; 0 if there never was an entry.
func (l *Log) last() int { return l.base + len(l.entries) }

// term returns the term of an entry, from base to last.
func (l *Log) term(index int) int {
	l.checkIndex(index, l.base, l.last())
	if index == l.base {
		return l.baseTerm
	}
	return l.entries[index-l.base-1].Term
}

// from returns the entry at index and all entries after it, in a new slice. For last()+1, it is empty.
func (l *Log) from(index int) []Entry {
	l.checkIndex(index, l.base+1, l.last()+1)
	return append([]Entry{}, l.entries[index-l.base-1:]...)
}

// append adds an entry at the end.
func (l *Log) append(entry Entry) {
	buffer := new(bytes.Buffer)
	encoder := labgob.NewEncoder(buffer)
	if err := encoder.Encode(entry.Term); err != nil {
		panic(err)
	}
	if err := encoder.Encode(&entry.Command); err != nil { // with a pointer, gob also saves the type of the command
		panic(err)
	}
	l.entries = append(l.entries, entry)
	l.saved = append(l.saved, buffer.Bytes())
}

// cutFrom removes the entry at index and all entries after it. For last()+1, it removes nothing.
func (l *Log) cutFrom(index int) {
	l.checkIndex(index, l.base+1, l.last()+1)
	l.entries = l.entries[:index-l.base-1]
	l.saved = l.saved[:index-l.base-1]
}

// compact removes all entries up to index, which has this term, because a snapshot contains them now (3D).
// If a snapshot replaces the whole log, make a new one instead: Log{base: index, baseTerm: term}.
func (l *Log) compact(index int, term int) {
	l.checkIndex(index, l.base, l.last())
	l.entries = append([]Entry{}, l.entries[index-l.base:]...) // copies, so that the memory of the old entries is freed
	l.saved = append([][]byte{}, l.saved[index-l.base:]...)
	l.base, l.baseTerm = index, term
}

// checkIndex panics unless lowest <= index <= highest. Go's own check is not enough: it lets a slice grow up to its
// capacity, so cutFrom would bring back entries that were removed.
func (l *Log) checkIndex(index int, lowest int, highest int) {
	if lowest <= index && index <= highest {
		return
	}
	var reason string
	switch {
	case index > highest:
		reason = fmt.Sprintf("the log ends at index %d", l.last())
	case index < 1:
		reason = "the first entry has index 1"
	default:
		reason = fmt.Sprintf("a snapshot has replaced the entries up to index %d", l.base)
	}
	panic(fmt.Sprintf("log index %d is not in the range %d to %d: %s", index, lowest, highest, reason))
}

// toSave returns a value from which makeLog makes the same log again.
func (l *Log) toSave() SavedLog { return SavedLog{l.base, l.baseTerm, l.saved} }

func makeLog(saved SavedLog) Log {
	log := Log{base: saved.Base, baseTerm: saved.BaseTerm}
	for _, data := range saved.Entries {
		decoder := labgob.NewDecoder(bytes.NewBuffer(data))
		entry := Entry{}
		if err := decoder.Decode(&entry.Term); err != nil {
			panic(err)
		}
		if err := decoder.Decode(&entry.Command); err != nil {
			panic(err)
		}
		log.append(entry)
	}
	return log
}
