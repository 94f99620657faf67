package raft

import (
	"bytes"
	"fmt"

	"6.824/labgob"
)

// Every so many entries a service takes a snapshot.
const snapshotEvery = 10

// A service stands above one instance of a server: it takes what is applied, one message at a time, and watches that
// it is what everybody applies, in order. It accepts what the course's tester of 2022 accepts.
type service struct {
	cfg      *config
	server   int
	rf       *Raft
	commands []interface{} // by their indexes; the first stands for nothing. Guarded by the config's lock.
}

func newService(cfg *config, server int, snapshot []byte) *service {
	s := &service{cfg: cfg, server: server, commands: []interface{}{nil}}
	if old := cfg.services[server]; old != nil && !cfg.snapshots {
		// What a server has applied counts after a restart too, so it need not apply its log again.
		s.commands = append([]interface{}{}, old.commands...)
	}
	if len(snapshot) > 0 {
		s.restore(snapshot, -1)
	}
	return s
}

// read takes messages until the server closes the channel, which it need not do.
func (s *service) read(applyCh chan ApplyMsg) {
	for message := range applyCh {
		switch {
		case s.cfg.snapshots && message.SnapshotValid:
			s.install(message)
		case message.CommandValid:
			s.cfg.mu.Lock()
			s.apply(message.CommandIndex, message.Command)
			s.cfg.mu.Unlock()
			if s.cfg.snapshots && (message.CommandIndex+1)%snapshotEvery == 0 {
				s.snapshot(message.CommandIndex)
			}
		}
	}
}

// install takes a snapshot from the server if the server still wants that. It may be older than what was applied.
func (s *service) install(message ApplyMsg) {
	if !s.rf.CondInstallSnapshot(message.SnapshotTerm, message.SnapshotIndex, message.Snapshot) {
		return
	}
	s.cfg.mu.Lock()
	defer s.cfg.mu.Unlock()
	s.restore(message.Snapshot, message.SnapshotIndex)
}

// apply takes the next command. In a test without snapshots, an earlier index may come again, and so may index 0.
func (s *service) apply(index int, command interface{}) {
	if index == len(s.commands) {
		s.commands = append(s.commands, command)
	} else if index > len(s.commands) || s.cfg.snapshots {
		s.breaks("applied index %d after %d", index, len(s.commands)-1)
		return
	}
	s.agrees(index, command)
}

// agrees notes a command that was applied: at one index there is only ever one.
func (s *service) agrees(index int, command interface{}) {
	other, ok := s.cfg.committed[index]
	if !ok {
		s.cfg.committed[index] = command
	} else if other != command {
		s.breaks("applied %v at index %d, where %v had been applied", command, index, other)
	}
	if index > s.cfg.highest {
		s.cfg.highest = index
	}
}

// snapshot hands the server all that was applied. The channel is not read meanwhile.
func (s *service) snapshot(index int) {
	s.cfg.mu.Lock()
	data := new(bytes.Buffer)
	e := labgob.NewEncoder(data)
	err := e.Encode(index)
	if err == nil {
		err = e.Encode(s.commands)
	}
	s.cfg.mu.Unlock()
	if err != nil {
		panic(err)
	}
	s.rf.Snapshot(index, data.Bytes())
}

// restore replaces what was applied by what a snapshot holds; index is where its message says that it ends, or -1.
func (s *service) restore(snapshot []byte, index int) {
	d := labgob.NewDecoder(bytes.NewBuffer(snapshot))
	var last int
	var commands []interface{}
	if d.Decode(&last) != nil || d.Decode(&commands) != nil || last != len(commands)-1 {
		s.breaks("got a snapshot that no service has taken")
		return
	}
	if index >= 0 && index != last {
		s.breaks("got a snapshot up to index %d, and the message says %d", last, index)
		return
	}
	s.commands = commands
}

// breaks fails the test, as soon as it looks.
func (s *service) breaks(format string, values ...interface{}) {
	if s.cfg.breach == "" {
		s.cfg.breach = fmt.Sprintf("server %d ", s.server) + fmt.Sprintf(format, values...)
	}
}
