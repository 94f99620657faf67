// Package standin is a small Raft that stands in for yours. It has no goroutines, no clock and no files, and knows
// nothing of raftkit.
package standin

import (
	"math/rand"
	"slices"
)

const (
	electionTicks  = 8 // at least, and less than twice as many
	heartbeatTicks = 3
	batch          = 100
)

// An Entry is one of the log's. A leader begins its term with one that has no command.
type Entry struct {
	Term    uint64
	Command []byte
}

// A State is what must survive a crash. Base is the index of the last entry that is only in the snapshot.
type State struct {
	Term           uint64
	Vote           int
	Base, BaseTerm uint64
	Log            []Entry
	Snapshot       []byte
}

// A Message is a request or an answer. An Index is of the last entry, or of the one in front of the entries.
type Message struct {
	Kind                         string
	From, To                     int
	Term, Index, LogTerm, Commit uint64
	Entries                      []Entry
	Snapshot                     []byte
	Accepts                      bool
}

// A Node is a server. After each call its user saves the State, sends the Messages, and applies what Ready returns.
type Node struct {
	State
	Messages      []Message
	Leads         bool
	Applied       uint64
	me, servers   int
	commit        uint64
	patience      int
	votes         map[int]bool
	next, matches []uint64
}

func New(me, servers int, state State) *Node {
	n := &Node{State: state, me: me, servers: servers, commit: state.Base, Applied: state.Base}
	n.rest()
	return n
}

func (n *Node) Last() uint64 { return n.Base + uint64(len(n.Log)) }

func (n *Node) termAt(index uint64) uint64 {
	if index == n.Base {
		return n.BaseTerm
	}
	return n.Log[index-n.Base-1].Term
}

func (n *Node) rest() { n.patience = electionTicks + rand.Intn(electionTicks) }

func (n *Node) tell(to int, kind string, m Message) {
	m.Kind, m.From, m.To, m.Term = kind, n.me, to, n.Term
	n.Messages = append(n.Messages, m)
}

func (n *Node) others(do func(other int)) {
	for other := 0; other < n.servers; other++ {
		if other != n.me {
			do(other)
		}
	}
}

func (n *Node) Tick() {
	if n.patience--; n.patience > 0 {
		return
	}
	if n.Leads {
		n.replicate()
		return
	}
	n.Term, n.Vote, n.votes = n.Term+1, n.me+1, map[int]bool{n.me: true}
	n.rest()
	n.others(func(other int) { n.tell(other, "RequestVote", Message{Index: n.Last(), LogTerm: n.termAt(n.Last())}) })
}

func (n *Node) Propose(command []byte) error {
	n.Log = append(n.Log, Entry{n.Term, command})
	n.replicate()
	return nil
}

// Ready returns what was committed since: a snapshot, entries, or both.
func (n *Node) Ready() (snapshot []byte, entries []Entry) {
	if n.Applied < n.Base {
		n.Applied, snapshot = n.Base, n.Snapshot
	}
	entries = n.Log[n.Applied-n.Base : n.commit-n.Base]
	n.Applied = n.commit
	return snapshot, entries
}

// Compact lets a snapshot stand for all that was applied.
func (n *Node) Compact(snapshot []byte) {
	n.Log, n.BaseTerm, n.Base = slices.Clone(n.Log[n.Applied-n.Base:]), n.termAt(n.Applied), n.Applied
	n.Snapshot = snapshot
}

func (n *Node) replicate() {
	n.patience = heartbeatTicks
	n.others(n.sendEntries)
}

func (n *Node) sendEntries(other int) {
	before := n.next[other] - 1
	if before < n.Base {
		n.tell(other, "InstallSnapshot", Message{Index: n.Base, LogTerm: n.BaseTerm, Snapshot: n.Snapshot})
		return
	}
	entries := n.Log[before-n.Base:]
	entries = slices.Clone(entries[:min(len(entries), batch)])
	n.tell(other, "AppendEntries", Message{Index: before, LogTerm: n.termAt(before), Entries: entries, Commit: n.commit})
}

func (n *Node) Step(m Message) error {
	if m.Term > n.Term {
		n.Term, n.Vote, n.Leads, n.votes = m.Term, 0, false, nil
		n.rest()
	}
	isOld := m.Term < n.Term
	switch m.Kind {
	case "RequestVote":
		last := n.Last()
		isCurrent := m.LogTerm > n.termAt(last) || m.LogTerm == n.termAt(last) && m.Index >= last
		granted := !isOld && isCurrent && (n.Vote == 0 || n.Vote == m.From+1)
		if granted {
			n.Vote = m.From + 1
			n.rest()
		}
		n.tell(m.From, "Vote", Message{Accepts: granted})
	case "Vote":
		if !isOld && m.Accepts && n.votes != nil && !n.Leads {
			n.count(m.From)
		}
	case "AppendEntries", "InstallSnapshot":
		answer := Message{}
		if !isOld {
			n.rest()
			n.votes = nil
			answer = n.take(m)
		}
		n.tell(m.From, "Appended", answer)
	case "Appended":
		if !isOld && n.Leads {
			n.acknowledged(m)
		}
	}
	return nil
}

func (n *Node) count(voter int) {
	n.votes[voter] = true
	if 2*len(n.votes) > n.servers {
		n.Leads, n.next, n.matches = true, make([]uint64, n.servers), make([]uint64, n.servers)
		for other := range n.next {
			n.next[other] = n.Last() + 1
		}
		n.Propose(nil)
	}
}

// take returns up to which index the logs agree, or where they may.
func (n *Node) take(m Message) Message {
	if m.Kind == "InstallSnapshot" {
		if m.Index > n.commit {
			if m.Index <= n.Last() && n.termAt(m.Index) == m.LogTerm {
				n.Log = n.Log[m.Index-n.Base:]
			} else {
				n.Log = nil
			}
			n.Base, n.BaseTerm, n.Snapshot, n.commit = m.Index, m.LogTerm, m.Snapshot, m.Index
		}
		return Message{Index: m.Index, Accepts: true}
	}
	before, entries := m.Index, m.Entries
	if before < n.Base { // the snapshot has these
		entries, before = entries[min(n.Base-before, uint64(len(entries))):], n.Base
	} else if before > n.Last() {
		return Message{Index: n.Last()}
	} else if wrong := n.termAt(before); wrong != m.LogTerm {
		for before > n.Base && n.termAt(before) == wrong {
			before--
		}
		return Message{Index: before}
	}
	for i, entry := range entries {
		index := before + uint64(i) + 1
		if index <= n.Last() && n.termAt(index) != entry.Term {
			n.Log = n.Log[:index-n.Base-1]
		}
		if index > n.Last() {
			n.Log = append(n.Log, entry)
		}
	}
	agreed := before + uint64(len(entries))
	n.commit = max(n.commit, min(m.Commit, agreed))
	return Message{Index: agreed, Accepts: true}
}

func (n *Node) acknowledged(m Message) {
	if !m.Accepts {
		n.next[m.From] = max(n.matches[m.From], min(m.Index, n.next[m.From]-1)) + 1
		n.sendEntries(m.From)
		return
	}
	if m.Index <= n.matches[m.From] {
		return
	}
	n.matches[m.From], n.next[m.From] = m.Index, m.Index+1
	n.matches[n.me] = n.Last()
	sorted := slices.Clone(n.matches)
	slices.Sort(sorted)
	if most := sorted[(n.servers-1)/2]; most > n.commit && n.termAt(most) == n.Term {
		n.commit = most
	}
	if n.next[m.From] <= n.Last() {
		n.sendEntries(m.From)
	}
}
