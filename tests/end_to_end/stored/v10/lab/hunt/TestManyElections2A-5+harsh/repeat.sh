#!/bin/sh
# term 7 has two leaders
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../.." && [ -e hunt/TestManyElections2A-5+harsh/repeat.sh ] && [ -e rare/raft ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
export GOTOOLCHAIN=go1.27.3
exec raftkit gotest TestManyElections2A --impl rare --oracles=all --harsh --seed 5 --schedule=7 "$@"
