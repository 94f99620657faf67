#!/bin/sh
# AppliedOutOfOrder: server 0 left a gap: index 10 after index 0
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../.." && [ -e saves/TestCrashAfterEachSnapshot-7790141/repeat.sh ] && [ -e torn/raft/raft.go ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
export GOTOOLCHAIN=go1.27.3
exec raftkit test TestCrashAfterEachSnapshot --impl torn --seed 7790141 --schedule=9 "$@"
