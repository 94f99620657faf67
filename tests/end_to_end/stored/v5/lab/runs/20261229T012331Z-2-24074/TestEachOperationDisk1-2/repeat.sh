#!/bin/sh
# VotedTwice: server 0 voted twice in term 1
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../../../.." && [ -e .raftkit/runs/20261229T012331Z-2-24074/TestEachOperationDisk1-2/repeat.sh ] && [ -e files/raft.py ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
exec raftkit test TestEachOperationDisk1 --impl files --seed 2 --disk=power "$@"
