#!/bin/sh
# ElectionSafetyViolated: term 1 has two leaders
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../../../../.." && [ -e grades/evidence/bob/traces/TestLeads-1/repeat.sh ] && [ -e grades/evidence/bob/submission/bob.py ] && [ -e class.yaml ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
exec raftkit test class.yaml::TestLeads --impl @LAB@/grades/evidence/bob/submission/bob.py --seed 1 --apart "$@"
