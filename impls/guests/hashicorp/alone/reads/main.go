// hashicorp/raft alone, without raftkit: VerifyLeader succeeds at a leader whose successor has committed a command.
//
//	GO111MODULE=off GOPATH=/usr/share/gocode go run impls/guests/hashicorp/alone/reads/main.go
package main

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

type service struct{}

func (service) Apply(*raft.Log) interface{}         { return nil }
func (service) Snapshot() (raft.FSMSnapshot, error) { return nil, errors.New("no snapshots") }
func (service) Restore(io.ReadCloser) error         { return nil }

// A network can hold back the answers of voters to AppendEntries.
type network struct {
	*raft.InmemTransport
	isSlow  atomic.Bool
	held    atomic.Int32
	release chan struct{}
}

func (n *network) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (n *network) AppendEntries(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse) error {
	if id != "D" && n.held.Load() >= 2 {
		return errors.New("lost")
	}
	err := n.InmemTransport.AppendEntries(id, to, args, reply)
	if id != "D" && n.isSlow.Load() {
		n.held.Add(1)
		<-n.release
	}
	return err
}

func await(condition func() bool) {
	for !condition() {
		time.Sleep(time.Millisecond)
	}
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// replaceLeader lets A hand its leadership to B, of which A and the non-voter D hear nothing. B commits a command.
func replaceLeader(names ...raft.ServerID) (*raft.Raft, *network) {
	members, networks, nodes := raft.Configuration{}, map[raft.ServerID]*network{}, map[raft.ServerID]*raft.Raft{}
	for _, name := range names {
		server := raft.Server{ID: name, Address: raft.ServerAddress(name)}
		if name == "D" {
			server.Suffrage = raft.Nonvoter
		}
		members.Servers = append(members.Servers, server)
		_, transport := raft.NewInmemTransportWithTimeout(server.Address, time.Minute)
		networks[name] = &network{InmemTransport: transport, release: make(chan struct{})}
	}
	networks["B"].Connect("C", networks["C"].InmemTransport)
	for _, name := range names {
		networks["A"].Connect(raft.ServerAddress(name), networks[name].InmemTransport)
		config, store, snapshots := raft.DefaultConfig(), raft.NewInmemStore(), raft.NewInmemSnapshotStore()
		config.LocalID, config.LogOutput = name, io.Discard
		// With long timeouts, the result does not depend on the speed of this machine.
		config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = time.Hour, time.Hour, time.Hour
		must(raft.BootstrapCluster(config, store, store, snapshots, networks[name], members))
		node, err := raft.NewRaft(config, service{}, store, store, snapshots, networks[name])
		must(err)
		nodes[name] = node
	}
	a, b := nodes["A"], nodes["B"]
	elect := raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: 3}}
	must(networks["A"].TimeoutNow("A", "A", &elect, &raft.TimeoutNowResponse{}))
	await(func() bool { return a.State() == raft.Leader })
	must(a.Barrier(0).Error())
	await(func() bool { return b.AppliedIndex() == a.LastIndex() })
	networks["A"].isSlow.Store(true)
	await(func() bool { return networks["A"].held.Load() >= 2 })
	a.LeadershipTransferToServer("B", "B")
	await(func() bool { return b.State() == raft.Leader })
	must(b.Apply([]byte("x"), 0).Error())
	fmt.Printf("  B has applied index %d, and A index %d\n", b.AppliedIndex(), a.AppliedIndex())
	return a, networks["A"]
}

func main() {
	fmt.Println("Only a non-voter answers the old leader.")
	a, _ := replaceLeader("A", "B", "C", "D")
	fmt.Println("  A's VerifyLeader has succeeded:", a.VerifyLeader().Error() == nil)

	fmt.Println("The old leader gets answers that were sent before the transfer.")
	a, network := replaceLeader("A", "B", "C")
	verified := a.VerifyLeader()
	time.AfterFunc(time.Second, func() { close(network.release) })
	fmt.Println("  A's VerifyLeader has succeeded:", verified.Error() == nil)
}
