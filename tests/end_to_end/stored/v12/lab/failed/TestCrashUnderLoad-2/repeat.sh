#!/bin/sh
# runtime error: index out of range [-1]
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../.." && [ -e failed/TestCrashUnderLoad-2/repeat.sh ] && [ -e torn/raft ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
export GOTOOLCHAIN=go1.27.3
exec raftkit gotest TestCrashUnderLoad --impl torn --condition=crashes --seed 2 --schedule=9 "$@"
