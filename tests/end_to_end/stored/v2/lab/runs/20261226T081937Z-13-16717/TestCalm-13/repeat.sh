#!/bin/sh
# LeaderCompletenessViolated: the leader of term 2 lacks the committed entry at index 1
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../../../.." && [ -e .raftkit/runs/20261226T081937Z-13-16717/TestCalm-13/repeat.sh ] && [ -e forgets_its_log.py ] && [ -e weather.yaml ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
exec raftkit test weather.yaml::TestCalm --impl forgets_its_log.py --seed 13 "$@"
