"""Which locks of a Go lab are a logger's. Printing under the Raft's own lock must not take its pauses away."""

from pathlib import Path

import pytest
from packages import needs_go

from raftkit.course.go.loggers import find_log_code
from raftkit.worlds.go import go_reader

pytestmark = [pytest.mark.slow, needs_go]

SOURCE = """package raft

func DPrintf(format string, a ...interface{}) (n int, err error) {
	guard.Lock() // logger
	defer guard.Unlock()
	log.Printf(format, a...)
	return
}

func SetDebug(on bool) {
	guard.Lock() // logger
	verbose = on
	guard.Unlock()
}

func SetUp() {
	guard.Lock() // logger
	defer guard.Unlock()
	verbose, began = fromEnvironment(), time.Now()
}

func count() {
	countMu.Lock()
	DPrintf("counts")
	total = add(total)
	countMu.Unlock()
}

func debugAll(rf *Raft) {
	world.Lock()
	DPrintf("%v", rf.term)
	world.Unlock()
}

func step(rf *Raft) {
	world.Lock()
	rf.tick()
	world.Unlock()
}

func (l *Logger) SetLevel(level int) {
	l.mu.Lock() // logger
	l.level = level
	l.mu.Unlock()
}

func (rf *Raft) say(text string) {
	rf.outMu.Lock() // logger
	fmt.Println(rf.me, text)
	rf.outMu.Unlock()
}

func (rf *Raft) printState() {
	rf.mu.Lock()
	DPrintf("%v", rf.term)
	rf.mu.Unlock()
}

func (rf *Raft) Kill() {
	rf.mu.Lock()
	DPrintf("killed")
	rf.dead = true
	rf.mu.Unlock()
}

func Make() {
	rf := &Raft{}
	rf.mu.Lock()
	DPrintf("made")
	rf.mu.Unlock()
}

func (m *DebugMutex) Lock() {
	DPrintf("locking")
	m.inner.Lock()
}

func (l *Log) Last() int {
	l.mu.RLock()
	defer l.mu.RUnlock()
	DPrintf("last")
	return len(l.entries)
}

func (l *ReplicatedLog) Add(entry int) {
	l.mu.Lock()
	l.entries = append(l.entries, entry)
	l.mu.Unlock()
}

func (rf *Raft) deliver(msg ApplyMsg) {
	rf.applyMu.Lock()
	DPrintf("applies")
	rf.applyCh <- msg
	rf.applyMu.Unlock()
}

func (rf *Raft) save() {
	rf.saveMu.Lock()
	DPrintf("saves")
	rf.persist()
	rf.saveMu.Unlock()
}

func (rf *Raft) show() {
	rf.log.mu.Lock()
	DPrintf("%v", rf.log.entries)
	rf.log.mu.Unlock()
}

func (rf *Raft) tell() {
	rf.tellMu.Lock() // logger
	DPrintf("%v", rf.lastIndex())
	rf.tellMu.Unlock()
}
"""


def test_only_the_locks_of_loggers_are_found(tmp_path: Path) -> None:
    (tmp_path / "raft.go").write_text(SOURCE)
    found = find_log_code(go_reader(tmp_path, isolate=False).package(tmp_path))
    marked = [number for number, line in enumerate(SOURCE.splitlines(), 1) if line.endswith("// logger")]
    assert sorted(lock.first for lock in found.locks) == marked
