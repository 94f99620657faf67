// Compares a student's Persister, which lies beside this file, with what the course's does: each difference has a name,
// written by println.
package main

type persister interface {
	ReadRaftState() []byte
	ReadSnapshot() []byte
	RaftStateSize() int
}

// A save replaces the state and the snapshot.
type save func(state []byte, snapshot []byte)

func main() {
	defer func() {
		if recover() != nil {
			println("panics")
		}
	}()
	if _, ok := interface{}(MakePersister()).(interface{ Save([]byte, []byte) }); ok {
		compare(func() (persister, save) {
			ps := MakePersister()
			return interface{}(ps).(persister), interface{}(ps).(interface{ Save([]byte, []byte) }).Save
		})
	}
	type savesBoth interface{ SaveStateAndSnapshot([]byte, []byte) }
	if _, ok := interface{}(MakePersister()).(savesBoth); ok {
		compare(func() (persister, save) {
			ps := MakePersister()
			return interface{}(ps).(persister), interface{}(ps).(savesBoth).SaveStateAndSnapshot
		})
	}
	type older interface {
		savesBoth
		SaveRaftState([]byte)
	}
	if _, ok := interface{}(MakePersister()).(older); ok {
		ps := interface{}(MakePersister())
		ps.(older).SaveStateAndSnapshot([]byte("a"), []byte("b"))
		ps.(older).SaveRaftState([]byte("c"))
		tell("state", string(ps.(persister).ReadRaftState()) == "c")
		tell("loses-snapshot", string(ps.(persister).ReadSnapshot()) == "b")
	}
}

func compare(made func() (persister, save)) {
	ps, save := made()
	save([]byte("state"), []byte("snapshot"))
	tell("state", string(ps.ReadRaftState()) == "state")
	tell("snapshot", string(ps.ReadSnapshot()) == "snapshot")
	tell("size", ps.RaftStateSize() == len("state"))
	save([]byte("newer"), nil)
	tell("state", string(ps.ReadRaftState()) == "newer")
	tell("keeps-snapshot", len(ps.ReadSnapshot()) == 0)
}

func tell(difference string, isTheSame bool) {
	if !isTheSame {
		println(difference)
	}
}
