"""One report for each defect, the most basic last on the screen, within 80 × 24."""

from dataclasses import replace
from random import Random
from typing import Any

import pytest

from raftkit.model import (
    BugPattern,
    Code,
    CodeBasis,
    Explanation,
    Failure,
    FailureLocation,
    FieldFact,
    NotJudged,
    Result,
    SourceLine,
    UnrelatedStep,
    Verdict,
)
from raftkit.report.checks.check_summary import CheckSummary, ReportedFinding
from raftkit.report.checks.finding_text import beside_defects, closing_findings
from raftkit.report.defects import find_defects, findings_in
from raftkit.report.ending import CommandEnding
from raftkit.report.failure.failure_layout import failure_text
from raftkit.report.failure.short_failure import Detail, cause_and_code, short_report
from raftkit.report.log_view import cells
from raftkit.report.reported_result import ReportedResult
from raftkit.report.screen.console import Console
from raftkit.report.screen.folding import fit
from raftkit.report.screen.last_screen import shrunk
from raftkit.sessions.saved.history import DefectReport
from raftkit.sessions.saved.text import session_defects

UNKNOWN = Explanation(source="", rule="")


def code(line: int, basis: CodeBasis = CodeBasis.RULE, headline: str = "", text: str = "x = 1") -> Code:
    lines = tuple(
        SourceLine(file="raft.go", line=at, function="f", text=text, values=text)
        for at in range(line - 5, line + 2)
    )
    return Code(file="raft.go", line=line, function="f", lines=lines, basis=basis, headline=headline)


def failed(
    test: str, kind: str = "Wrong", verdict: Verdict = Verdict.FAILED, **fields: Any
) -> ReportedResult:
    """A failure of a test whose name ends in its part. One with a line has a cause."""
    explanation = replace(UNKNOWN, broken_by="S0 did it") if fields.get("code") else UNKNOWN
    failure = Failure(**{"kind": kind, "summary": f"{kind} was seen", "explanation": explanation, **fields})
    result = Result(id=test, part=test[-2:], title=test, verdict=verdict, seed=1, failure=failure)
    return ReportedResult(
        result=result,
        repeat=f"raftkit test {test} --seed 1",
        trace="trace.jsonl",
        folder=test,
        argument=test[:5].lower(),
    )


class Terminal:
    """A screen that remembers its rows."""

    is_broken = False

    def __init__(self, width: int | None) -> None:
        self.width = width
        self.rows: list[str] = []

    def line(self, text: str, style: str = "") -> None:
        self.rows += fit(text, self.width).split("\n")

    def live(self, text: object) -> None:
        pass

    def close(self) -> None:
        pass


def printed(
    records: list[ReportedResult], width: int | None = 80, height: int | None = None, *, in_full: bool = False
) -> list[str]:
    screen = Terminal(width)
    console = Console(
        screen, implementation="src/raft1", seeds=[1], quiet=False, height=height, in_full=in_full
    )
    for record in records:
        console.result(record)
    results = [record.result for record in records]
    console.summary(CommandEnding.of(results), results, "seed 1", 1.0)
    return screen.rows


def grouped(*records: ReportedResult) -> list[list[str]]:
    return [defect.tests for defect in find_defects(records)]


def test_a_run_ends_with_the_defects_the_report_to_start_with_and_the_verdict() -> None:
    persist = replace(code(131, CodeBasis.UNWRITTEN, "persist persists nothing yet"), lines=())
    rows = printed([
        failed("A2C", "NoLeader"),
        failed("B2C", "VotedTwice", code=code(212)),
        failed("C2C", "TermNotSaved", code=persist),
        failed("D2C", "VoteNotSaved", code=persist),
    ])  # fmt: skip
    assert rows[-11:] == [
        "other defects:",
        "  VotedTwice was seen (raft.go:212)  B2C  raftkit why b2c",
        "  NoLeader was seen                  A2C  raftkit why a2c",
        "3 defects, 4 failed tests; fix this first: persist persists nothing yet",
        "TermNotSaved: TermNotSaved was seen",
        "  cause   S0 did it",
        "  code    raft.go:131 in f (not fully implemented yet)",
        "  repeat  raftkit test C2C --seed 1",
        "  tests   seen in 2 tests: C2C, D2C",
        "  more    `raftkit why c2c`, `raftkit timeline c2c`, `raftkit debug c2c`",
        "FAIL  0 passed, 4 failed  src/raft1  seed 1",
    ]
    assert sum(row.startswith("  repeat") for row in rows) == 1


def test_another_defect_has_its_report_only_with_v_or_if_no_command_can_open_it() -> None:
    first, second = failed("A2B", code=code(7)), failed("B2B", code=code(8))
    assert "defect 2" not in printed([first, second])
    assert "defect 2" in printed([first, second], in_full=True)
    assert "defect 2" in printed([first, replace(second, argument=None)])


@pytest.mark.parametrize("count", [2, 5, 40])
def test_each_other_defect_has_one_row_with_its_tests_and_its_command(count: int) -> None:
    records = []
    for number in range(count):
        place = code(number + 10, headline="S0 took a step that takes many words to describe")
        for test in ("TestSnapshotInstallUnreliable2D", f"Test{number}2D"):
            record = failed(test, "AcknowledgedEntryLost", code=place)
            records.append(replace(record, argument=f"k{number:04}"))
    rows = printed(records)
    listed = rows[rows.index("other defects:") + 1 :][: count - 1]
    assert [row.split() for row in listed] == [
        ["AcknowledgedEntryLost", "TestSnapshotInstallUnreliable2D", "+1", "raftkit", "why", f"k{number:04}"]
        for number in range(1, count)
    ]
    assert {*listed[-4:], "  cause   S0 did it"} <= {*rows[-22:]}


COUNT = failed("Count2B", "TooManyRPCs", code=code(7))
GO_COUNT = failed("Count2B", "TestFailed", summary="too many RPCs (90) for 1 second of idleness")
SLOW = failed("Slow2B", "TestLimitExceeded", Verdict.TIMED_OUT)


@pytest.mark.parametrize(
    ("limit", "later", "is_limit_first"),
    [
        (COUNT, failed("Lost2B", "CommittedEntryLost"), False),
        (COUNT, failed("Lost2D", "CommittedEntryLost"), False),
        (COUNT, failed("Stuck2C", "AgreementFailed"), False),
        (COUNT, failed("Unwritten2C", "TermNotSaved", code=code(9, CodeBasis.UNWRITTEN)), True),
        (COUNT, failed("Size2D", "SavedStateTooLarge"), True),
        (COUNT, failed("Error2C", "HarnessFault", Verdict.ERROR), True),
        (GO_COUNT, failed("Lost2C", "TestFailed", summary="apply error: commit index=3"), False),
        (SLOW, failed("Lost2C", "CommandLost"), False),
        (SLOW, failed("Stuck2C", "AgreementFailed"), True),
        (failed("Leader2A", "NoLeader"), failed("Lost2C", "CommittedEntryLost"), True),
    ],
)
def test_lost_data_goes_before_a_limit_of_an_earlier_part(
    limit: ReportedResult, later: ReportedResult, is_limit_first: bool
) -> None:
    assert (grouped(limit, later)[0] == [limit.result.id]) is is_limit_first


def test_within_a_part_lost_data_goes_before_a_defect_that_fails_more_tests() -> None:
    stuck = [failed(test, "AgreementFailed", code=code(7)) for test in ("A2B", "B2B")]
    assert grouped(*stuck, failed("C2B", "CommittedEntryLost", code=code(8)))[0] == ["C2B"]


def test_only_the_first_finding_of_a_pass_has_its_report() -> None:
    records = [failed(test, code=code(7, headline=f"a mistake in {test}")) for test in ("A2B", "B2B")]
    findings = [ReportedFinding(record, record.folder, None, count=1, among=1) for record in records]
    lines = closing_findings(findings, 1, [], 80)
    assert lines[:2] == ["other findings:", "  unconfirmed: a mistake in B2B (raft.go:7)  raftkit why b2b"]
    for is_verbose, reports in ((False, 1), (True, 2)):
        assert (
            closing_findings(findings, 1, [], 80, is_verbose=is_verbose).count("  cause   S0 did it")
            == reports
        )


def test_one_line_is_one_defect_whichever_check_has_noticed_it() -> None:
    assert grouped(failed("A2B", "X", code=code(7)), failed("B2B", "Y", code=code(7))) == [["A2B", "B2B"]]
    assert grouped(failed("A2B", "X", code=code(7)), failed("B2B", "X", code=code(8))) == [["A2B"], ["B2B"]]


def caused(test: str, cause: str, place: Code, advice: str = "", **told: Any) -> ReportedResult:
    explanation = replace(UNKNOWN, broken_by="S0 did it", cause=cause, **told)
    return failed(test, code=place, advice=advice, explanation=explanation)


@pytest.mark.parametrize(("basis", "defects"), [(CodeBasis.PATH, 1), (CodeBasis.RULE, 2)])
def test_a_write_and_its_late_save_are_one_defect_unless_their_lines_are_proved(
    basis: CodeBasis, defects: int
) -> None:
    write = code(20, basis)
    save = replace(code(90, basis), function="persist", excerpt=write.lines)
    assert len(grouped(caused("A2C", "not_saved", write), caused("B2C", "not_saved", save))) == defects


HALF = BugPattern.HALF_AS_MAJORITY


@pytest.mark.parametrize(
    ("cause", "place", "advice", "is_one"),
    [
        pytest.param("not_saved", code(50), "save", True, id="same step and advice in one function"),
        pytest.param("not_saved", code(50), "restore", False, id="other advice"),
        pytest.param("not_saved", replace(code(50), function="g"), "save", False, id="other function"),
        pytest.param(
            "not_saved", replace(code(22), function="g"), "", True, id="its lines have the marked one"
        ),
        pytest.param("voted_twice", code(22), "save", False, id="other kind of step"),
    ],
)
def test_two_lines_are_one_defect_only_if_one_change_mends_both(
    cause: str, place: Code, advice: str, is_one: bool
) -> None:
    found = grouped(caused("A2C", "not_saved", code(20), "save"), caused("B2C", cause, place, advice))
    assert (len(found) == 1) == is_one


def test_a_pattern_joins_its_lines_with_all_failures_there() -> None:
    first, second = (replace(code(line), pattern=HALF) for line in (20, 50))
    records = caused("A2C", "x", code(20)), caused("B2C", "y", second), caused("C2C", "z", first)
    assert grouped(*records) == [["A2C", "B2C", "C2C"]]


def test_a_rule_that_is_broken_on_the_side_is_a_finding_unless_it_fails_a_test() -> None:
    cut = code(50, headline="S1 deleted an entry")
    step = UnrelatedStep(cause="entry_deleted", text="S1 cut its log", advice="keep it", code=cut)
    record = caused("A2D", "wrong_apply", code(20), findings=(step,), also_seen=(step.text, "S0 did it"))
    above, below = beside_defects(CheckSummary(), find_defects([record]), 80, is_verbose=True)
    assert "  mistake S1 cut its log" in above
    assert "  try     keep it" in above
    assert below == ["finding: S1 deleted an entry (raft.go:50)  raftkit why a2d"]
    assert beside_defects(CheckSummary(), find_defects([record]), 80) == ([], below)
    assert "1 defect, 1 failed test" in printed([record], height=40)
    assert "  try        keep it" in failure_text(record)
    assert findings_in(find_defects([record, caused("B2D", "entry_deleted", cut)])) == []


def test_each_finding_of_a_failed_run_has_one_line() -> None:
    steps = tuple(
        UnrelatedStep(cause=f"c{line}", text="x", advice="", code=code(line)) for line in (50, 70, 90)
    )
    defects = find_defects(caused(test, "wrong_apply", code(20), findings=steps) for test in ("A2D", "B2D"))
    above, below = beside_defects(CheckSummary(), defects, 80)
    assert (sum("raftkit why a2d" in row for row in above + below), len(below)) == (3, 2)
    in_passed_run = caused("C2D", "c70", code(70))
    assert [each.failure.code.line for each in findings_in(defects, [in_passed_run])] == [50, 90]


def test_a_long_command_does_not_cut_the_words_or_the_place_of_a_finding() -> None:
    vote = code(50, headline="S2 forgot its vote within a term")
    step = UnrelatedStep(cause="vote_forgotten", text="x", advice="", code=vote)
    record = replace(caused("A2D", "wrong_apply", code(20), findings=(step,)), argument="folder/" * 6)
    rows = printed([record])
    first = rows.index("finding: S2 forgot its vote within a term (raft.go:50)")
    assert rows[first + 1].endswith(f"raftkit why {record.argument}")


@pytest.mark.parametrize("stored", [[], [DefectReport(folder="B2C")]], ids=["killed", "1.6.0"])
def test_a_stored_run_that_was_never_examined_is_no_defect_of_its_own(stored: list[DefectReport]) -> None:
    bare = replace(UNKNOWN, cause="vote_not_kept")
    records = [
        failed("A2C", explanation=bare),
        caused("B2C", "not_saved", code(20)),
        failed("C2C", "NoLeader"),
        failed("D2C", watch_note="no statement was found"),
    ]
    defects = session_defects(stored, records)
    assert [defect.tests for defect in defects] == [["B2C", "A2C"], ["C2C"], ["D2C"]]
    assert [each.folder for each in defects[0].likely] == ["A2C"]


@pytest.mark.parametrize("cause", ["S0 did it", ""])
def test_a_suspicion_stands_only_in_the_full_report(cause: str) -> None:
    told = replace(UNKNOWN, broken_by=cause, also_seen=("S1 did that",), hints=("S1 did that",))
    record = failed("A2B", explanation=told)
    assert "S1 did that" not in printed([record], height=40)
    assert "S1 did that" in failure_text(record)


def test_an_unwritten_function_is_one_defect_at_any_of_its_lines() -> None:
    first, second = (code(line, CodeBasis.UNWRITTEN) for line in (7, 8))
    assert grouped(failed("A2C", code=first), failed("B2C", code=second)) == [["A2C", "B2C"]]


def test_earlier_parts_come_first_then_unwritten_functions_then_causes_then_the_most_tests() -> None:
    assert grouped(
        failed("Error2A", "HarnessFault", Verdict.ERROR),
        failed("InStorm", code=code(9)),
        failed("Unknown2C", "NoLeader"),
        failed("Rare2C", code=code(10)),
        failed("Often2C", code=code(11)),
        failed("Again2C", code=code(11)),
        failed("Unwritten2C", code=code(12, CodeBasis.UNWRITTEN)),
        failed("Unknown2B", "AgreementFailed"),
    ) == [
        ["Unknown2B"],
        ["Unwritten2C"],
        ["Often2C", "Again2C"],
        ["Rare2C"],
        ["Unknown2C"],
        ["InStorm"],
        ["Error2A"],
    ]


@pytest.mark.parametrize(
    ("first", "second", "parts"),
    [
        pytest.param("TestReElection3A", "TestBasicAgree3B", ("3A", "3B"), id="since 2024"),
        pytest.param("TestReElection", "TestBasicAgree", ("raft", "raft"), id="2016"),
        pytest.param("TestReElection3A", "TestBasicAgree3B", ("votes", "log"), id="a rubric's own names"),
        pytest.param("TestBasic4B", "TestSnapshotRPC4C", ("4B", "4C"), id="a service"),
    ],
)
def test_earlier_parts_come_first_in_every_edition(first: str, second: str, parts: tuple[str, str]) -> None:
    records = [failed(first), failed(second, code=code(7, CodeBasis.UNWRITTEN))]
    early, late = (
        replace(record, result=replace(record.result, part=part))
        for record, part in zip(records, parts, strict=True)
    )
    assert grouped(late, early) == [[first], [second]]


def test_every_failed_test_is_named_though_all_fail_alike() -> None:
    tests = [f"Test{number}Agree2B" for number in range(12)]
    rows = printed([failed(test, code=code(7)) for test in tests])
    assert [row.split()[-1] for row in rows if "FAILED --" in row] == tests


def test_the_warning_of_a_pass_stands_once_and_on_the_last_screen() -> None:
    passes = [
        Result(id=f"T{number}", part="2A", title="t", verdict=Verdict.PASSED, seed=1, warnings=("a gob",))
        for number in range(20)
    ]
    rows = printed([ReportedResult(result=result, repeat="") for result in passes])
    assert (rows.count("warning: a gob"), rows[-2]) == (1, "warning: a gob")


@pytest.mark.parametrize(
    ("test", "basis", "tests"),
    [
        ("A2D", CodeBasis.UNWRITTEN, [["A2D", "B2D", "C2D"]]),
        ("A2D", CodeBasis.RULE, [["A2D"], ["B2D", "C2D"]]),
        ("A2B", CodeBasis.UNWRITTEN, [["A2B"], ["B2D", "C2D"]]),
    ],
)
def test_vacuous_results_stand_under_an_unwritten_function_of_their_part(
    test: str, basis: CodeBasis, tests: list[list[str]]
) -> None:
    vacuous = [failed(name, "Vacuous", Verdict.VACUOUS) for name in ("B2D", "C2D")]
    assert grouped(*vacuous, failed(test, code=code(7, basis))) == tests


def test_a_failure_that_was_too_long_to_watch_goes_with_a_watched_one_of_its_check() -> None:
    watched, long = failed("A2C", "X", code=code(7)), failed("B2C", "X", is_watch_deferred=True)
    assert grouped(watched, long, failed("C2C", "Y", is_watch_deferred=True)) == [["A2C", "B2C"], ["C2C"]]
    assert grouped(watched, failed("B2C", "X")) == [["A2C"], ["B2C"]]
    assert "  likely  the same cause in 1 test: B2C" in printed([watched, long])


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(40))
def test_the_last_screen_always_fits(seed: int) -> None:
    rng = Random(seed)

    def words() -> str:
        return rng.choice(["word ", "w" * 30 + " ", "界"]) * rng.choice([1, 10, 300])

    records = [
        failed(
            f"Test{line}2B",
            summary=words(),
            advice=words(),
            learned=("a is b",) * rng.randrange(2),
            code=code(line, headline=words(), text=words()),
            explanation=replace(UNKNOWN, broken_by=words(), also_seen=(words(),) * 3),
        )
        for line in range(10, 10 + rng.choice([1, 2, 5, 30]))
    ]
    rows = printed(records, rng.choice([80, None]))
    screen = rows[max(at for at, row in enumerate(rows) if f" {len(records)} failed test" in row) :]
    assert sum(max(1, -(-cells.width(row) // 80)) for row in screen) <= 22
    assert any(row.lstrip().startswith("> 10") for row in screen)
    assert {"  cause ", "  repeat"} <= {row[:8] for row in screen}
    assert screen[-1].startswith("FAIL ")


SENTENCE = "S0 took a step that needs more than one row of the screen to be told in full"


def crowded(basis: CodeBasis = CodeBasis.RULE) -> ReportedResult:
    return failed(
        "A2B",
        code=code(20, basis),
        explanation=replace(UNKNOWN, broken_by=". ".join([SENTENCE] * 6)),
        advice="think " * 30,
        learned=("a is b",),
        where=FailureLocation(suite="test_test.go", line=1, test="A2B", step="cfg.one()", at_ns=0),
        fields=(FieldFact(server=0, name="term", text="1 → 2", at_ns=1),),
    )


@pytest.mark.slow
@pytest.mark.parametrize("basis", [CodeBasis.RULE, CodeBasis.STALE])
def test_the_broken_rule_stays_whole_while_the_rest_gives_way(basis: CodeBasis) -> None:
    record, lost = crowded(basis), []
    for rows in range(30, 14, -1):
        lines = shrunk(lambda detail, _: short_report(record, 80, detail), 80, rows)
        text = " ".join(" ".join(lines).split())
        assert (text.count("think"), "> 20" in text) == (30, True)
        shown = {
            "test": "cfg.one()" in text,
            "assumes": "assumes" in text,
            "fields": "1 → 2" in text,
            "source": text.count("│") == 7,
            "cause": text.count(SENTENCE) == 6,
        }
        lost += [name for name, is_shown in shown.items() if not is_shown and name not in lost]
    assert lost == ["test", "assumes", "fields", "source", "cause"]


@pytest.mark.parametrize("rows", range(2, 7))
def test_a_text_that_has_no_room_ends_with_a_whole_sentence(rows: int) -> None:
    text = " ".join(" ".join(short_report(crowded(), 80, Detail(cause=rows))).split())
    assert f"{SENTENCE} code raft.go" in text
    assert text.count(SENTENCE) == rows - 1


def test_a_long_condition_deep_in_a_function_is_whole() -> None:
    place = code(20)
    deep = replace(place.lines[5], text=" " * 32 + "if " + "rf.term > 0 && " * 13 + "isLast {")
    rows = printed([failed("A2B", code=replace(place, lines=(place.lines[4], deep)))])
    assert any("isLast" in row for row in rows)


def test_a_report_with_room_has_all_rows() -> None:
    for lines in (short_report(crowded(), 80)[1:], cause_and_code(crowded().failure, "", 2, 80)):
        labels = [line.split()[0] for line in lines if line[2] != " "]
        assert labels[:5] == ["cause", "code", "fields", "try", "test"]


def test_a_taller_terminal_gets_the_whole_excerpt() -> None:
    records = [failed("A2B", code=code(20, text="x = 1; " * 20))]
    assert not any(row.startswith("      15  ") for row in printed(records))
    assert any(row.startswith("      15  ") for row in printed(records, height=60))


@pytest.mark.parametrize(("servers", "is_told"), [((1,), True), ((1, 0), False)])
def test_a_heading_and_a_cause_with_different_servers_say_why(
    servers: tuple[int, ...], is_told: bool
) -> None:
    explanation = replace(UNKNOWN, broken_by="S1 did not save", servers=servers)
    record = failed("A2C", "AnsweredBeforeSaving", servers=(0,), explanation=explanation)
    for text in (" ".join(short_report(record, None)), failure_text(record)):
        assert ("a check failed later, on S0" in " ".join(text.split())) is is_told


@pytest.mark.parametrize("found", [None, code(7)])
def test_a_warning_is_repeated_in_a_report_without_a_cause(found: Code | None) -> None:
    record = failed("A2B", code=found)
    record = replace(record, result=replace(record.result, warnings=("a lock is held",)))
    assert ("  warning a lock is held" in printed([record])) is (found is None)
    assert "  warning    a lock is held" in failure_text(record)


@pytest.mark.parametrize("found", [None, code(7)])
def test_advice_on_blind_checks_is_left_out_if_the_cause_is_known(found: Code | None) -> None:
    blind = NotJudged(what="a vote", instead="Yes", oracles=("one_vote",), missing=("vote_granted",))
    record = failed("A2B", code=found)
    rows = printed([replace(record, result=replace(record.result, not_judged=(blind,)))])
    assert "1 check skipped data that raftkit cannot interpret" in rows
    assert ("  wanted  a vote" in rows) is (found is None)


def test_the_last_row_of_a_pass_has_its_skipped_checks() -> None:
    blind = NotJudged(what="a vote", instead="Yes", oracles=("one_vote",))
    record = failed("A2B")
    passed = replace(record.result, verdict=Verdict.PASSED, failure=None, not_judged=(blind,))
    assert (
        printed([replace(record, result=passed)])[-1] == "PASS  1 passed, 1 check skipped  src/raft1  seed 1"
    )


def test_other_violations_are_shown() -> None:
    record = failed("A2B", explanation=replace(UNKNOWN, broken_by="S0 did it", also_seen=("S1 did that",)))
    assert "  also    S1 did that" in printed([record])
    assert "  also seen  S1 did that" in failure_text(record)


@pytest.mark.parametrize(("line", "rows"), [(70, ["  stack   /lab/raft.go:77"]), (77, [])])
def test_the_line_of_a_panic_is_shown_if_another_is_marked(line: int, rows: list[str]) -> None:
    stack = "6.824/raft.(*Raft).entry(...)\n    /lab/raft.go:77\n"
    record = failed("A2B", "Panic", Verdict.CRASHED, details=stack, code=code(line, CodeBasis.CRASH))
    told = printed([record])
    assert [row for row in told if row.startswith("  stack")] == rows
    assert f"  code    raft.go:{line} in f (! marks the crash; the bug may be earlier)" in told


@pytest.mark.nightly
def test_a_line_of_a_megabyte_is_cut() -> None:
    huge = "x" * 1_000_000
    explanation = replace(UNKNOWN, broken_by=huge)
    record = failed(
        "A2B", summary=huge, observed=huge, details=huge, code=code(7, text=huge), explanation=explanation
    )
    assert len(failure_text(record)) < 10_000
    assert len("".join(printed([record], None))) < 10_000


@pytest.mark.parametrize(
    ("other", "word"), [(Verdict.NOT_APPLICABLE, "NOTHING RUN"), (Verdict.PASSED, "PASS")]
)
def test_no_line_says_pass_if_no_test_was_applicable(other: Verdict, word: str) -> None:
    results = [
        Result(id="T", part=part, title="t", verdict=verdict, seed=1)
        for part, verdict in (("2A", Verdict.NOT_APPLICABLE), ("2B", other))
    ]
    screen = Terminal(None)
    Console(screen, implementation="x", seeds=[1], quiet=False).summary(
        CommandEnding.of(results), results, "seed 1", 1.0
    )
    assert screen.rows[-1].startswith(f"{word}  ")
    assert screen.rows[-3].endswith(f"  {word}")


def test_the_top_counts_as_the_last_line_does_if_a_test_fails_with_two_seeds() -> None:
    rows = printed([failed("TestC2C", code=code(9))] * 2)
    assert any(row.startswith("1 defect, 2 failed runs") for row in rows)
    assert "2 failed" in rows[-1]


def test_the_total_limit_is_no_defect_and_comes_last() -> None:
    limit = failed("TestB2B", "TotalLimit", Verdict.TIMED_OUT, explanation=None)
    rows = printed([limit, failed("TestC2C", code=code(9))])
    assert "1 defect, 2 failed tests; total time limit reached" in rows
    assert "  TotalLimit was seen  TestB2B  raftkit why testb" in rows
    assert "no defect found; total time limit reached" in printed([limit])


@pytest.mark.parametrize(
    ("file", "shown"), [("raft_appendEntries.go", "(raft_appendEntries.go:123)"), ("x" * 40 + ".go", "(…xxx")]
)
def test_a_file_name_is_whole_or_visibly_cut(file: str, shown: str) -> None:
    rows = printed([failed("TestA2A"), failed("TestB2B", code=replace(code(123), file=file))])
    (row,) = (row for row in rows if row.endswith("raftkit why testb"))
    assert shown in row
    assert len(row) <= 80


def test_a_report_says_why_it_has_no_line() -> None:
    record = failed("A2A", watch_note="the second run was killed")
    assert "  note    the second run was killed" in printed([record])
    assert "the second run was killed" in failure_text(record)
    assert not any(row.startswith("  note") for row in printed([failed("A2A")]))


def test_the_command_for_the_courses_test_fits_the_screen_with_a_long_report() -> None:
    command = "raftkit gotest TestPersist12C --impl src/raft -n 100"
    record = replace(failed("A2C", code=code(7, text="x" * 60), advice="think " * 60), gotest=command)
    rows = printed([record])[-22:]
    assert rows[[row[:9] for row in rows].index("  course ") + 1].strip() == command
    # The tester lacks this check, but a Raft that saves nothing still fails its tests.
    assert "the course's own tests also catch this bug" in " ".join(rows)
    assert any(row.startswith("1 defect") for row in rows)
    assert max(map(len, rows)) <= 80
    assert not any(row.startswith("  course") for row in printed([replace(record, gotest="")]))


def test_without_a_cause_the_best_finding_gets_the_excerpt() -> None:
    step = UnrelatedStep(cause="entry_deleted", text="S1 cut its log", advice="keep it", code=code(50))
    rows = printed([failed("A2B", explanation=UNKNOWN.with_findings([step]))])
    assert "  cause   no cause found" in rows
    assert [
        sum(text in row for row in rows) for text in ("possibly unrelated: S1 cut", "> 50", "keep it")
    ] == [
        1,
        1,
        1,
    ]


def test_the_screen_has_the_write_that_the_excerpt_lacks_and_why_has_all() -> None:
    facts = tuple(
        FieldFact(name=f"f{at}", text="1 → 2", at_ns=1, file="raft.go", line=at) for at in (17, 18, 19, 90)
    )
    record = failed("A2B", code=code(20), fields=facts)
    assert "  fields  f90  1 → 2, raft.go:90" in short_report(record, 80, Detail(fields=1))
    assert failure_text(record).count("1 → 2") == len(facts)


@pytest.mark.parametrize(
    ("is_hint", "name", "stays"), [(True, "floor", True), (True, "flo", False), (False, "floor", False)]
)
def test_the_write_behind_a_hints_line_stays_beside_the_rule(is_hint, name, stays) -> None:
    fact = FieldFact(name=name, text="1 → 2", at_ns=1, file="raft.go", line=90)
    marked = replace(code(20, text="if index < rf.floor {"), is_hint=is_hint)
    unrelated = replace(fact, name="role", line=80)
    record = failed("A2B", code=marked, fields=(unrelated, fact), advice="accept it")
    rows = short_report(record, 80, Detail(fields=1, has_fields_beside_advice=False))
    assert any("raft.go:90" in row for row in rows) is stays


def test_only_why_has_the_fields_of_a_function_that_is_not_written() -> None:
    facts = (FieldFact(name="term", text="0, unchanged since Make", at_ns=1),)
    record = failed("A2A", code=code(20, CodeBasis.UNWRITTEN), fields=facts)
    assert ("unchanged" in " ".join(short_report(record, 80)), "unchanged" in failure_text(record)) == (
        False,
        True,
    )


def test_a_deep_stack_keeps_both_ends() -> None:
    stack = "\n".join(f"/lab/raft.py:{line} in f{line}" for line in range(1, 100))
    text = " ".join(
        " ".join(short_report(failed("A2B", "KeyError", code=code(7), details=stack), 80)).split()
    )
    assert all(each in text for each in ("raft.py:99 in f99", "91 more", "line 1 in f1 "))


def test_the_last_words_may_be_indented() -> None:
    record = failed("A2B", "KeyError", code=code(7), last_output=("one", "two", "  three"))
    assert "output two three" in " ".join(" ".join(short_report(record, 80)).split())


@pytest.mark.parametrize("is_finding", [False, True])
def test_the_evidence_begins_in_the_column_of_the_other_rows(is_finding: bool) -> None:
    finding = UnrelatedStep(cause="not_saved", text="S1 did it", advice="", code=code(9), witness="a clone")
    record = failed("Test2C", code=code(9), witness="a clone")
    if is_finding:
        record = failed("Test2C", explanation=replace(UNKNOWN, findings=(finding,)))
    lines = short_report(record, 80)
    columns = {
        text: line.index(text) for line in lines for text in ("a clone", "raftkit test") if text in line
    }
    assert columns["a clone"] == columns["raftkit test"]
