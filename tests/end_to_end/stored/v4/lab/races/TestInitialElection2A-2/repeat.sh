#!/bin/sh
# two goroutines use rf.currentTerm at the same time, and nothing orders them
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../.." && [ -e races/TestInitialElection2A-2/repeat.sh ] && [ -e go/raft ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
export GOTOOLCHAIN=go1.27.3
exec raftkit gotest TestInitialElection2A --impl go --race --seed 2 "$@"
