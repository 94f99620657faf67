// Replaces the tester's RPCs over Unix sockets by calls within one process.

package sockrpc

import (
	"runtime"
	"sync"
	"time"

	"RAFTKIT_MODULE/labrpc"
	"RAFTKIT_MODULE/raftkit_exec"
)

// A call that fails takes time, so that a loop which tries again lets the clock move.
const failingCall = 100 * time.Microsecond

type RPCSrv struct {
	name     string
	owner    *exec.Process
	services *labrpc.Server
}

var listening = struct {
	sync.Mutex // only one goroutine runs at a time, but the race detector cannot know that
	servers    map[string]*RPCSrv
}{servers: map[string]*RPCSrv{}}

func listen(name string, server *RPCSrv) *RPCSrv {
	listening.Lock()
	defer listening.Unlock()
	listening.servers[name] = server
	return server
}

func listener(name string) *RPCSrv {
	listening.Lock()
	defer listening.Unlock()
	return listening.servers[name]
}

// SockName returns the name of no file, because the tester removes that file.
func SockName(name string) string { return "" }

func NewRPCSrv(name string) *RPCSrv {
	return listen(name, &RPCSrv{name, exec.Current(), labrpc.MakeServer()})
}

func (s *RPCSrv) Name() string           { return s.name }
func (s *RPCSrv) AddService(service any) { s.services.AddService(labrpc.MakeService(service)) }

// Close refuses new clients. As with a socket, connected clients can go on.
func (s *RPCSrv) Close() { listen(s.name, nil) }

// killed is closed when the server's process is killed; for the tester's process it is nil.
func (s *RPCSrv) killed() chan struct{} {
	if s.owner == nil {
		return nil
	}
	return s.owner.Killed
}

type RPCClnt struct {
	name   string
	server *RPCSrv
	closed chan struct{}
}

// NewRPCClnt waits until a living process listens under the server's name.
func NewRPCClnt(name, server string) *RPCClnt {
	for listener(server) == nil || isClosed(listener(server).killed()) {
		time.Sleep(time.Millisecond)
	}
	return &RPCClnt{name: name, server: listener(server), closed: make(chan struct{})}
}

func isClosed(channel chan struct{}) bool {
	select {
	case <-channel:
		return true
	default:
		return false
	}
}

func (c *RPCClnt) Server() string { return c.server.name }

func (c *RPCClnt) Close() {
	if !isClosed(c.closed) {
		close(c.closed)
	}
}

type answer struct {
	reply []byte
	ok    bool
}

// RPC passes on a request from the simulated network, whose handler may begin late.
func (c *RPCClnt) RPC(method string, args []byte) ([]byte, bool) {
	return c.call(method, args, true)
}

func (c *RPCClnt) call(method string, args []byte, mayBeLate bool) ([]byte, bool) {
	if !isClosed(c.closed) {
		answered := make(chan answer, 1)
		c.server.owner.Go(func() {
			if mayBeLate {
				runtime.RaftkitHandle()
			}
			reply, ok := c.server.services.Dispatch(c.server.name, method, c.name, args)
			answered <- answer{reply, ok}
		})
		select {
		case got := <-answered:
			return got.reply, got.ok
		case <-c.server.killed():
		case <-c.closed:
		}
	}
	time.Sleep(failingCall)
	return nil, false
}

func (c *RPCClnt) RPCMarshall(method string, args, reply any) bool {
	encoded, ok := c.call(method, labrpc.Marshall(args), false)
	if ok {
		labrpc.Unmarshall(encoded, reply)
	}
	return ok
}
