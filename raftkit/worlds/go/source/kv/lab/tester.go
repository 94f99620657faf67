// What a key/value service of 2025 or later uses of the course's package tester.

package RAFTKIT_PACKAGE

import (
	"fmt"
	"math/rand"
	"time"

	labrpc "RAFTKIT_LABRPC"
)

type (
	Tgid       int
	IService   interface{ Kill() }
	TesterClnt struct{}
)

const GRP0 = 0

var (
	MaxRaftState        int
	UseRaftStateMachine bool
)

func ServerName(group Tgid, server int) string { return fmt.Sprintf("server-%d-%d", group, server) }

func Randstring(length int) string {
	letters := make([]byte, length)
	for i := range letters {
		letters[i] = byte('a' + rand.Intn(26))
	}
	return string(letters)
}

// A Clnt is a clerk's way to the servers.
type Clnt struct{ ends map[string]*labrpc.ClientEnd }

func RaftkitClnt(names []string, ends []*labrpc.ClientEnd) *Clnt {
	clnt := &Clnt{map[string]*labrpc.ClientEnd{}}
	for i, name := range names {
		clnt.ends[name] = ends[i]
	}
	return clnt
}

// Call fails for a name that no server has, as in the lab.
func (c *Clnt) Call(server string, method string, args interface{}, reply interface{}) bool {
	if end, ok := c.ends[server]; ok {
		return end.Call(method, args, reply)
	}
	time.Sleep(50 * time.Millisecond)
	return false
}
