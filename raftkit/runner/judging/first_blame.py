"""Says whether Raft or the key/value service above it has failed, as far as the failure itself shows that.

Invariants: this makes no run, never changes a verdict, and keeps a blame that is there already. A final blame is not
questioned again. Any other is a first guess, which ``side_runs/raft_or_service.py`` may overrule by repeating the test
on raftkit's Raft.
"""

from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from raftkit.contract import Location, Service, has_own_service
from raftkit.errors import RaftkitError
from raftkit.model import Basis, Blame, Failure, Layer, Result, Verdict
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.model.stack_text import StackFrame, stack_frames
from raftkit.runner.request import HELD_OVER_PUT, RunRequest

_ONLY_BY_SERVICES = ("SnapshotAhead", "UnwantedSnapshot")
_WITH_STACKS = (Verdict.CRASHED, Verdict.DEADLOCKED, Verdict.BUSY)


def with_first_blame(result: Result, request: RunRequest) -> Result:
    """Return the result with a blame in its failure, if its test has clerks; else return it unchanged."""
    failure = result.failure
    if failure is None or failure.blame or not result.verdict.is_failure:
        return result
    from raftkit.runner.setup.find_test import find_test  # slow to import

    with suppress(RaftkitError, OSError):  # the files may be gone by now
        if find_test(request).clerks:
            blame = _blame(result.verdict, failure, request.fitted(has_clerks=True).location)
            return replace(result, failure=replace(failure, blame=blame))
    return result


def breaks_raft(kind: str) -> bool:
    """Whether a failure of this kind breaks a rule that Raft must keep under any service."""
    return has_trait(kind, Trait.SAFETY)


def _blame(verdict: Verdict, failure: Failure, location: Location) -> Blame:
    service = location.service
    assert service is not None
    if service.on_reference:
        return Blame(
            Layer.SERVICE, Basis.REFERENCE, "the Raft below the service is raftkit's own", is_final=True
        )
    if not has_own_service(location):
        return Blame(
            Layer.RAFT, Basis.REFERENCE, "the service above the Raft is raftkit's own", is_final=True
        )
    if failure.kind in _ONLY_BY_SERVICES:
        return Blame(Layer.SERVICE, Basis.RULE, "the service decides when to take a snapshot", is_final=True)
    if breaks_raft(failure.kind):  # not final: a service can cause this, by changing a command in the log
        return Blame(Layer.RAFT, Basis.RULE, "a rule of Raft is broken")
    if failure.variant == HELD_OVER_PUT:
        return Blame(
            Layer.RAFT, Basis.RULE, "a Raft must hold no lock while it waits for its service", is_final=True
        )
    # Other failures may list threads, too, but a thread that waits need not be at fault.
    layers = _layers(failure, service) if verdict in _WITH_STACKS or failure.kind == "DataRace" else set()
    if len(layers) == 1 and (layer := layers.pop()) is not Layer.UNDECIDED:
        name = "Raft" if layer is Layer.RAFT else "the service"
        return Blame(layer, Basis.LINE, f"the failure occurs in code of {name}")
    return Blame(Layer.UNDECIDED, Basis.NONE, "the test has not been repeated on raftkit's Raft")


def _layers(failure: Failure, service: Service) -> set[Layer]:
    """For each stack in the failure: whose line is the innermost."""
    innermost: dict[int, Layer] = {}
    for frame in stack_frames(failure.details, failure.thread_lines):
        layer = layer_of(frame, service)
        if layer and frame.is_caller and (frame.function or frame.thread not in innermost):
            innermost[frame.thread] = layer
    return set(innermost.values())


def layer_of(frame: StackFrame, service: Service) -> Layer | None:
    """Return whose line a frame is; None if it is of neither Raft nor the service."""
    is_rafts, is_services = (_holds(each, Path(frame.file)) for each in (service.raft, service.code))
    if is_rafts:  # one file or package may hold both
        return Layer.UNDECIDED if is_services else Layer.RAFT
    return Layer.SERVICE if is_services else None


def _holds(location: Location, file: Path) -> bool:
    is_package = location.language.is_package or location.path.name == "__init__.py"
    return file.resolve().is_relative_to(location.path.parent if is_package else location.path)
