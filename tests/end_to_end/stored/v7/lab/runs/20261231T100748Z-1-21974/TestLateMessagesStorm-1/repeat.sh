#!/bin/sh
# Panic: server 3 panicked: runtime error: index out of range [2] with length 1
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../../../.." && [ -e .raftkit/runs/20261231T100748Z-1-21974/TestLateMessagesStorm-1/repeat.sh ] && [ -e gap/raft/raft.go ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
export GOTOOLCHAIN=go1.27.3
exec raftkit test TestLateMessagesStorm --impl gap --seed 1 --schedule=4 "$@"
