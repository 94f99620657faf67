package driver

import (
	"fmt"
	"slices"
)

// declare is for the holder of the world's lock. Taking it once more would draw a pause, and change the run.
func (s *server) declare() {
	if theLab.Parts != "" {
		s.world.say("Declared", append(s.from(), field{"parts", raw(theLab.Parts)})...)
	}
}

// invoke calls a method of an optional part. The harness asks only for those that the package has declared.
func (s *server) invoke(call int64, method string, data []byte) {
	args := (&unpacker{data}).value().([]interface{})
	switch method {
	case "read_index":
		type reader interface{ ReadIndex() (int, bool) }
		askAs(s, call, "ReadIndex", "() (index int, ok bool)", func(rf reader) (interface{}, string) {
			if index, ok := rf.ReadIndex(); !ok {
				return nil, ""
			} else if index < 0 || index >= 1<<62 {
				return nil, fmt.Sprint("the index ", index)
			} else {
				return index, ""
			}
		})
	case "change_members":
		type changer interface{ ChangeMembers([]int, []int) bool }
		askAs(s, call, "ChangeMembers", "(voters []int, learners []int) bool", func(rf changer) (interface{}, string) {
			return rf.ChangeMembers(numbers(args[0]), numbers(args[1])), ""
		})
	case "get_members":
		type member interface{ GetMembers() ([]int, []int, []int) }
		askAs(s, call, "GetMembers", "() (voters []int, learners []int, oldVoters []int)", func(rf member) (interface{}, string) {
			voters, learners, oldVoters := rf.GetMembers()
			sets := [][]int{slices.Clone(voters), slices.Clone(learners), slices.Clone(oldVoters)}
			for i, set := range sets {
				slices.Sort(set)
				sets[i] = slices.Compact(set)
				for _, each := range sets[i] {
					if each < 0 || each >= s.servers {
						return nil, fmt.Sprintf("server %d, but the servers are 0 to %d", each, s.servers-1)
					}
				}
			}
			return sets, ""
		})
	case "transfer_leadership":
		type leader interface{ TransferLeadership(int) }
		askAs(s, call, "TransferLeadership", "(to int)", func(rf leader) (interface{}, string) {
			rf.TransferLeadership(int(args[0].(int64)))
			return nil, ""
		})
	}
}

// askAs answers with the result of f, unless the Raft lacks the method, or f describes a result that is not allowed.
func askAs[T any](s *server, call int64, name string, signature string, f func(T) (result interface{}, wrong string)) {
	s.spawn(name, func() {
		<-s.made
		wanted := "func (rf *Raft) " + name + signature
		if rf, ok := s.rf.(T); !ok {
			s.outOfShape(s.misfit(name), wanted)
		} else if result, wrong := f(rf); wrong != "" {
			s.outOfShape(name+" has returned "+wrong, wanted)
		} else {
			s.answer(call, view(result))
		}
	})
}

// firstVoters returns the voters of the first configuration, from a CreateServer.
func firstVoters(m map[string]interface{}) []int {
	if m["voters"] != nil {
		return numbers(m["voters"])
	}
	all := make([]int, m["servers"].(int64))
	for i := range all {
		all[i] = i
	}
	return all
}

func numbers(list interface{}) []int {
	found := []int{}
	for _, each := range list.([]interface{}) {
		found = append(found, int(each.(int64)))
	}
	return found
}
