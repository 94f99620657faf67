#!/bin/bash
# Make the data beside this file anew: ./make.sh RAFTKIT, the command of a checkout of 1.7.0 (2b5bb052), with its extra dev.
#
# Only that command makes data. It runs the programs of ../v5/lab, which are not stored a second time, and those
# of lab/. Timelines and a grading's copies of the submissions are left out, because raftkit makes them
# from the rest. stored_labs.py fills in the paths for @LAB@, @SUITES@ and @PACKAGES@.
set -euo pipefail
raftkit=$(realpath "$1")
here=$(cd "$(dirname "$0")" && pwd)
lab=$(mktemp -d)/lab
trap 'rm -rf "$(dirname "$lab")"' EXIT
mkdir -p "$lab/whole"
programs=(class files go reference.py rubric.yaml)
(cd "$here/../v5/lab" && cp -RL "${programs[@]}" "$lab")
cp -RL "$here"/lab/{clears_its_vote.py,counts_votes_not_voters.py,delays.yaml,logs_records.py,shares,torn,with_{fastapi,grpc,tcp,xmlrpc}} "$lab"
cd "$lab"

# fails COMMAND...: run a command whose tests fail
fails() { "$@" || [ $? = 1 ]; }

# interrupt JOURNAL RUNS COMMAND...: terminate a command when its journal has so many lines
interrupt() {
    local journal=$1 runs=$2
    shift 2
    "$@" &
    until [ "$(grep -c . "$journal" 2>/dev/null)" -ge "$runs" ] 2>/dev/null; do sleep 0.005; done
    kill -TERM $!
    wait $! || [ $? = 2 ]
}

# batch NAME ARGUMENTS...: make all runs of a batch, to compare with, and then only its first ones
batch() {
    local name=$1
    shift
    "$raftkit" "$@" -j 1 -o "$name"
    cp "$name/journal.jsonl" "whole/$name.jsonl"
    rm -r "$name"
    interrupt "$name/journal.jsonl" 1 "$raftkit" "$@" -j 1 -o "$name"
}

# digests ARGUMENTS...: note the arguments, and below them the digest of each trace that they give
digests() {
    "$raftkit" "$@" --keep all -j 1 -o traces
    if [ "$1" = gotest ]; then # it makes a trace only when somebody asks for it
        for run in traces/Test*; do "$raftkit" logs "$run" >/dev/null; done
    fi
    echo "$*:" >>whole/digests.yaml
    sha256sum traces/*/trace.jsonl | sed -E 's|(\w+)  traces/(.*)/trace.jsonl|  \2: \1|' >>whole/digests.yaml
    rm -r traces
}

# replace OLD NEW: in all files that have it, if any do
replace() { { grep -rlF "$1" . || true; } | xargs -r sed -i "s|$1|$2|g"; }

for impl in reference.py go files; do
    digests stress TestRejoin2B TestUnreliableAgree2C TestLateMessagesStorm TestSnapshotCrashStorm TestSwarm6 --impl $impl --seeds 1
done
for impl in with_grpc with_fastapi with_tcp with_xmlrpc; do
    digests stress TestReElection2A TestRejoin2B TestPersist12C TestLateMessagesStorm --impl $impl --seeds 1
done
digests stress TestUnreliableOneKey3A --impl reference.py --seeds 1
digests chaos --harsh --impl reference.py --seeds 1
digests gotest TestReElection2A TestPersist12C --impl go --seed 1
digests gotest TestManyElections2A --harsh --impl go --seed 1
digests stress TestCrashAfterEachSave TestCrashAfterEachSnapshot --impl go --seeds 1
for condition in crashes held-calls slow-messages; do
    digests gotest TestPersist12C --condition $condition --impl go --seed 1
done
digests stress TestReElection2A --impl logs_records.py --seeds 1

batch storms stress TestMinorityStorm TestPersist12C --impl with_grpc --seeds 1..2
batch drawn chaos --harsh --impl reference.py --seeds 3..5
# A hunt of a test with restarts has every kind of further run.
batch tries gotest TestPersist32C --impl go --seed 1 -n 10

echo 'bob: {tests: {TestPersist12C: 15}, minus: 2, checked: copy, reason: looked at it}' >decisions.yaml
grade=(grade class --rubric rubric.yaml -j 1)
"$raftkit" "${grade[@]}" --out finished
cp finished/grades.{csv,json} whole
# The teacher decides in the folder of the results, too.
echo 'bob: {tests: {TestInitialElection2A: 7}, reason: a slow election}' >>finished/decisions.yaml
"$raftkit" "${grade[@]}" --out finished --resume
rm -rf .raftkit
interrupt grades/journal.jsonl 2 "$raftkit" "${grade[@]}" --out grades

"$raftkit" shrink --test delays.yaml::TestDelays --impl counts_votes_not_voters.py --seed 2 -j 1 -o small.yaml
rm -rf .raftkit
fails "$raftkit" test small.yaml --impl counts_votes_not_voters.py --seed 2 --json small.json --junit small.xml

"$raftkit" gotest TestRestartWithSnapshot --impl torn --seed 1 -n 10 --calm -j 1 -o saves
"$raftkit" stress TestReElection2A --impl clears_its_vote.py --seeds 1..10 -j 1 -o fields
"$raftkit" gotest TestShares --impl shares --seed 1 -n 10 -j 1 -o hunt
fails "$raftkit" gotest TestCrashUnderLoad --condition crashes --impl torn --seed 2 -j 1 -o failed

mv .raftkit/{runs,last-failed-*.json} .
rm -rf .raftkit "${programs[@]}" {finished,grades}/{,solution/}evidence/*/{graded,submission}
find . -name '*.html' -not -path './finished/*' -delete
find . \( -name timeline.html -o -path '*/evidence/*.html' -o -type d -empty \) -delete
replace "$lab" @LAB@
replace "$(realpath "$(dirname "$raftkit")/../../suites")" @SUITES@
replace "$(realpath "$(dirname "$raftkit")"/../lib/python*/site-packages)" @PACKAGES@
replace "$(dirname "$raftkit")" /usr/bin
rm -rf "$here/lab"
cp -r "$lab" "$here/lab"
