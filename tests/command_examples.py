"""At least one short run of each command, and the files that these runs need."""

import shutil
from pathlib import Path

from typer.main import get_command

from raftkit.cli import app

ROOT = Path(__file__).parents[1]
ELECTION = "TestInitialElection2A"
HISTORY = """\
{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :ok, :f :write, :value 1}
"""
RUBRIC = "title: Elections\nseeds: 1\nparts:\n  small: {suite: class.yaml, points: 10}\n"
FAILURE = "hunt/TestCalm-1"

COMMANDS = [
    (f"test {ELECTION} --impl reference --seed 1 -j 1 --race", 0, "PASS  1 passed"),
    (f"test {ELECTION} --impl reference --seed 1 -j 1 --preempt", 0, "PASS  1 passed"),
    (f"test {ELECTION} --impl reference --seed 1 -j 1 --isolate", 0, "PASS  1 passed"),
    (f"test {ELECTION} --impl {{beside}} --seed 1 -j 1 --race", 0, "PASS  1 passed"),
    (f"test {ELECTION} --impl skeleton --seed 1 -j 1", 1, "expected one leader, got none"),
    (f"test {ELECTION} --impl {{go}} --seed 1 -j 1", 0, "PASS  1 passed"),
    (f"gotest {ELECTION} --impl {{go}} --seed 1", 0, "PASS  1 passed"),
    ("test 2A --impl reference --seed 1", 0, "PASS  3 passed"),
    ("test --sed 1", 4, "No such option"),
    ("stress --resume hunt -j 1", 1, "1 run done already"),
    ("chaos --impl reference --seeds 1 --servers 2 --workload plain --nemesis lossy -j 1", 0, "PASS"),
    ("chaos show 1", 0, "TestChaos:"),
    ("explore 2A --impl reference --servers 2 --faults 0 -j 1", 0, "runs failed"),
    ("bisect forgets_its_log.py reference weather.yaml::TestCalm --seeds 1 -j 1", 0, "fixed"),
    ("perf TestFailoverPerf --impl reference --seeds 1 -j 1", 0, "failover (ms)"),
    ("zoo forgets_its_log --columns lab -n 1 -j 1", 0, "TestPersist12C"),
    ("grade class --rubric rubric.yaml -o grades --trust -j 1", 0, "10 of 10"),
    (f"test {ELECTION} --impl sound/sends_without_waiting.py --seed 1 -j 1", 0, "PASS  1 passed"),
    ("grade init-gradescope autograder", 0, "autograder"),
    ("grade autograder class --rubric rubric.yaml --results results.json --trust", 0, "10 of 10"),
    (f"why {FAILURE}", 0, "LeaderCompletenessViolated"),
    (f"replay {FAILURE}", 0, "REPEATED"),
    (f"debug {FAILURE}", 0, "(raftkit t="),
    (f"shrink {FAILURE} --for 1s -j 1 -o small.yaml", 0, "written   small.yaml"),
    (f"diff {FAILURE} {FAILURE}", 0, "same"),
    (f"logs {FAILURE}", 0, "FAILED"),
    (f"timeline {FAILURE} -o page.html", 0, "page.html"),
    (f"export {FAILURE} --chrome-trace", 0, "traceEvents"),
    ("linearizable history.edn", 0, "Linearizable: 1 operation"),
    ("new mylab", 0, "mylab"),
    ("new --adapter mine", 0, "stand_in.py"),
    ("new --adapter --go mine_go", 0, "standin/node.go"),
    ("new --tutorial flaky", 0, "docs go-tutorial"),
    ("new --tutorial --python lesson", 0, "docs tutorial"),
    ("docs", 0, "Go labs"),
    ("docs readme", 0, "# raftkit"),
    ("docs go-student#test-harder", 0, "## Test harder"),
    ("docs go#editions", 0, "## Editions"),
    ("doctor", 0, "{installed}"),
    ("runs", 0, "FAIL"),
    ("runs list", 0, "FAIL"),
    ("runs show last", 0, "verdict"),
    ("runs prune --keep 1", 0, "removed"),
    ("suites", 0, "2A"),
    ("suites list", 0, ELECTION),
    ("suites check weather.yaml", 0, "weather.yaml"),
    ("suites schema", 0, "check_one_leader"),
    (f"suites show {ELECTION}", 0, "one leader"),
]
"""The arguments, the exit code, and some of the output."""


def lay_out_inputs(folder, raftkit):
    """Write a few inputs, and let ``raftkit(folder, command)`` store a failure."""
    inputs = ROOT / "tests/end_to_end/stored/v2/lab"
    (folder / "class").mkdir()
    for name in ("weather.yaml", "class.yaml", "forgets_its_log.py", "reference.py", "class/ada.py"):
        shutil.copy(inputs / name, folder / name)
    (folder / "rubric.yaml").write_text(RUBRIC)
    (folder / "history.edn").write_text(HISTORY)
    for output in ("-o hunt", ""):
        done = raftkit(
            folder, f"stress weather.yaml::TestCalm --impl forgets_its_log.py --seeds 1 -j 1 {output}"
        )
        assert done.returncode == 1, done.stdout


def command_names():
    """Hidden ones and those of two words count, too."""
    names = []
    for name, command in get_command(app).commands.items():
        names += [f"{name} {below}" for below in getattr(command, "commands", ())] or [name]
    return names


def rows_of(name):
    return [row for row in COMMANDS if f"{row[0]} ".startswith(f"{name} ")]
