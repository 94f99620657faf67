#!/bin/sh
# WrongStep: server 2 forgot its vote within a term
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../.." && [ -e fields/TestReElection2A-1+checked+vote_cleared/repeat.sh ] && [ -e clears_its_vote.py ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
exec raftkit test TestReElection2A --impl clears_its_vote.py --seed 1 --oracles=all --schedule=9 "$@"
