#!/bin/sh
# LeaderCompletenessViolated: the leader of term 2 lacks the committed entry at index 1
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../../../.." && [ -e .raftkit/runs/20261227T000923Z-12-19126/TestRestart-12/repeat.sh ] && [ -e go/raft/raft.go ] && [ -e small.yaml ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
exec raftkit test small.yaml::TestRestart --impl go --seed 12 "$@"
