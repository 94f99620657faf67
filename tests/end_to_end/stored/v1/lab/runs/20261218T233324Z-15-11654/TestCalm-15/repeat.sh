#!/bin/sh
# LeaderCompletenessViolated: the leader of term 2 lacks the committed entry at index 1
cd "$(dirname "$0")/../../../.." || exit
PATH="$PATH":/usr/bin
exec raftkit test weather.yaml::TestCalm --impl forgets_its_log.py --seed 15 --apart "$@"
