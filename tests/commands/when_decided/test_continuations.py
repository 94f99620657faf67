"""A continuation is the seed's run up to a line, and another run after it."""

from contextlib import closing
from dataclasses import replace
from pathlib import Path

import pytest

from raftkit.commands.when_decided.search import FEWEST_RUNS, SAMPLE, Continuations, TooExpensive
from raftkit.errors import RaftkitError
from raftkit.model import USUAL_MODE, Limits
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.repeating.recipe import SavedFailure
from raftkit.runner.request import Continuation, ForVariation
from raftkit.sessions.saved.replay import ReplayPlan
from raftkit.simulator import Pauses, changeable_chance, random_stream
from raftkit.trace import Logged, read_trace

ROOT = Path(__file__).parents[3]
REFERENCE = ROOT / "impls" / "reference" / "raft.py"
REQUEST = RunRequest(
    suite=str(ROOT / "suites" / "2B.yaml"),
    test="TestBasicAgree2B",
    implementation=str(REFERENCE),
    seed=1,
    limits=Limits(),
    mode=USUAL_MODE,
)


def with_start(folder: Path, begin: str, line: str) -> RunRequest:
    """The reference, which runs one more line whenever it is given a command."""
    (folder / "reference.py").write_text(REFERENCE.read_text())
    (folder / "mine.py").write_text(
        f"import random, re\nfrom reference import Raft as Reference\n{begin}\n"
        f"class Raft(Reference):\n    def start(self, command):\n        {line}\n        return super().start(command)\n"
    )
    return replace(REQUEST, implementation=str(folder / "mine.py"))


def plan(request: RunRequest) -> ReplayPlan:
    return ReplayPlan(
        kept=SavedFailure(id="", verdict="failed", seed=1), named="", request=request, changes=[]
    )


@pytest.mark.slow
@pytest.mark.parametrize("mode", [{}, {"apart": True}, {"preempt": True}, {"delays": False}], ids=str)
def test_it_keeps_the_lines_before_and_follows_from_its_number(tmp_path: Path, mode: dict[str, int]) -> None:
    """And it leaves nothing behind for the next run of the process."""
    trace = tmp_path / "trace.jsonl"

    def lines(continuation: Continuation | None) -> list[bytes]:
        changed = replace(
            REQUEST, mode=replace(USUAL_MODE, **mode), purpose=ForVariation(change=continuation)
        )  # type: ignore[arg-type]
        run_and_explain(replace(changed, trace_file=str(trace)))
        return trace.read_bytes().splitlines()

    usual = lines(None)
    first, second = (lines(Continuation(line=40, number=number)) for number in (0, 1))
    assert usual[:40] == first[:40] == second[:40]
    assert usual != first != second != usual
    assert lines(Continuation(line=40, number=0)) == first
    assert lines(Continuation(line=len(usual), number=0)) == lines(None) == usual


@pytest.mark.slow
def test_an_implementation_gets_other_numbers_unless_it_chose_their_seed(tmp_path: Path) -> None:
    request = with_start(
        tmp_path,
        "streams = [random, random.Random(), random.SystemRandom(), random.Random(7), random.Random(7)]\n"
        "streams[3].seed()",
        "print(*(stream.random() for stream in streams))",
    )
    trace = tmp_path / "trace.jsonl"

    def drawn(continuation: Continuation | None) -> tuple[int, list[str]]:
        run_and_explain(replace(request, trace_file=str(trace), purpose=ForVariation(change=continuation)))
        events = enumerate(read_trace(trace), 1)
        return next((at, e.text.split()) for at, e in events if isinstance(e, Logged) and e.topic == "PRNT")

    line, usual = drawn(None)
    _, other = drawn(Continuation(line=line - 1, number=0))
    assert [one == two for one, two in zip(usual, other, strict=True)] == [False, False, False, False, True]


def test_streams_that_begin_later_and_pauses_that_were_drawn_ahead_change_too() -> None:
    def drawn(number: int) -> tuple[float, int]:
        with changeable_chance() as chance:
            pauses = Pauses("7")
            chance.change(number)
            return random_stream("7/later").random(), next(n for n in range(9999) if pauses.at_lock())

    later, first_pauses = zip(*map(drawn, range(5)), strict=True)
    assert len(set(later)) == 5
    assert len(set(first_pauses)) > 1


@pytest.mark.nightly
def test_a_continuation_that_never_ends_is_ended_and_has_failed(tmp_path: Path) -> None:
    """It loops in C, where only the watchdog sees it. A search that nobody asked for gives up there."""
    request = with_start(tmp_path, "", "re.match('(a*)*b', 'a' * 99)")
    request = replace(request, limits=Limits(idle_seconds=0.3))
    with closing(Continuations(plan(request), 1)) as continuations:
        assert continuations.count_failures(1, range(1)) == 1
    with closing(Continuations(plan(request), 1, 10**6)) as continuations, pytest.raises(TooExpensive):
        continuations.count_failures(1, range(1))


@pytest.mark.slow
def test_a_search_gives_up_as_soon_as_its_events_will_not_do() -> None:
    """They are enough for the sample from the start, and too few for a search among lines."""
    usual = run_and_explain(REQUEST)
    with closing(
        Continuations(plan(REQUEST), 1, usual.events * (SAMPLE + FEWEST_RUNS) // 2)
    ) as continuations:
        assert continuations.repeats(usual.trace_digest)
        assert not continuations.repeats("another")
        assert continuations.count_failures(1, range(3)) == 0
        with pytest.raises(TooExpensive):
            continuations.count_failures(40, range(3))
        assert continuations.runs == 3


@pytest.mark.slow
def test_an_error_of_raftkit_is_not_counted_as_a_pass() -> None:
    with (
        closing(Continuations(plan(replace(REQUEST, test="TestGone")), 1)) as continuations,
        pytest.raises(RaftkitError, match="the search has stopped"),
    ):
        continuations.count_failures(1, range(1))
