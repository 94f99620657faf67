#!/bin/sh
# ElectionSafetyViolated: term 1 has two leaders
cd @LAB@ || exit
PATH="$PATH":/usr/bin
exec raftkit test class.yaml::TestLeads --impl @LAB@/grades/evidence/bob/submission/bob.py --seed 1 --apart "$@"
