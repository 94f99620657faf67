#!/bin/sh
# VotedForOutdatedLog: server 1 voted in term 3 for server 2, whose log lacks index 6
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../../../.." && [ -e .raftkit/runs/20261229T012329Z-4-23947/TestAimedElections1-4/repeat.sh ] && [ -e forgets_its_log.py ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
exec raftkit test TestAimedElections1 --impl forgets_its_log.py --seed 4 "$@"
