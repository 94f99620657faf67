#!/bin/sh
# VoteNotSaved: server 2 granted its vote for term 2 without saving it
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../../../.." && [ -e .raftkit/runs/20261227T204720Z-1-21413/TestBlackout-1/repeat.sh ] && [ -e files/raft.py ] && [ -e power.yaml ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
exec raftkit test power.yaml::TestBlackout --impl files --seed 1 --disk=power "$@"
