"""The shape of the course's newest edition around a lab of ours: a harness whose servers are processes."""

from pathlib import Path

from variants import NEWER_LAB, copy_lab

HARNESS_2026 = {
    "raft1/proxy.go": """package raft

import (
	"6.5840/raftapi"
	tester "6.5840/tester1"
)

type Rfproxy struct{ clnt *tester.DaemonClnt }

func (p *Rfproxy) Start(command any) (index int, term int, leads bool) {
	p.clnt.Call("Start", command, &index)
	return index, 0, false
}

type TesterProxy struct{ *tester.TesterClnt }

func (p *TesterProxy) ApplyErr(m raftapi.ApplyMsg) string { return p.TesterClnt.Ask(m) }
""",
    "raft1/server.go": """package raft

import (
	"6.5840/labrpc"
	"6.5840/raftapi"
	tester "6.5840/tester1"
)

type server struct {
	raft  raftapi.Raft
	proxy *TesterProxy
}

func NewRfsrv(tc *tester.TesterClnt, ends []*labrpc.ClientEnd, grp tester.Tgid, srv int, persister *tester.Persister) []any {
	applyCh := make(chan raftapi.ApplyMsg)
	return []any{&server{Make(ends, srv, persister, applyCh), &TesterProxy{tc}}}
}
""",
    "raft1/util.go": 'package raft\n\nimport "log"\n\nfunc DPrintf(text string, a ...any) { log.Printf(text, a...) }\n',
    "tester1/clnt.go": """package tester

import "6.5840/labrpc"

type Tgid int

type DaemonClnt struct{ net *labrpc.Network }

func (c *DaemonClnt) Call(name string, args any, reply any) bool { return c.net != nil }

type TesterClnt struct{ DaemonClnt }

func (c *TesterClnt) Ask(any) string { return "" }
""",
    "main/raft1d.go": """package main

import (
	"os"

	raft "6.5840/raft1"
	tester "6.5840/tester1"
)

func main() { tester.InitDaemon(os.Args[1:], raft.NewRfsrv) }
""",
}
"""The package raft has a ``proxy.go`` that is no test, and is compiled into it."""


def edition_2026(folder: Path) -> Path:
    """Copy our newer lab, with the harness of 2026 around it."""
    lab = copy_lab(folder, NEWER_LAB)
    for name, text in HARNESS_2026.items():
        file = lab / "src" / name
        file.parent.mkdir(exist_ok=True)
        file.write_text(text)
    return lab
