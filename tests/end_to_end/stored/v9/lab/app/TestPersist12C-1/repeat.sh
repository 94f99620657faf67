#!/bin/sh
# AnsweredBeforeSaving: server 1 acknowledged index 1 without saving its log
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../.." && [ -e app/TestPersist12C-1/repeat.sh ] && [ -e forgetful/raftkit_adapter.py ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
exec raftkit test TestPersist12C --impl forgetful --seed 1 --schedule=6 "$@"
