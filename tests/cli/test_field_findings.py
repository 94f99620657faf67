"""``test`` and ``stress`` check the fields of runs that pass. A wrong step with evidence fails the command."""

import json
import re
import shlex
import subprocess
import sys
from xml.etree import ElementTree

import pytest
from raftkit_command import run_raftkit

from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

SOUND = (impls_dir() / "reference" / "raft.py").read_text()
CUTS = "                self.log.truncate(index)\n"
TAKES_TERM = "            self.current_term = term\n"
SAVES_FREE_VOTE = """\
            self.voted_for = None  # too early
            self._save()
"""
WRONG = SOUND.replace(TAKES_TERM, SAVES_FREE_VOTE + TAKES_TERM)
"""It saves a free vote with its old term, and only then takes the new term. Only a crash in between would tell."""
LINE = SOUND[: SOUND.index(TAKES_TERM)].count("\n") + 1
TEST = "TestRejoin2B"


def run(folder, *arguments):
    done = run_raftkit(*arguments, "-j", "1", "--json", "report.json", cwd=folder)
    return done, json.loads((folder / "report.json").read_text())


def lines_of(report):
    return [each["failure"]["code"]["line"] for each in report.get("findings", [])]


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    folder = tmp_path_factory.mktemp("findings")
    (folder / "raft.py").write_text(WRONG)
    return folder


@pytest.fixture(scope="module")
def stress(lab):
    return run(lab, "stress", TEST, "-n", "10", "--seed", "1", "-o", "batch")


def test_stress_names_the_line_once_and_fails_no_run(stress):
    done, report = stress
    assert (done.returncode, report["counts"]["passed"], lines_of(report)) == (1, 10, [LINE])
    assert report["findings"][0]["count"] == report["checked"]["runs"] > 1
    assert done.stdout.splitlines()[-1].startswith("FAIL  10 runs, 0 failed, 1 safety violation")


def test_fields_are_recorded_until_soon_after_the_step_and_why_says_so(lab, stress):
    step_seconds = stress[1]["findings"][0]["failure"]["evidence"]["rule_broken_ns"] / 1e9
    listing = run_raftkit("why", "batch", "--field", "current_term", cwd=lab).stdout
    assert step_seconds < float(re.search(r"recording ends at t=([\d.]+)s", listing)[1]) < step_seconds + 1.2


@pytest.mark.nightly
def test_the_repeat_command_shows_it_again(lab, stress):
    done, report = run(lab, *shlex.split(stress[1]["findings"][0]["repeat"])[1:])
    assert (done.returncode, lines_of(report)) == (1, [LINE])
    assert done.stdout.splitlines()[-1].startswith("FAIL  1 passed, 0 failed, 1 safety violation")
    assert report["checked"]["with_fields"] == 1
    assert done.stdout.splitlines()[-2].startswith("  more ")
    assert f"raft.py:{LINE} " in run_raftkit("why", cwd=lab).stdout


@pytest.mark.nightly
@pytest.mark.parametrize("command", ["stress -n 1", "test"])
def test_it_is_in_every_output_and_stays_open_until_it_is_mended(tmp_path, monkeypatch, command):
    (tmp_path / "raft.py").write_text(WRONG)
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    done, report = run(
        tmp_path, *command.split(), TEST, "--seed", "1", "--oracles", "all", "--junit", "r.xml"
    )
    assert f"::error file=raft.py,line={LINE},title=safety violation" in done.stderr
    (told,) = ElementTree.parse(tmp_path / "r.xml").findall(".//testcase/*")
    assert told.tag == "failure"
    assert report["findings"][0]["summary"] in told.text

    assert lines_of(run(tmp_path, "test", "--lf")[1]) == [LINE]
    (tmp_path / "raft.py").write_text(SOUND)
    assert [run_raftkit("test", "--lf", cwd=tmp_path).returncode for _ in range(2)] == [0, 5]


SHORT_WHOLE_TEST = f"""
import sys
import raftkit.suite
from raftkit.cli import main
from raftkit.commands.test import checking, selection
from raftkit.sessions.batch.plan.second_runs import _checks

def interrupt(*arguments):
    raise KeyboardInterrupt

def save():
    with open("raft.py", "a") as file:
        file.write("# a comment")

raftkit.suite.PARTS, selection.DEFAULT_STORMS, selection.DEFAULT_SCENARIOS = ["{TEST}"], (), ()
_checks.TEST_SHARE = 1
if sys.argv[1] == "interrupted":
    checking.SuiteWorker.check = interrupt
if sys.argv[1] == "saved":
    check = checking.SuiteWorker.check
    checking.SuiteWorker.check = lambda *arguments: (save(), check(*arguments))[1]
main(["test", "--seed", "1", "-j", "1", "--json", "/dev/stderr", *sys.argv[2:]])
"""


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("arguments", "verdict", "lines"),
    [
        (["whole"], "failed", [LINE]),
        (["interrupted"], "inconclusive", []),
    ],
)
def test_the_whole_test_is_checked_and_a_pipe_waits_for_that(lab, arguments, verdict, lines):
    done = subprocess.run(
        [sys.executable, "-c", SHORT_WHOLE_TEST, *arguments], cwd=lab, capture_output=True, text=True
    )
    report = json.loads(done.stderr)
    assert (report["verdict"], lines_of(report)) == (verdict, lines)
    assert ("was interrupted" in done.stdout) is (not lines)


def test_a_save_during_the_checks_does_not_pass_for_a_clean_check(tmp_path):
    (tmp_path / "raft.py").write_text(WRONG)
    command = [sys.executable, "-c", SHORT_WHOLE_TEST, "saved"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert (
        done.returncode,
        "was stopped, because raft.py changed" in done.stdout,
        "no finding" in done.stdout,
    ) == (
        3,
        True,
        False,
    )


LOWERS_TERM = "                if dropped: self.current_term -= 1; self._save(); self.current_term += 1\n"


@pytest.mark.nightly
@pytest.mark.parametrize(("options", "code"), [((), 0), (("--fail-on-warnings",), 1)])
def test_a_step_that_only_the_fields_show_fails_only_on_request(tmp_path, options, code):
    (tmp_path / "raft.py").write_text(SOUND.replace(CUTS, LOWERS_TERM + CUTS))
    done, report = run(tmp_path, "test", TEST, "--seed", "1", "--oracles", "all", *options)
    assert (done.returncode, [each["confirmed"] for each in report["findings"]]) == (code, [False])


@pytest.mark.nightly
def test_two_mistakes_in_one_run_are_two_findings(tmp_path):
    (tmp_path / "raft.py").write_text(WRONG.replace(CUTS, LOWERS_TERM + CUTS))
    _, report = run(tmp_path, "test", TEST, "--seed", "1", "--oracles", "all")
    assert sorted(lines_of(report)) == [LINE, WRONG[: WRONG.index(CUTS)].count("\n") + 1]


def test_a_resumed_batch_still_fails(lab, stress):
    done, report = run(lab, "stress", "--resume", "batch")
    assert (done.returncode, [each["confirmed"] for each in report["findings"]]) == (1, [True])


@pytest.mark.nightly
def test_the_courses_checks_alone_pass_it(lab):
    done, report = run(lab, "stress", TEST, "-n", "10", "--seed", "1", "--oracles", "lab")
    assert (done.returncode, report["findings"]) == (0, [])


@pytest.mark.nightly
def test_an_endless_batch_stops_at_it(lab):
    done, report = run(lab, "stress", TEST, "--seed", "1", "--until-fail")
    assert (done.returncode, report["counts"]["failed"], lines_of(report)) == (1, 0, [LINE])


def test_a_named_test_is_not_checked(lab):
    done, report = run(lab, "test", TEST, "--seed", "1", "--fail-on-warnings")
    assert (done.returncode, "checked" in report) == (0, False)


def test_a_sound_raft_has_no_finding(tmp_path):
    done, report = run(tmp_path, "test", TEST, "--seed", "1", "--oracles", "all", "--fail-on-warnings")
    assert (done.returncode, report["checked"]["runs"], report["findings"]) == (0, 1, [])


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("source", "verdict"),
    [
        pytest.param(WRONG, "REPEATED", id="same"),
        pytest.param(WRONG.replace("None  # too early", "self.voted_for"), "PASSES NOW", id="mended"),
        pytest.param(WRONG.replace("(0.5, 0.8)", "(0.5, 0.81)"), "NOT REPEATED", id="only-another-timeout"),
        pytest.param(
            SOUND.replace("(0.5, 0.8)", "(0.5, 0.81)"), "DIFFERENT RUN", id="differs-before-the-step"
        ),
    ],
)
def test_replay_suggests_a_fix_only_if_the_run_came_to_the_step(lab, stress, tmp_path, source, verdict):
    (tmp_path / "raft.py").write_text(source)
    said = run_raftkit("replay", "batch", "--impl", str(tmp_path / "raft.py"), cwd=lab).stdout
    words = (line.partition("  ")[0] for line in said.splitlines())
    assert [word for word in words if word.isupper()] == [verdict]


def test_the_manual_quotes_this_finding(stress):
    page = (impls_dir().parent / "docs/reference/findings.md").read_text("utf-8")
    for part in page.split("```")[1].removeprefix("text").split("..."):
        assert " ".join(part.split()) in " ".join(stress[0].stdout.split())


def test_its_page_does_not_say_that_the_test_has_failed(lab, stress):
    (folder,) = (lab / "batch").glob("*+checked*")
    assert run_raftkit("timeline", str(folder), cwd=lab).returncode == 0
    assert f"<title>{TEST} finding" in (folder / "report.html").read_text("utf-8")
