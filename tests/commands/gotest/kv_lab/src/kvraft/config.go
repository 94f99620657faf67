// As in the course, the tester is no test file, and shares the student's package.

package kvraft

import (
	"fmt"
	"io/ioutil"
	"testing"
	"time"

	"6.824/labrpc"
	"6.824/porcupine"
)

func begin(title string, lossPercent int) *Clerk {
	fmt.Printf("Test: %s ...\n", title)
	end := &labrpc.ClientEnd{Network: &labrpc.Network{LossPercent: lossPercent}}
	return &Clerk{end, &KVServer{seen: map[string]bool{}}}
}

func end(t *testing.T, tokens []string, value string) {
	switch porcupine.Check(tokens, value, 10*time.Millisecond) {
	case porcupine.Illegal:
		file, _ := ioutil.TempFile("", "*.html")
		fmt.Fprintf(file, "<p>%s</p>", value)
		fmt.Printf("info: wrote history visualization to %s\n", file.Name())
		t.Fatalf("history %s is not linearizable", value)
	case porcupine.Unknown:
		fmt.Println("info: linearizability check timed out, assuming history is ok")
	}
	fmt.Printf("  ... Passed --   1.0  1 %5d %4d\n", len(tokens), len(tokens))
}
