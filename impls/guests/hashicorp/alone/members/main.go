// hashicorp/raft alone, without raftkit: the leader of two voters removes itself while their connection is broken.
// Version 1.1.2 then elects a leader. Commit 1837036 does not.
//
//	GO111MODULE=off GOPATH=/usr/share/gocode go run impls/guests/hashicorp/alone/members/main.go
package main

import (
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

// service is never called: the log gets no command.
type service struct{ raft.FSM }

// withoutPipeline has no pipelines, because they may deliver an entry after DisconnectAll.
type withoutPipeline struct{ *raft.InmemTransport }

func (withoutPipeline) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// leaderWithin returns the number of a node that leads, or -1.
func leaderWithin(patience time.Duration, nodes []*raft.Raft) int {
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		for i, node := range nodes {
			if node.State() == raft.Leader {
				return i
			}
		}
	}
	return -1
}

func main() {
	members := raft.Configuration{Servers: []raft.Server{{ID: "A", Address: "A"}, {ID: "B", Address: "B"}}}
	nodes, networks := []*raft.Raft{}, []*raft.InmemTransport{}
	for _, server := range members.Servers {
		_, network := raft.NewInmemTransport(server.Address)
		config, store, snapshots := raft.DefaultConfig(), raft.NewInmemStore(), raft.NewInmemSnapshotStore()
		config.LocalID, config.LogOutput, config.ShutdownOnRemove = server.ID, io.Discard, false
		must(raft.BootstrapCluster(config, store, store, snapshots, network, members))
		node, err := raft.NewRaft(config, service{}, store, store, snapshots, withoutPipeline{network})
		must(err)
		nodes, networks = append(nodes, node), append(networks, network)
	}
	connect := func() {
		networks[0].Connect("B", networks[1])
		networks[1].Connect("A", networks[0])
	}
	connect()
	old := leaderWithin(time.Hour, nodes)
	must(nodes[old].Barrier(0).Error())

	networks[0].DisconnectAll()
	networks[1].DisconnectAll()
	fmt.Println("The removal ends with:", nodes[old].RemoveServer(members.Servers[old].ID, 0, 0).Error())
	time.Sleep(3 * time.Second) // until the old leader's last attempt to send the entry has failed
	connect()
	fmt.Println("Connected again, a server leads within 30 s:", leaderWithin(30*time.Second, nodes) >= 0)
}
