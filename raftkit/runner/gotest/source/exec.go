// Replaces os/exec for the course's tester. A server's process is a goroutine, and all goroutines that it starts.

package exec

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"testing"
	"unsafe"
)

// Programs has the function main of each server's program, by the program's name.
var Programs = map[string]func(){}

// A Process is the label of its goroutines. The runtime reads the first three fields.
type Process struct {
	server   int64 // -1: the server's number is unknown here
	isKilled int64
	number   int64 // from 1, for the race detector's reports
	Killed   chan struct{}
}

var started atomic.Int64

// Current returns the process of the calling goroutine; nil stands for the tester's process.
func Current() *Process { return (*Process)(runtime.RaftkitLabel()) }

// Go starts a goroutine that belongs to the process.
func (p *Process) Go(f func()) {
	own := runtime.RaftkitLabel()
	runtime.RaftkitSetLabel(unsafe.Pointer(p))
	go f()
	runtime.RaftkitSetLabel(own)
}

// Kill stops all goroutines of the process for ever.
func (p *Process) Kill() error {
	defer runtime.RaftkitHide()()
	if p.isKilled == 0 {
		p.isKilled = 1
		close(p.Killed)
	}
	return nil
}

type Cmd struct {
	Args           []string
	Env            []string
	Stdout, Stderr io.Writer
	Process        *Process
}

func Command(name string, args ...string) *Cmd { return &Cmd{Args: append([]string{name}, args...)} }

func (c *Cmd) Start() error {
	main := Programs[filepath.Base(c.Args[0])]
	if main == nil {
		reason := "in virtual time, raftkit cannot start " + filepath.Base(c.Args[0])
		testing.RaftkitNote("needs --real", reason)
		os.Stdout.WriteString("\nraftkit: needs --real: " + reason + "\n")
		return errors.New(reason)
	}
	runtime.RaftkitAllowKills()
	c.Process = &Process{server: -1, number: started.Add(1), Killed: make(chan struct{})}
	c.Process.Go(func() {
		os.Args = c.Args // main reads them before it first waits, so no other server changes them meanwhile
		main()
	})
	return nil
}

func (c *Cmd) Wait() error {
	<-c.Process.Killed
	return nil
}
