#!/bin/sh
# AppliedOutOfOrder: server 1 applied an old index again: index 3 after index 3
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../../../../.." && [ -e grades/evidence/bob/traces/TestBasicAgree2B-6/repeat.sh ] && [ -e grades/evidence/bob/submission/bob.py ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
exec raftkit test TestBasicAgree2B --impl @LAB@/grades/evidence/bob/submission/bob.py --seed 6 --isolate --apart "$@"
