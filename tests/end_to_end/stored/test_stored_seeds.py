"""A stored seed of another simulator version gives a different run today. No command takes that for the stored run."""

import json
import re
import shlex
from pathlib import Path

import pytest
from raftkit_command import run_raftkit
from stored_labs import RELEASES, files_in, folder_of

from raftkit.cli.commands import run
from raftkit.model import SIMULATOR_VERSION
from raftkit.sessions.batch.watch import Watch
from raftkit.sessions.open_failures import open_entries
from raftkit.support.exit_codes import Exit

CALM = "last/TestCalm-13"
"""A failure of v1 that most seeds show."""
FINDING = "fields/TestReElection2A-1+checked+vote_cleared"


@pytest.fixture
def refused(lab, capsys):
    """Run a command that must refuse without changing a file, and return its error."""

    def run_here(*arguments):
        before = files_in(lab)
        assert run(list(arguments)) == Exit.USAGE
        assert files_in(lab) == before
        return capsys.readouterr().err

    return run_here


def new_results(lab, before):
    """Return the results that a command has added. It must have changed no file."""
    now = files_in(lab)
    assert {file: now[file] for file in before} == before
    old_folders = {file.parent for file in before if file.name == "result.json"}
    added = now.keys() - before.keys()
    assert [file for file in added if file.parent in old_folders] == []
    return [json.loads(now[file]) for file in added if file.name == "result.json"]


def command_after(start, output):
    return shlex.split(re.search(rf"{start}raftkit (.*)", output)[1])


def mend(lab):
    (lab / "forgets_its_log.py").write_text((lab / "reference.py").read_text())


# -- replay


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
@pytest.mark.parametrize(
    ("release", "name", "stored_by", "version"),
    [
        ("v1", ".raftkit/runs/2*/TestCalm-13", "0.1.0", 1),
        ("v1", "grades/evidence/bob/traces/TestLeads-1", "0.1.0", 1),
        ("v3", "tries/TestPersist12C-1", "0.1.0", 3),
        ("v6", ".raftkit/runs/2*/TestPersist12C-2", "1.1.0", 3),
        ("v8", "failed/TestPersist12C-1", "1.3.0", 5),
        ("v12", FINDING, "1.7.0", 9),
    ],
)
def test_a_replay_is_a_new_run_in_a_session_of_its_own(lab, raftkit, name, stored_by, version):
    folder, before = folder_of(lab, name), files_in(lab)
    last = (lab / ".raftkit/runs/last").resolve()
    told = raftkit("replay", str(folder))

    assert f"raftkit {stored_by} stored this run, with simulator version {version}\n" in told
    assert f"this raftkit has version {SIMULATOR_VERSION}" in told
    (result,) = new_results(lab, before)
    assert result["recipe"]["mode"]["schedule"] == SIMULATOR_VERSION
    assert "--schedule" not in result["repeat"]
    assert (lab / ".raftkit/runs/last").resolve() == last

    _, new_failure = command_after("REPEATED  the new run has the same kind of failure: ", told)
    assert "this needs" not in raftkit("why", new_failure)
    assert "\nREPEATED  the same trace: " in raftkit("replay", new_failure)


@pytest.mark.slow
@pytest.mark.parametrize("arguments", [(), ("--impl", "reference.py")], ids=["edited", "another"])
def test_a_pass_is_no_fix(lab, raftkit, arguments):
    mend(lab)
    before, sessions = files_in(lab), set(lab.glob(".raftkit/runs/*"))
    told = raftkit("replay", CALM, *arguments, code=1)
    assert "\nNOT REPRODUCED  the new run does not fail\n" in told
    assert not re.search("PASSES NOW|fix", told)
    assert (new_results(lab, before), set(lab.glob(".raftkit/runs/*"))) == ([], sessions)
    raftkit(*command_after("next, try other seeds: ", told), "-n", "2", "-j", "1")


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
@pytest.mark.parametrize("release", ["v8"])
def test_a_pass_of_gotest_is_no_fix(lab, raftkit):
    before = files_in(lab)
    told = raftkit("replay", "failed/TestPersist12C-1", "--impl", "go", code=1)
    assert "\nNOT REPRODUCED  the new run does not fail\n" in told
    assert new_results(lab, before) == []


@pytest.mark.slow
def test_another_kind_of_failure_is_not_the_stored_one(lab, raftkit):
    file = lab / ".raftkit/runs" / CALM / "result.json"
    file.write_text(file.read_text().replace("LeaderCompletenessViolated", "ElectionSafetyViolated"))
    told = raftkit("replay", CALM, code=1)
    why = command_after("NOT REPRODUCED  the new run ends in another way: ", told)
    assert "LeaderCompletenessViolated" in raftkit(*why)


@pytest.mark.slow
def test_a_failure_of_a_newer_simulator_is_treated_alike(lab, raftkit):
    raftkit(
        "test", "weather.yaml::TestCalm", "--impl", "forgets_its_log.py", "--seed", "13", "-j", "1", code=1
    )
    assert "this needs" not in raftkit("why")
    file = lab / ".raftkit/runs" / CALM / "result.json"
    stored = json.loads(file.read_text())
    stored["recipe"]["mode"]["schedule"] = SIMULATOR_VERSION + 1
    file.write_text(json.dumps(stored))

    before = files_in(lab)
    assert "this needs a newer raftkit\n" in raftkit("why")
    assert "you need a newer raftkit\n" in raftkit("replay")
    (result,) = new_results(lab, before)
    assert result["recipe"]["mode"]["schedule"] == SIMULATOR_VERSION


@pytest.mark.slow
def test_the_repeat_command_refuses_and_works_without_its_guard(said, refused, raftkit):
    *command, guard = command_after("repeat +", said("why", CALM))
    assert "raftkit 1.0.0 to 1.7.0" in refused(*command, guard)
    raftkit(*command, code=1)


@pytest.mark.slow
def test_diff_says_why_the_same_seed_differs(raftkit):
    _, new_failure = command_after("same kind of failure: ", raftkit("replay", CALM))
    assert "different simulator versions" in raftkit("diff", CALM, new_failure, code=1)


# -- debug, shrink, --when-decided


@pytest.mark.slow
def test_shrink_goes_on_with_the_new_run(lab, raftkit):
    before = files_in(lab)
    told = raftkit(
        "shrink", "grades/evidence/bob/traces/TestLeads-1", "--for", "10m", "-j", "1", "-o", "less.yaml"
    )
    assert "\nwritten   less.yaml\n" in told
    assert (lab / "less.yaml").read_text().startswith("# ElectionSafetyViolated: ")
    assert len(new_results(lab, before)) == 1


@pytest.mark.slow
def test_the_deciding_moment_is_searched_in_the_new_run(lab, raftkit):
    before = files_in(lab)
    raftkit("replay", CALM, "--when-decided", "-j", "1")
    (result,) = new_results(lab, before)
    assert Path(result["trace_file"]).with_name("decided.json").is_file()


@pytest.mark.slow
def test_the_debugger_opens_the_new_run(lab):
    before = files_in(lab)
    done = run_raftkit("debug", CALM, input="continue\n", timeout=600)
    assert done.returncode == 0, done.stderr
    assert "so it makes a new, different run of the seed" in done.stdout
    assert "This is the statement that the report marks." in done.stdout
    assert len(new_results(lab, before)) == 1


@pytest.mark.slow
@pytest.mark.parametrize("command", [("debug",), ("shrink",), ("replay", "--when-decided")], ids=" ".join)
def test_a_seed_that_passes_today_ends_the_command(lab, command):
    mend(lab)
    before = files_in(lab)
    done = run_raftkit(*command, CALM, timeout=600)
    assert done.returncode == Exit.USAGE
    assert "needs a failure that this raftkit can reproduce" in done.stderr
    assert files_in(lab) == before


# -- Second runs that only add to what is stored


@pytest.mark.parametrize("command", [("logs",), ("timeline",), ("export", "--shiviz")], ids=" ".join)
@pytest.mark.parametrize("release", ["v9", "v12"])
def test_a_passed_run_gets_no_trace(lab, refused, command):
    untraced = next(lab.glob(".raftkit/runs/2*/untraced.json"))
    of_test = json.loads(untraced.read_text())["runs"]
    names = [f"{untraced.parent.name}/{run['name']}" for run in of_test if run["verdict"] == "passed"]
    for name in ("drawn/TestChaos", *names[:1]):
        assert "its seed gives a different run today" in refused(*command, name)


@pytest.mark.parametrize("release", ["v8"])
def test_a_failure_of_gotest_gets_neither_its_trace_nor_its_line(lab, capsys):
    folder = lab / "failed/TestPersist12C-1"
    for file in folder.glob("trace.*"):
        file.unlink()
    stored = json.loads((folder / "result.json").read_text())
    stored["failure"] |= {"is_watch_deferred": True, "code": None}
    (folder / "result.json").write_text(json.dumps(stored))

    before = files_in(lab)
    assert run(["why", str(folder)]) == 0
    output = capsys.readouterr()
    assert "is not run again for its trace: it ran with simulator version 5" in output.err
    assert "the faulty line was not stored" in output.out
    assert files_in(lab) == before


# -- --last-failed, --watch


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
@pytest.mark.parametrize(
    ("release", "command", "test"),
    [("v8", "gotest", "TestPersist12C"), ("v12", "test", "TestDelays")],
)
def test_the_last_failed_seeds_run_with_todays_simulator(lab, raftkit, command, test):
    before = set(lab.glob(".raftkit/runs/2*/*/result.json"))
    assert "a pass proves little" in raftkit(command, "--last-failed", "-j", "1", code=1)
    (made,) = set(lab.glob(".raftkit/runs/2*/*/result.json")) - before
    result = json.loads(made.read_text())
    assert (result["id"], result["recipe"]["mode"]["schedule"]) == (test, SIMULATOR_VERSION)
    # Now the seed has failed with this simulator.
    assert "proves little" not in raftkit(command, "--last-failed", "-j", "1", code=1)


@pytest.mark.slow
@pytest.mark.parametrize("release", ["v12"])
def test_a_seed_that_passes_leaves_the_list(lab, raftkit):
    (lab / "counts_votes_not_voters.py").write_text((lab / "reference.py").read_text())
    assert "a pass proves little" in raftkit("test", "--last-failed", "-j", "1")
    assert [entry.named for entry in open_entries("test")] == ["clears_its_vote.py"]


@pytest.mark.parametrize("release", ["v12"])
def test_watch_begins_with_the_stored_seeds(lab):
    (entry,) = (entry for entry in open_entries("test") if not entry.is_finding)
    watch = Watch("test", entry.spec, entry.mode.for_new_run(), None, None)
    assert [repeat.runs for repeat in watch._repeats()] == [entry.runs]


# -- --resume


@pytest.mark.parametrize("release", RELEASES)
def test_no_batch_is_resumed(lab, refused):
    batches = [file.parent for file in lab.glob("*/stress.json")]
    assert batches
    for folder in batches:
        for command in ("stress", "gotest"):
            assert "that session cannot be resumed" in refused(command, "--resume", folder.name)


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
@pytest.mark.parametrize(
    ("release", "command", "name"),
    [
        ("v1", "stress", "hunt"),
        ("v1", "chaos", "drawn"),
        ("v3", "gotest", "tries"),
        ("v12", "stress", "fields"),
    ],
)
def test_the_advised_session_has_the_same_tests_and_options(lab, refused, command, name):
    advised = command_after("start a new session: ", refused(command, "--resume", name))
    done = run_raftkit(*advised, "-n", "1", "-j", "1", "-o", "new", timeout=600)
    assert done.returncode in (0, 1), done.stderr
    old, new = (json.loads(Path(folder, "stress.json").read_text()) for folder in (name, "new"))
    assert [test["id"] for test in new["tests"]] == [test["id"] for test in old["tests"]]
    assert new["versions"][0]["spec"] == old["versions"][0]["spec"]


def test_no_advice_is_to_resume_it(refused):
    assert "--resume" not in refused("stress", "weather.yaml", "--impl", "reference.py", "-o", "hunt")


@pytest.mark.slow
@pytest.mark.parametrize("release", ["v2"])
def test_a_search_is_not_resumed(refused, raftkit):
    error = refused("explore", "2A", "--impl", "reference.py", "--servers", "2", "--only", "cut", "--resume")
    assert "ran with another simulator version" in error
    search = command_after("start a new search: ", error)
    raftkit(*search, "-j", "1")
    raftkit(*search, "-j", "1", "--resume")


# -- Suites


@pytest.mark.slow
@pytest.mark.parametrize("release", ["v1", "v12"])
def test_a_shrunk_suite_still_runs(lab, raftkit):
    command = command_after("#   ", (lab / "small.yaml").read_text())
    assert "ElectedWithoutMajority: " in raftkit(*command, "-j", "1", code=1)


@pytest.mark.slow
@pytest.mark.parametrize("release", ["v12"])
def test_the_reports_of_a_release_are_replaced(raftkit):
    reports = [Path("small.json"), Path("small.xml")]
    before = [report.read_text() for report in reports]
    test = ("test", "small.yaml", "--impl", "counts_votes_not_voters.py", "--seed", "2", "-j", "1")
    raftkit(*test, "--json", "small.json", "--junit", "small.xml", code=1)
    assert [report.read_text() in before for report in reports] == [False, False]
