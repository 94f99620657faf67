#!/bin/sh
# ElectedWithoutMajority: server 0 leads term 1 without the votes of a majority
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../../../.." && [ -e .raftkit/runs/20270105T134904Z-2-24884/TestDelays-2/repeat.sh ] && [ -e counts_votes_not_voters.py ] && [ -e small.yaml ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
exec raftkit test small.yaml::TestDelays --impl counts_votes_not_voters.py --seed 2 --schedule=9 "$@"
