"""Tally, progress, rows and texts: counts, groups, what is kept, what is said."""

import io
import json
from contextlib import closing
from dataclasses import replace

import pytest
from msgspec import structs
from stress_fakes import asked, entry

from raftkit.commands.gotest.report import OneSeedView
from raftkit.commands.stress.command import stress_report
from raftkit.model import Code, Failure, NotJudged, Result, Verdict
from raftkit.report.ending import RunVerdict
from raftkit.report.screen.console import ProgressLine
from raftkit.report.screen.folding import fit
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.sessions.batch.plan.batch_tests import name_tests
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.record.journal import JOURNAL_FILE, Entry, Journal, read_journal
from raftkit.sessions.batch.record.result_writer import repeat_test
from raftkit.sessions.batch.tally.failure_groups import Tally
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.live_view import LiveView, PlainView, rows
from raftkit.sessions.batch.views.summary import summary_lines
from raftkit.sessions.saved.history import SavedRun
from raftkit.suite import find_tests, suites_dir
from raftkit.support.slow_work import EXPLAINING, slow_work
from raftkit.support.text import format_duration


@pytest.fixture
def progress(tmp_path):
    return RunProgress(tmp_path, asked(tests=4), jobs=1)


def put(progress, *entries):
    journal = Journal(progress.folder / JOURNAL_FILE)
    for one in entries:
        journal.append(one)
    journal.close()
    return sum(map(progress.add, read_journal(progress.folder / JOURNAL_FILE, Entry)))


def test_vacuous_runs_and_errors_are_no_failures_and_no_passes():
    tally = Tally(["Test0"])
    for verdict in (Verdict.PASSED, Verdict.FAILED, Verdict.CRASHED, Verdict.VACUOUS, Verdict.ERROR):
        tally.add(entry(1, verdict), 0.0)
    count = tally.tests["Test0"]
    assert (count.passed, count.failed, count.vacuous, count.errors, count.done) == (1, 2, 1, 1, 5)
    assert (count.rate.failed, count.rate.of) == (2, 3)


def test_what_oracles_could_not_see_is_told_at_the_end(progress):
    """Passes of an implementation that speaks in words of its own."""
    blind = (NotJudged(what="an AppendEntries", instead="methods called tell", oracles=("log_matching",)),)
    put(progress, entry(100), entry(101, not_judged=blind), entry(102, not_judged=blind))
    told = [text for text, _ in summary_lines(progress)]
    assert "1 check skipped data that raftkit cannot interpret, in 2 of 3 runs" in told
    [known] = stress_report(progress)["not_judged"]
    assert known == {
        "seen": "methods called tell",
        "wanted": ["an AppendEntries"],
        "oracles": ["log_matching"],
        "runs": 2,
    }
    assert "  seen    methods called tell" in told


@pytest.mark.parametrize(
    ("of_each_run", "shown"), [(1.0, "5 s"), (4.0, "8 s")], ids=["runs on this machine", "runs on Dask"]
)
def test_the_last_line_has_the_processor_time_of_the_whole_command(progress, monkeypatch, of_each_run, shown):
    """Like the real time beside it, it leaves out the sessions before a resume."""
    monkeypatch.setattr("raftkit.sessions.batch.tally.progress.command_cpu_seconds", lambda: 5.0)
    with closing(Journal(progress.folder / JOURNAL_FILE)) as journal:
        journal.append(structs.replace(entry(100), cpu_seconds=60.0))
    progress.resume()
    put(progress, *(structs.replace(entry(seed), cpu_seconds=of_each_run) for seed in (101, 102)))
    *_, (last, _) = summary_lines(progress)
    assert last.endswith(f" real, {shown} CPU")


def test_one_seed_of_gotest_shows_the_processor_time_of_the_whole_command(progress, monkeypatch, capsys):
    monkeypatch.setattr("raftkit.sessions.batch.tally.progress.command_cpu_seconds", lambda: 5.0)
    OneSeedView(progress, ProgressLine(4)).summary(progress, "")
    assert capsys.readouterr().out.endswith(" real, 5.0 s CPU\n")


def test_one_seed_of_gotest_prints_no_report_for_a_failure_that_repeats_another(tmp_path, capsys):
    progress = RunProgress(tmp_path, asked(seeds=Seeds(first=1, count=1), is_gotest=True), jobs=1)
    view = OneSeedView(progress, ProgressLine(2))
    for test in ("Test0", "Test1"):
        (tmp_path / f"{test}-1").mkdir()
        failure = Failure(kind="Broken", summary="it broke", is_watch_deferred=True)
        result = Result(id=test, part="2A", title=test, verdict=Verdict.FAILED, seed=1, failure=failure)
        failed = entry(1, Verdict.FAILED, test, folder=f"{test}-1", result=result)
        progress.add(failed)
        view.add(failed)
    (tmp_path / "Test0-1/trace.jsonl").touch()
    first = progress.single_runs["Test0"]
    instrumented = Failure(kind="Broken", summary="it broke", code=Code(file="raft.go", line=7, function="f"))
    progress.update(structs.replace(first, result=replace(first.result, failure=instrumented)))
    view.summary(progress, "")
    screen = capsys.readouterr().out
    assert (screen.count("Broken: it broke"), screen.count("FAILED --")) == (1, 2)


def test_a_run_that_is_in_the_journal_twice_counts_once(progress):
    assert put(progress, entry(100), entry(100), entry(101), entry(5)) == 2
    assert progress.done == 2


@pytest.mark.parametrize("order", [range(100, 106), range(105, 99, -1), (104, 100, 103, 105, 102, 101)])
def test_few_traces_are_kept_of_each_kind(progress, order, monkeypatch):
    """Those with the lowest seeds, in whichever order runs end; the others are repeated by their seed."""
    monkeypatch.chdir(progress.folder.parent)  # a long path would leave no room for the row `look`
    for seed in order:
        (progress.folder / f"Test0-{seed}").mkdir()
        (progress.folder / f"Test0-{seed}/trace.jsonl").touch()
    put(progress, *(entry(seed, Verdict.FAILED, folder=f"Test0-{seed}") for seed in order))
    assert sorted(path.name for path in progress.folder.glob("Test0-*")) == [
        "Test0-100",
        "Test0-101",
        "Test0-102",
    ]
    (group,) = progress.tally.groups
    assert (group.count, group.first[0].test, group.first[0].seed) == (6, "Test0", 100)
    assert group.broke.summary == "it broke at 100"
    text = "\n".join(line for line, _ in summary_lines(progress))
    assert f"`raftkit timeline {progress.folder.name}/Test0-100`" in text


@pytest.mark.parametrize(
    ("verdicts", "expected"),
    [
        ([], RunVerdict.INCONCLUSIVE),
        ([Verdict.PASSED], RunVerdict.PASSED),
        ([Verdict.PASSED, Verdict.VACUOUS], RunVerdict.INCONCLUSIVE),
        ([Verdict.ERROR, Verdict.FAILED], RunVerdict.FAILED),
    ],
)
def test_the_verdict(tmp_path, verdicts, expected):
    progress = RunProgress(tmp_path, asked(tests=1), jobs=1)
    put(progress, *(entry(100 + n, verdict) for n, verdict in enumerate(verdicts)))
    assert progress.ending.verdict is expected


def test_the_table_takes_the_room_that_there_is(progress):
    """Tests that never failed share a row; those that did are told apart as long as that goes."""
    put(
        progress,
        entry(100, Verdict.FAILED, "Test1"),
        entry(100),
        entry(100, test="Test2"),
        entry(100, test="Test3"),
    )
    names = {room: [row.name for row in rows(progress, room)] for room in (4, 3, 2, 1)}
    assert names[4] == ["Test0", "Test1", "Test2", "Test3"]
    assert names[3] == ["Test1", "2A, others", "2B (2 tests)"]
    assert names[2] == ["Test1", "all others (3 tests)"]
    assert names[1] == ["all (4 tests)"]
    for room in names:
        assert sum(count.done for row in rows(progress, room) for count in row.counts) == 4


def test_the_ending_has_the_rate_the_groups_and_a_seed_of_each(progress):
    put(
        progress,
        *(entry(seed, Verdict.FAILED if seed == 103 else Verdict.PASSED) for seed in range(100, 110)),
    )
    text = "\n".join(line for line, _ in summary_lines(progress))
    assert "\n1 defect\nBroken: it broke at 103\n" in text
    assert "repeat   raftkit test Test0 --impl v0.py --seed 103" in text
    assert "the failure rate is 10% (95% confidence interval: 0.25% to 45%)" in text
    assert (text.count("1 failed"), text.count("10%"), text.count("45%")) == (1, 1, 1)
    assert "30 runs left; to continue: raftkit stress --resume" in text


def test_groups_with_one_line_are_one_defect_and_why_begins_with_it(progress):
    """The group without a cause is the largest."""
    code = {"file": "raft.py", "line": 7, "function": "f"}
    put(progress, *(entry(seed, Verdict.FAILED, folder=f"Test0-{seed}") for seed in (100, 101, 102)))
    for seed, kind in ((103, "One"), (104, "Other")):
        (folder := progress.folder / f"Test1-{seed}").mkdir()
        (folder / "result.json").write_text(
            json.dumps({"failure": {"kind": kind, "summary": "x", "code": code}})
        )
        failed = entry(seed, Verdict.FAILED, "Test1", folder=folder.name)
        put(progress, structs.replace(failed, broke=FailureSignature(kind=kind, summary="x")))
    progress.write_run()
    lines = [line for line, _ in summary_lines(progress)]
    assert lines[lines.index("2 defects; fix this first") + 1] == "1 ×  One: x"
    assert ["also", "1", "×", "Other:", "x"] in map(str.split, lines)
    assert SavedRun(progress.folder).selected_test == "Test1-103"
    assert [[run.seed for run in defect.tests] for defect in SavedRun(progress.folder).report.defects] == [
        [103, 104],
        [100, 101, 102],
    ]


def test_a_narrow_screen_gets_no_broken_rows(progress):
    """The table gives up its times, and sentences are folded; only commands stay whole."""
    put(
        progress,
        *(entry(seed, Verdict.FAILED if seed == 103 else Verdict.PASSED) for seed in range(100, 110)),
    )
    put(progress, entry(100, test="Test1"))
    wide, narrow = (
        "\n".join(fit(line, width) for line, _ in summary_lines(progress, width)) for width in (100, 60)
    )
    assert "mean virtual s" in wide
    assert "mean virtual s" not in narrow
    assert "10%  (0.25% to 45%)" in narrow
    before_the_end = narrow.partition("29 runs left")[0].split("\n")
    assert [line for line in before_the_end if len(line) > 60 and "raftkit " not in line] == []


@pytest.mark.slow
def test_a_scenario_of_raftkit_is_repeated_by_its_short_name(progress):
    """The path of an installed suite is long, and wrong on another machine."""
    [scenario] = name_tests(find_tests(["TestBurstChaos"], suites_dir=suites_dir()))
    command = repeat_test(scenario, progress.spec.versions[0], 3, progress.spec.limits, progress.spec.mode)
    assert command == "raftkit test chaos/quiet::TestBurstChaos --impl v0.py --seed 3"


def test_plain_output_tells_what_is_new_at_once_and_progress_now_and_then(progress):
    stream = io.StringIO()
    view = PlainView(stream)
    put(progress, entry(100, Verdict.FAILED), entry(101, Verdict.FAILED))
    view.show(progress)
    assert stream.getvalue() == "Broken: it broke at 100\n    raftkit test Test0 --impl v0.py --seed 100\n"
    progress.began -= 61
    view.show(progress)
    view.show(progress)
    assert stream.getvalue().count("2 of 40 runs, 2 failed") == 1


def test_spans_of_time():
    assert [format_duration(seconds) for seconds in (0, 48, 100, 720, 6000, 11_100)] == [
        "0 s", "48 s", "2 min", "12 min", "1 h 40 min", "3 h 05 min",
    ]  # fmt: skip


def test_each_test_has_its_own_rate(progress):
    put(progress, *(entry(seed, test="Test0") for seed in range(100, 108)))
    put(progress, *(entry(seed, Verdict.FAILED, "Test1") for seed in range(100, 108)))
    rates = [line.split() for line, _ in summary_lines(progress) if "%" in line]
    assert [" ".join([*row[:3], *row[-2:]]) for row in rates] == [
        "Test0 8 0 below 31%",
        "Test1 8 8 above 69%",
    ]


@pytest.mark.parametrize(
    ("kinds", "lacks_causes", "head"),
    [("AB", True, "2 symptoms"), ("AB", False, "2 defects"), ("AA", True, "1 defect")],
)
def test_failures_whose_lines_were_not_looked_for_are_not_called_several_defects(
    progress, kinds, lacks_causes, head
):
    for seed, kind in enumerate(kinds, 100):
        (progress.folder / f"Test0-{seed}").mkdir()
        broke = FailureSignature(kind=kind, summary="it broke")
        put(progress, entry(seed, Verdict.FAILED, folder=f"Test0-{seed}", broke=broke))
    progress.lacks_causes = lacks_causes
    lines = [line for line, _ in summary_lines(progress)]
    assert head in [line.partition(";")[0] for line in lines]
    assert any(line.startswith("to find the faulty line: raftkit why ") for line in lines) == (
        "symptom" in head
    )


@pytest.mark.parametrize("width", [60, 80, 160])
def test_the_live_line_keeps_the_counts_and_the_time_left(tmp_path, monkeypatch, width):
    monkeypatch.setenv("COLUMNS", str(width))
    progress = RunProgress(tmp_path, asked(tests=4, seeds=Seeds(first=100, count=7_000)), jobs=1)
    progress.began -= 100
    put(progress, *(entry(seed, Verdict.FAILED) for seed in range(100, 200)))
    line = LiveView(io.StringIO())._foot(progress).plain
    assert len(line) <= width
    assert "100 of 28,000 runs, 100 failed" in line
    assert line.endswith(" left")
    assert ("failures a minute" in line) == (width == 160)


def test_a_count_that_stands_still_says_that_a_failure_is_explained(progress, monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")

    def views_say_so():
        pipe = io.StringIO()
        PlainView(pipe).show(progress)
        lines = pipe.getvalue(), LiveView(io.StringIO())._foot(progress).plain
        return ["explaining a failure" in line for line in lines]

    progress.began -= 38
    assert views_say_so() == [False, False]
    with slow_work(EXPLAINING):
        assert views_say_so() == [True, True]
        put(progress, entry(100))
        monkeypatch.setattr("raftkit.sessions.batch.views.live_view.STANDSTILL_SECONDS", 30)
        assert views_say_so() == [False, False]


def test_a_defect_is_shown_with_what_its_seed_has_drawn(progress):
    put(progress, entry(100, Verdict.FAILED, folder="Test0-100"))
    (progress.folder / "Test0-100").mkdir()
    result = {"id": "Test0", "verdict": "failed", "seed": 100, "drawn": "servers: 4, links: halves"}
    (progress.folder / "Test0-100/result.json").write_text(json.dumps(result))
    assert "  setup    servers: 4, links: halves" in [line for line, _ in summary_lines(progress)]


@pytest.mark.parametrize(
    ("other", "word"), [(None, "INCONCLUSIVE"), (Verdict.PASSED, "PASS"), (Verdict.FAILED, "FAIL")]
)
def test_an_excused_run_leaves_the_verdict_to_the_other_seeds(tmp_path, other, word):
    progress = RunProgress(tmp_path, asked(tests=1), jobs=1)
    progress.add(entry(100, Verdict.NOT_APPLICABLE, is_excused=True, broke=None))
    if other:
        progress.add(entry(101, other))
    assert progress.ending.word == word
