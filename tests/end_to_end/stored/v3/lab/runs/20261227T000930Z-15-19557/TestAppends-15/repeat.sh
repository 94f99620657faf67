#!/bin/sh
# NotLinearizable: clerk 0 read k0 = x0.0;x0.0;x0.1;x0.2;x0.3;, 0.800242s to 0.803112s: no order of the operations on k0 explains this
folder=$(cd "$(dirname "$0")" && pwd)
if ! { cd "$(dirname "$0")/../../../.." && [ -e .raftkit/runs/20261227T000930Z-15-19557/TestAppends-15/repeat.sh ] && [ -e service/executes_duplicates.py ] && [ -e calls.yaml ]; } 2>/dev/null; then
    echo "This folder or the tested code has been moved. Run: raftkit replay '$folder' --impl PATH_OF_THE_CODE" >&2
    exit 4
fi
PATH="$PATH":/usr/bin
exec raftkit test calls.yaml::TestAppends --impl service/executes_duplicates.py --seed 15 "$@"
