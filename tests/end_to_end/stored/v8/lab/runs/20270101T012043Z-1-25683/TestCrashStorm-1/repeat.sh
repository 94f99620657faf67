#!/bin/sh
# ElectionSafetyViolated: term 2 has two leaders
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../../../.." && [ -e .raftkit/runs/20270101T012043Z-1-25683/TestCrashStorm-1/repeat.sh ] && [ -e unlocks_before_it_takes_a_command.py ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
exec raftkit test TestCrashStorm --impl unlocks_before_it_takes_a_command.py --seed 1 --schedule=5 "$@"
