"""A property test over generated one-line bugs, in the finished Python skeleton and in our Go lab.

1. The line of an exception or a panic is in the excerpt on the last screen, unless a proved cause is shown instead.
2. Each write that a report names is in the recording, at the marked line. ``named_writes.py`` checks that.
3. If that write is in a small helper, the last screen has both the write and its call.
"""

import re
import shutil
import subprocess
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from importlib import import_module
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple

import pytest
from named_writes import Claim, check_report, find_write_in_helper
from watching import WatchedRun, finished_skeleton, go_lab, last_screen, watch

from raftkit.model import CodeBasis, Failure
from raftkit.model.failure_kinds import is_crash
from raftkit.report.failure.rows import own_frames
from raftkit.support.paths import impls_dir

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("short_busy_limit")]

TESTS = ("TestSnapshot", "TestOldLeader", "TestShortStorm")
MOST_EVENTS = 12_000
"""Enough for these tests. Some bugs send RPCs without end, and would take minutes."""
GO_FILES = [
    f"src/raft/{name}.go" for name in ("election", "log", "persistence", "raft", "replication", "snapshot")
]


class Sample(NamedTuple):
    """Which bugs to try, and how often each property must have been checked by then.

    Few bugs lead to a cause that names a write. The seeds of the small samples were chosen to have some of those.
    """

    seed: int
    bugs: int
    crashes: int
    sentences: int
    helpers: int


@pytest.fixture
def bench(monkeypatch: pytest.MonkeyPatch) -> ModuleType:
    monkeypatch.syspath_prepend(impls_dir().parent / "bench")
    return import_module("mutations")


def check_run(run: WatchedRun, failure: Failure) -> Iterator[Claim]:
    """Yield all that was checked in the report of a failed run."""
    yield from check_report(failure, run.recording)
    screen = last_screen(run.result, failure)
    visible = [*import_module("planted_reports").lines_on_screen(screen)]

    shows_violation = failure.explanation.is_proved and failure.code and failure.code.basis is CodeBasis.RULE
    if is_crash(failure.kind) and not shows_violation:
        # The traceback comes from the run itself, and not from the explainer.
        frame = own_frames(run.result.failure)[0]
        is_shown = (Path(frame.file).name, int(frame.line), "!") in visible
        yield Claim("crash", f"line {frame.line}", "" if is_shown else "the excerpt does not mark that line")

    if failure.code and (write := find_write_in_helper(failure.code, run.recording)):
        rows = {int(number) for number in re.findall(r"(?m)^ {4,}(?:\S +)?(\d+)  ", screen)}
        places = {
            (line.file, line.line) for line in visible if line.line in rows
        }  # not those that are only named
        has_write, *has_calls = ((Path(site.file).name, site.line) in places for site in write.stack)
        is_shown = has_write and any(has_calls)
        yield Claim("helper", write.path, "" if is_shown else "the screen lacks the write or its call")


def compiles(file: Path) -> bool:
    """Go refuses some bugs, such as one that leaves a variable unused."""
    if file.suffix != ".go":
        return True
    command = [import_module("line_mutations").GO, "build", "."]
    return subprocess.run(command, cwd=file.parent, capture_output=True, check=False).returncode == 0


def find_failed_run(implementation: Path, folder: Path) -> WatchedRun | None:
    for test in TESTS:
        run = watch(implementation, test, folder, most_events=MOST_EVENTS)
        if run.result.failure:
            return run if run.result.failure.explanation else None
    return None


def check_sample(sample: Sample, bugs: list[Any], sound: Path, copy: Path, implementation: Path) -> None:
    """Plant one bug after the other in a copy of a project, and check the report on each that fails a test."""
    wanted = Counter(crash=sample.crashes, sentence=sample.sentences, helper=sample.helpers)
    wanted.update(values=sample.bugs // 4, fields=sample.bugs // 4)
    checked, faults = Counter[str](), []
    # A change to a lab changes its bugs. Then a few more may be needed until each property has been checked.
    for number, bug in enumerate(bugs[: 4 * sample.bugs]):
        if number >= sample.bugs and checked >= wanted:
            break
        (copy / bug.file).write_bytes(bug.apply((sound / bug.file).read_bytes()))
        if compiles(copy / bug.file) and (run := find_failed_run(implementation, copy)):
            failure = run.blamed()
            claims = [*check_run(run, failure)]
            checked.update(claim.source for claim in claims)
            faults += [
                f"{bug}\n{claim}\n{last_screen(run.result, failure)}" for claim in claims if claim.fault
            ]
        shutil.copyfile(sound / bug.file, copy / bug.file)
    print(f"checked: {dict(checked)}")
    assert not faults, "\n\n".join(faults)
    assert checked >= wanted


@pytest.mark.parametrize(
    "sample",
    [
        pytest.param(Sample(seed=2087, bugs=14, crashes=4, sentences=3, helpers=1), id="few"),
        pytest.param(
            Sample(seed=2, bugs=60, crashes=8, sentences=4, helpers=1), id="many", marks=pytest.mark.nightly
        ),
    ],
)
def test_python(sample: Sample, bench: ModuleType, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    sound = finished_skeleton(tmp_path).parent
    copy = tmp_path / "lab"
    copy.mkdir()
    monkeypatch.chdir(copy)  # absolute paths would take rows of the screen
    check_sample(sample, bench.draw(sound, ["raft.py"], sample.seed), sound, copy, copy / "raft.py")


def may_spin(bug: Any, source: str) -> bool:
    """Whether a bug in Go may make a loop endless. Nothing would stop that without raftkit's watchdog."""
    for loop in re.finditer(r"(?m)^(\t+)for (?!.*\brange\b).*\n(?:\1\t.*\n|\n)*", source):
        first, last = (source.count("\n", 0, at) + 1 for at in loop.span())
        if bug.line == first or (bug.kind == "statement" and first < bug.line < last):
            return True
    return False


@pytest.mark.parametrize(
    "sample",
    [
        pytest.param(Sample(seed=2029248, bugs=5, crashes=2, sentences=2, helpers=1), id="few"),
        pytest.param(
            Sample(seed=2, bugs=30, crashes=2, sentences=2, helpers=1), id="many", marks=pytest.mark.nightly
        ),
    ],
)
def test_go(sample: Sample, bench: ModuleType, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    sound, copy = impls_dir() / "go" / "2022", go_lab(tmp_path)
    monkeypatch.chdir(copy)
    bugs = bench.draw(sound, GO_FILES, sample.seed)
    bugs = [bug for bug in bugs if not may_spin(bug, (sound / bug.file).read_text())]
    check_sample(sample, bugs, sound, copy, copy)


# -- the checks can fail

CUTS_ALWAYS = (" and self._log.term_at(index) != entry.term:", ":")
IGNORES_LOST_REPLY = ("return  # the message or its reply was lost", "pass  #")


def faulty_sources(run: WatchedRun, failure: Failure) -> set[str]:
    return {claim.source for claim in check_run(run, failure) if claim.fault}


@pytest.mark.usefixtures("bench")
def test_a_wrong_line_or_value_is_noticed(tmp_path: Path) -> None:
    run = watch(finished_skeleton(tmp_path, CUTS_ALWAYS), "TestShortStorm", tmp_path)
    failure = run.blamed()
    code, fact = failure.code, next(fact for fact in failure.fields if " → " in fact.text)
    assert not faulty_sources(run, failure)

    assert "sentence" in faulty_sources(run, replace(failure, code=replace(code, line=code.line + 1)))
    at_other_time = failure.explanation.broken_by.replace("at t=", "at t=1")
    explanation = replace(failure.explanation, broken_by=at_other_time)
    assert faulty_sources(run, replace(failure, explanation=explanation)) == {"sentence"}

    other_values = tuple(replace(line, values=line.values.replace(" → ", " → 1")) for line in code.excerpt)
    assert faulty_sources(run, replace(failure, code=replace(code, excerpt=other_values))) == {"values"}
    helper = tuple(line for line in code.excerpt if line.function != code.function)
    assert faulty_sources(run, replace(failure, code=replace(code, excerpt=helper))) == {"helper"}
    caller = tuple(line for line in code.excerpt if line.function == code.function)
    assert faulty_sources(run, replace(failure, code=replace(code, excerpt=caller))) == {"sentence"}

    for wrong_fact in (replace(fact, line=1), replace(fact, text=fact.text.replace(" → ", " → 1"))):
        assert faulty_sources(run, replace(failure, fields=(wrong_fact,))) == {"fields"}


@pytest.mark.usefixtures("bench")
def test_a_hidden_crash_is_noticed(tmp_path: Path) -> None:
    run = watch(finished_skeleton(tmp_path, IGNORES_LOST_REPLY), "TestSnapshot", tmp_path)
    failure = run.blamed()
    assert not faulty_sources(run, failure)

    others = tuple(line for line in failure.code.excerpt if line.line != failure.code.line)
    assert faulty_sources(run, replace(failure, code=replace(failure.code, excerpt=others))) == {"crash"}
