package RAFTKIT_PACKAGE

import (
	"bytes"
	"encoding/gob"
)

// Fields say what is in a message of the library's, for raftkit's checks.
type Fields struct {
	Term    uint64
	Index   uint64      // of the sender's last entry, of the one before Entries, or of the last in a snapshot
	LogTerm uint64      // the term of the entry at Index
	Entries interface{} // a slice of structs, with Term and Command; docs/reference/contract.md says how to declare other names
	Commit  uint64
	Accepts bool     // of an answer: it grants a vote, or the logs agree up to Index
	Members *Members // of a snapshot: the configuration at Index
}

// A Message is one of the library's, on its way.
type Message struct {
	Sender  int
	Term    uint64
	Content []byte
	kind    string
	fields  Fields
}

// Send sends a message in the background; its kind is the name of a handler below, or empty for Other. What goes to the
// server whose message is being handled is the reply to it.
func (a *Adapter[M]) Send(to int, kind string, message M, fields Fields) {
	if kind == "" {
		kind = "Other"
	}
	sent := &Message{a.me, fields.Term, encode(message), kind, fields}
	if to == a.asker && a.answer == nil {
		a.answer = sent
		return
	}
	go func() {
		reply := Message{}
		if !a.peers[to].Call("Raft."+kind, sent, &reply) {
			if library, ok := a.raft.(interface{ Lost(M) }); ok {
				a.do(func() { library.Lost(message) })
			}
		} else if reply.Content != nil {
			a.do(func() { a.raft.Step(decode[M](reply.Content)) })
		}
	}()
}

func (a *Adapter[M]) RequestVote(message *Message, reply *Message) { a.receive(message, reply, "Vote") }
func (a *Adapter[M]) PreVote(message *Message, reply *Message)     { a.receive(message, reply, "Vote") }
func (a *Adapter[M]) AppendEntries(message *Message, reply *Message) {
	a.receive(message, reply, "Success")
}
func (a *Adapter[M]) Heartbeat(message *Message, reply *Message) {
	a.receive(message, reply, "Success")
}
func (a *Adapter[M]) InstallSnapshot(message *Message, reply *Message) {
	a.receive(message, reply, "Success")
}

// Other takes what is none of these.
func (a *Adapter[M]) Other(message *Message, reply *Message) { a.receive(message, reply, "") }

// OneWay takes what has no reply, such as TimeoutNow: all that the library then sends are requests.
func (a *Adapter[M]) OneWay(message *Message, reply *Message) {
	a.do(func() { a.raft.Step(decode[M](message.Content)) })
}

func (a *Adapter[M]) receive(message *Message, reply *Message, answer string) {
	a.do(func() {
		a.asker, a.answer = message.Sender, nil
		a.raft.Step(decode[M](message.Content))
		a.raft.Flush()
		if a.answer != nil {
			*reply = *a.answer
		}
		a.asker, a.answer = -1, nil
	})
	reply.kind = answer
	reply.fields.Accepts = reply.fields.Accepts && reply.Term == message.Term
}

// RaftkitView returns what the checks see of a message, by the Raft paper's names.
func (m *Message) RaftkitView() interface{} {
	fields, shown := m.fields, map[string]interface{}{"Term": m.Term}
	switch m.kind {
	case "RequestVote", "PreVote":
		shown["CandidateId"], shown["LastLogIndex"], shown["LastLogTerm"] = m.Sender, fields.Index, fields.LogTerm
	case "InstallSnapshot":
		shown["LastIncludedIndex"], shown["LastIncludedTerm"] = fields.Index, fields.LogTerm
		if fields.Members != nil {
			shown["Members"] = fields.Members
		}
	case "AppendEntries", "Heartbeat":
		shown["PrevLogIndex"], shown["PrevLogTerm"] = fields.Index, fields.LogTerm
		shown["Entries"], shown["LeaderCommit"] = fields.Entries, fields.Commit
	case "Vote":
		shown["VoteGranted"] = fields.Accepts
	case "Success":
		shown["Success"] = fields.Accepts
		if fields.Accepts {
			shown["MatchIndex"] = fields.Index
		}
	}
	if m.Content == nil || m.kind == "OneWay" && m.Term == 0 {
		delete(shown, "Term") // the library has not answered, or has not said its term
	}
	return shown
}

func encode[M any](message M) []byte {
	if own, ok := any(&message).(interface{ Marshal() ([]byte, error) }); ok {
		data, err := own.Marshal()
		must(err)
		return data
	}
	data := bytes.Buffer{}
	must(gob.NewEncoder(&data).Encode(&message))
	return data.Bytes()
}

func decode[M any](data []byte) (message M) {
	if own, ok := any(&message).(interface{ Unmarshal([]byte) error }); ok {
		must(own.Unmarshal(data))
	} else {
		must(gob.NewDecoder(bytes.NewReader(data)).Decode(&message))
	}
	return message
}
