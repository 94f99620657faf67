"""What broke, so that failures with one cause come together and others do not.

Numbers differ from seed to seed: terms, indexes, moments, which server. What stays is the *kind* of
failure and its *place*:

* for an exception, a busy loop or a hanging call, the innermost line of the implementation's own;
* for a deadlock, the own line at which each thread of the circle stands;
* for a check of the test, the test and its step;
* for an invariant of Raft (two leaders in one term, a lost entry), nothing: it breaks in whatever test
  happens to run. The failure's variant says in which way it broke;
* for a check of a key/value service, nothing; the cause that its trace shows takes the place of the variant.
"""

import os
from dataclasses import replace
from itertools import dropwhile

import msgspec

from raftkit.model import Failure, Result, Verdict
from raftkit.model.failure_kinds import Trait, has_trait, is_crash
from raftkit.model.stack_text import StackFrame, stack_frames
from raftkit.report.failure.rows import own_frames
from raftkit.runner.explaining.safety_violations import is_safety_violation
from raftkit.support.processes.crash_output import folder_of
from raftkit.support.text import without_numbers

MOST_CALLERS = 3
"""Enough to get from ``at`` through ``termAt`` and ``lastTerm`` to the line that has asked."""


class FailureSignature(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """What broke in one run.

    Attributes:
        kind: The failure's name, or the verdict where there is none.
        place: Where, by the rules above; may be empty.
        functions: A place in the implementation without its line numbers; empty for other places.
        callers: For a crash, the lines of the nearest calls. Two bugs may crash in the same accessor.
        shape: The failure's variant without its numbers; empty where the place says enough.
        summary: The failure's sentence, from this run.
        moment_ns: When, on the lab clock.
        has_evidence: Whether it is a safety violation, if it repeats. Only a finding needs this.
    """

    kind: str
    place: str = ""
    functions: str = ""
    callers: str = ""
    shape: str = ""
    summary: str = ""
    moment_ns: int = 0
    has_evidence: bool = False

    @classmethod
    def of(
        cls, failure: Failure, moment_ns: int = 0, place: str = "", functions: str = ""
    ) -> "FailureSignature":
        """Return the signature of a failure at this place."""
        stack = own_frames(failure) if place and is_crash(failure.kind) else []
        stack = [*dropwhile(lambda each: f"{os.path.basename(each.file)}:{each.line}" not in place, stack)]
        return cls(
            callers=" ".join(frame.line for frame in stack[1 : 1 + MOST_CALLERS]),
            kind=failure.kind,
            place=place,
            functions=functions,
            shape="" if place else without_numbers(failure.variant),
            summary=failure.summary,
            moment_ns=failure.any_evidence.rule_broken_ns or moment_ns,
            has_evidence=is_safety_violation(failure),
        )

    @property
    def key(self) -> tuple[str, str, str]:
        """Equal for failures that belong together."""
        return self.kind, self.place, self.callers or self.shape

    @property
    def key_without_lines(self) -> tuple[str, str, str]:
        """Equal for such failures even in two versions of an implementation, whose lines have moved."""
        return self.kind, self.functions or self.place, self.shape


def failure_signature(result: Result, implementation: str) -> FailureSignature | None:
    """Say what broke in a run; None when nothing did. ``implementation`` is its absolute spec."""
    if result.verdict.is_fine or result.verdict is Verdict.NOT_RUN:
        return None
    failure = result.failure or Failure(kind=result.verdict.value, summary=result.reason)
    frames = _innermost_own_frames(failure, implementation)
    place = " + ".join(frames)
    functions = " + ".join(f"{frame.file} in {frame.function}" for frame in frames.values())
    if has_trait(failure.kind, Trait.SERVICE) and failure.blame:  # the threads that wait say little
        place = functions = ""
        failure = replace(failure, variant=failure.explanation.cause if failure.explanation else "")
    if not place and (has_trait(failure.kind, Trait.BY_STEP) or result.verdict is Verdict.VACUOUS):
        place = _step(result, failure)
    moment_ns = failure.where.at_ns if failure.where else result.lab_ns
    return FailureSignature.of(failure, moment_ns, place, functions)


def _innermost_own_frames(failure: Failure, implementation: str) -> dict[str, StackFrame]:
    """The innermost own frame of each stack that the failure shows, by its place, in a fixed order."""
    folder = folder_of(implementation)
    innermost = {
        frame.thread: replace(frame, file=name)
        for frame in stack_frames(failure.details, failure.thread_lines)
        if frame.function and (name := _own_name(frame.file, folder))
    }
    frames = {f"{frame.file}:{frame.line} in {frame.function}": frame for frame in innermost.values()}
    return {place: frames[place] for place in sorted(frames)}


def _own_name(file: str, folder: str) -> str:
    """A file's path below the implementation's folder; empty when it is not there."""
    path = os.path.abspath(file)
    return os.path.relpath(path, folder) if folder and path.startswith(folder + os.sep) else ""


def _step(result: Result, failure: Failure) -> str:
    where = failure.where
    step = f" step {where.step}" if where is not None and where.step else ""
    return f"{result.id}{step}"
