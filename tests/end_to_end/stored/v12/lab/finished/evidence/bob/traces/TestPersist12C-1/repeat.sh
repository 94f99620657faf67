#!/bin/sh
# server 0 applied 12 at index 1, where 11 had been applied (persistence_test.go:19)
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../../../../.." && [ -e finished/evidence/bob/traces/TestPersist12C-1/repeat.sh ] && [ -e finished/evidence/bob/graded/raft ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
export GOTOOLCHAIN=go1.27.3
exec raftkit gotest TestPersist12C --impl @LAB@/finished/evidence/bob/graded/raft --isolate --calm --seed 1 --schedule=9 "$@"
