"""Messages are understood whatever their fields are called, and however they are laid out."""

from dataclasses import replace
from pathlib import Path

import pytest
from renamed import SHAPES, Shape, write

from raftkit.model import USUAL_MODE, Limits, Result, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.self_reported_runs.client import claim_run
from raftkit.runner.side_runs.learn_fields import Lessons
from raftkit.suite import suites_dir
from raftkit.trace.messages import REQUEST_FIELDS, MessageKind

pytestmark = pytest.mark.slow

IN_TURNS = """
import time


def wait_in_turns(self):
    self._election_at = time.monotonic() + (1.0, 1.8, 1.4)[self._me]


Raft._postpone_election = wait_in_turns
"""


def run(file: Path, test: str, mode: RunMode = USUAL_MODE) -> Result:
    suite = str(suites_dir() / f"{test[-2:]}.yaml")
    return run_and_explain(
        RunRequest(suite=suite, test=test, implementation=str(file), seed=1, limits=Limits(), mode=mode)
    )


@pytest.mark.parametrize("shape", SHAPES.values(), ids=SHAPES)
def test_a_sound_one_passes_with_every_check_on(tmp_path: Path, shape: Shape) -> None:
    result = run(write(tmp_path, shape), "TestPersist12C")
    assert (result.verdict, result.reason, result.not_judged) == (Verdict.PASSED, "", ())


@pytest.mark.parametrize("shape", list(SHAPES)[:2])
@pytest.mark.sandbox
def test_the_process_of_a_claim_gets_the_lessons(tmp_path: Path, shape: str) -> None:
    file, mode = write(tmp_path, SHAPES[shape]), replace(USUAL_MODE, isolate=True, apart=True)
    suite, test = str(suites_dir() / "2B.yaml"), "TestBasicAgree2B"
    claim = claim_run(
        RunRequest(suite=suite, test=test, implementation=str(file), seed=1, limits=Limits(), mode=mode)
    )
    assert (claim.verdict, claim.not_judged) == (Verdict.PASSED, ())
    assert claim.trace_digest == run(file, test, mode).trace_digest


@pytest.mark.nightly
@pytest.mark.parametrize("shape", SHAPES.values(), ids=SHAPES)
def test_a_wrong_one_is_convicted(tmp_path: Path, shape: Shape) -> None:
    """The steps of this test alone do not notice that entries are not saved."""
    result = run(write(tmp_path, shape, "does_not_save_what_it_is_sent"), "TestPersist32C")
    assert "without saving its log" in result.reason


@pytest.mark.parametrize("name", ["strange-names", "tuples", "one-method"])
def test_snapshots_are_understood(tmp_path: Path, name: str) -> None:
    """They come only where the service makes some: that is learned by a run of its own."""
    file = write(tmp_path, SHAPES[name])
    request = RunRequest(suite="", test="", implementation=str(file), seed=1, limits=Limits())
    lessons = Lessons(request, snapshots=True)
    for test in lessons.tests:
        lessons.learn(test)
    found = lessons(SHAPES[name].methods["install_snapshot"])
    assert found is not None
    layouts = found.of_reply(MessageKind.INSTALL_SNAPSHOT)
    assert layouts is not None
    assert sorted(layouts.request.places) == sorted(REQUEST_FIELDS[MessageKind.INSTALL_SNAPSHOT])


def test_a_run_without_delays_learns_names_too(tmp_path: Path) -> None:
    result = run(write(tmp_path, SHAPES["tuples"]), "TestPersist12C", RunMode(delays=False))
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ())


@pytest.mark.sandbox
def test_it_does_not_matter_who_has_learned_before(tmp_path: Path) -> None:
    """The first run learns, the second knows already; a locked world says the same."""
    file = write(tmp_path, SHAPES["nested"])
    modes = (USUAL_MODE, USUAL_MODE, replace(USUAL_MODE, isolate=True))
    assert len({run(file, "TestBasicAgree2B", mode).trace_digest for mode in modes}) == 1


def test_a_leader_that_counts_is_convicted_whatever_its_messages_are_called(tmp_path: Path) -> None:
    """Short names of Figure 2, and hints as the lab's page advises them."""
    shape = Shape(
        vote={name: name for name in ("term", "candidate_id", "last_log_index", "last_log_term")},
        voted={"term": "term", "granted": "vote_granted"},
        append={"term": "term", "leader": "leader_id", "prev_index": "prev_log_index", "prev_term": "prev_log_term",
                "entries": "entries", "commit": "leader_commit"},
        appended={"term": "term", "ok": "success", "xterm": "term", "xindex": "conflict_index", "xlen": "conflict_index"},
        entry={"term": "term", "command": "command"},
        methods={},
    )  # fmt: skip
    result = run(write(tmp_path, shape, "commits_old_terms_by_counting"), "TestFigure82C")
    assert result.reason.startswith("CommittedOldTerm")


def test_a_vote_is_one_though_a_field_names_the_kind_of_message(tmp_path: Path) -> None:
    """In a RequestVote of its own, such a field could as well mark a PreVote."""
    kinds = {name: getattr(Shape(), name) | {"kind": f"={name}"} for name in ("vote", "append", "install")}
    shape = Shape(**kinds, methods=SHAPES["one-method"].methods)
    result = run(write(tmp_path, shape, "does_not_save_its_vote"), "TestPersist12C")
    assert result.reason.startswith("VoteNotSaved")


def test_votes_are_understood_though_no_election_is_ever_lost(tmp_path: Path) -> None:
    """Only a refusal shows which field is the vote. With these timeouts, none comes by itself."""
    file = write(tmp_path, SHAPES["strange-names"])
    file.write_text(file.read_text() + IN_TURNS)
    result = run(file, "TestPersist12C")
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ())
