package driver

// All that the driver knows of a lab. The program in source/world fills it in.
//
// The driver imports nothing of the lab, and its text is the same for all labs. So Go compiles it only once.
//
// It must do nothing before Init: no function init, and no variable that is computed. Go would run these before the lab's
// own, and each new map would take one of the run's random numbers.

import (
	"fmt"
	"reflect"
	"time"
	"unsafe"
)

// A Lab is a Raft.
type Lab struct {
	RaftPackage, PeersPackage string // their import paths
	MessageName, KillName     string // what its fork calls ApplyMsg and Kill
	Parts                     string // what its comment raftkit:parts says, in MessagePack; empty without that comment
	CommandMark               string // begins a command that travels as bytes

	NewCommand func(packed string) interface{}
	NewEnds    func(peers []Peer) Ends
	Prepare    func(ends Ends, me int, saved Disk, voters []int) PreparedRaft
	Killer     func(rf interface{}) func() // nil unless Kill is exactly as in the course
}

// A Service is a key/value service on that Raft.
type Service struct {
	StartServer func(ends Ends, me int, saved Disk, maxState int) (parts []interface{})
	MakeClerk   func(ends Ends, order []interface{}) func(method string, args []interface{}) interface{}
	MessageAt   func(address unsafe.Pointer) interface{} // copies an ApplyMsg

	HasKill              bool // false in 2026, whose tester ends a process
	CallsEndAtKill       bool // whether its tests demand that
	AsksBeforeInstalling bool // whether it calls CondInstallSnapshot
}

type (
	Ends     interface{} // a []*labrpc.ClientEnd
	Start    = func(command interface{}) (index int64, term int64, leads bool)
	GetState = func() (term int64, leads bool)
)

// A PreparedRaft has its applyCh, and waits for Make.
type PreparedRaft struct {
	ApplyCh interface{}
	Receive func() (message interface{}, isOpen bool)
	Make    func() (rf interface{}, start Start, state GetState)
}

// A Peer is what an end leads to.
type Peer struct {
	number int
	Call   func(timeout time.Duration, method string, args interface{}, reply interface{}) bool
}

// Name is for a labrpc whose ends can be printed.
func (p Peer) Name() string { return fmt.Sprintf("server%d", p.number) }

var (
	theLab      Lab
	theService  Service
	raftPackage string
)

// Init is called when the lab's packages have been initialized.
func Init(lab Lab) {
	theLab, raftPackage = lab, lab.RaftPackage
	startClock()
	printed.begun = map[*server]string{}
	inBytes, commandType = []byte(lab.CommandMark), reflect.TypeOf(lab.NewCommand(""))
}

// InitService follows Init, if a key/value service is to run.
func InitService(kv Service) {
	theService = kv
	deepest = 64 // a command must look the same by itself and deep inside a message
	observeChannels()
}
