"""What further runs say about a failed service, with invented results: the blame claims no more than they show."""

import math
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest

from raftkit.errors import ContractError
from raftkit.model import Basis, Blame, Failure, Layer, Limits, Result, Verdict
from raftkit.runner.judging.first_blame import with_first_blame
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.raft_or_service import EVENTS_A_SECOND, with_final_blame
from raftkit.support.paths import impls_dir, suites_dir

SEED = 77
WRONG = "NotLinearizable"
Kinds = Callable[[int], str]
"""By seed, the kind of the failure; empty for a pass."""


def never(seed: int) -> str:
    return ""


def always(seed: int) -> str:
    return WRONG


@pytest.fixture
def lab(tmp_path: Path) -> RunRequest:
    (tmp_path / "raft.py").write_text((impls_dir() / "reference" / "raft.py").read_text())
    (tmp_path / "kv.py").write_text((impls_dir() / "kv" / "kv.py").read_text())
    suite = str(suites_dir() / "kv.yaml")
    return RunRequest(
        suite=suite, test="TestBasic3A", implementation=str(tmp_path / "kv.py"), seed=SEED, limits=Limits()
    )


def result_of(kind: str, seed: int = SEED, verdict: Verdict = Verdict.FAILED, details: str = "") -> Result:
    failure = Failure(kind=kind, summary="", details=details) if kind else None
    return Result(
        id="TestBasic3A",
        part="kv",
        title="",
        verdict=verdict if kind else Verdict.PASSED,
        seed=seed,
        failure=failure,
        events=EVENTS_A_SECOND,
        trace_digest="a",
    )


def blame(
    request: RunRequest,
    result: Result,
    on_reference: Kinds = never,
    on_own: Kinds = never,
    seconds: float = math.inf,
) -> tuple[Blame, list[RunRequest]]:
    runs = []

    def run(side_run: RunRequest) -> Result:
        runs.append(side_run)
        return result_of((on_reference if side_run.on_reference else on_own)(side_run.seed), side_run.seed)

    first = with_first_blame(result, request)
    final = with_final_blame(request, first, run, seconds)
    assert replace(final, failure=result.failure) == result
    assert final.failure is not None
    assert final.failure.blame is not None
    return final.failure.blame, runs


def test_a_failure_on_the_reference_blames_the_service_after_one_run(lab: RunRequest) -> None:
    found, runs = blame(lab, result_of(WRONG), on_reference=always)
    assert (found.layer, found.basis, found.is_final) == (Layer.SERVICE, Basis.REFERENCE, True)
    assert [(run.seed, run.on_reference, run.trace_file) for run in runs] == [(SEED, True, "")]


def test_a_rare_failure_on_the_reference_names_its_seed(lab: RunRequest) -> None:
    found, _ = blame(lab, result_of(WRONG), on_reference=lambda seed: WRONG * (seed == 20))
    assert found.layer is Layer.SERVICE
    assert "seed 20" in found.text


def test_failures_on_the_own_raft_alone_make_it_probable(lab: RunRequest) -> None:
    found, runs = blame(lab, result_of(WRONG), on_own=always)
    assert (found.words, len(runs)) == ("probably in Raft", 11)
    assert found.text.startswith("5 of 5 other seeds fail on your Raft")


def test_a_rare_failure_is_not_decided(lab: RunRequest) -> None:
    found, _ = blame(lab, result_of(WRONG), on_own=lambda seed: WRONG * (seed % 10 == 0))
    assert (found.words, found.is_final) == ("in Raft or the service", True)
    assert "31 seeds passed" in found.text
    assert "3 of 30" in found.text


def test_another_failure_on_the_reference_decides_nothing(lab: RunRequest) -> None:
    found, _ = blame(lab, result_of(WRONG), on_reference=lambda seed: "KeyError" * (seed == 2), on_own=always)
    assert found.layer is Layer.UNDECIDED
    assert "seed 2 fails with KeyError" in found.text


def test_the_budget_ends_the_runs_and_leaves_the_question_open(lab: RunRequest) -> None:
    found, runs = blame(lab, result_of(WRONG), on_own=always, seconds=3)
    assert (found.layer, found.is_final, len(runs)) == (Layer.UNDECIDED, False, 3)


def test_a_service_that_needs_its_own_raft_is_not_decided(lab: RunRequest) -> None:
    def refuse(seed: int) -> str:
        raise ContractError("the service needs GetLeader of its own Raft")

    found, _ = blame(lab, result_of(WRONG), on_reference=refuse)
    assert (found.layer, found.is_final) == (Layer.UNDECIDED, True)
    assert "GetLeader" in found.text


def test_a_broken_rule_blames_raft_unless_the_service_breaks_the_reference_too(lab: RunRequest) -> None:
    found, runs = blame(lab, result_of("LogMatchingViolated"))
    assert (found.layer, found.basis, len(runs)) == (Layer.RAFT, Basis.RULE, 1)
    found, _ = blame(lab, result_of("LogMatchingViolated"), on_reference=lambda seed: "ImpossibleLog")
    assert found.layer is Layer.SERVICE


@pytest.mark.parametrize(
    ("files", "on_own", "words"),
    [
        (["raft.py", "kv.py"], never, "in the service"),
        (["kv.py", "raft.py"], never, "in Raft"),
        (["kv.py"], lambda seed: "KeyError", "probably in Raft"),
        (["elsewhere.py"], never, "in Raft or the service"),
    ],
)
def test_the_innermost_line_of_an_exception_decides_unless_the_rates_disagree(
    lab: RunRequest, files: list[str], on_own: Kinds, words: str
) -> None:
    details = "\n".join(f"{Path(lab.implementation).with_name(file)}:3 in work" for file in files)
    found, _ = blame(lab, result_of("KeyError", verdict=Verdict.CRASHED, details=details), on_own=on_own)
    assert found.words == words


def test_raftkits_own_layer_is_never_blamed(lab: RunRequest) -> None:
    service = Path(lab.implementation)
    raft = service.with_name("raft.py")
    text = service.read_text()
    service.unlink()
    found, runs = blame(replace(lab, implementation=str(raft)), result_of(WRONG))
    assert (found.words, runs) == ("in Raft", [])
    raft.unlink()
    service.write_text(text)
    found, runs = blame(lab, result_of("LogMatchingViolated"))
    assert (found.words, runs) == ("in the service", [])


def test_a_test_of_raft_has_no_blame(lab: RunRequest) -> None:
    request = replace(lab, suite=str(suites_dir() / "2A.yaml"), test="TestInitialElection2A")
    assert with_first_blame(result_of("NoLeader"), request) == result_of("NoLeader")
