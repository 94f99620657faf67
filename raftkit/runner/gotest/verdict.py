"""From how a process ended to a result, and to the signature that groups it with others.

Invariants: a test passes only if it stayed within its limits, exited with 0, and noted a pass under its own name. The
lab can print anything, so its output never turns a failure into a pass. The output gives the words, and tells kinds of
failure apart. It fails a test only by a report of the race detector, which is read only with ``--race``. All is judged
from one process: ``deciding_run.py`` may still excuse the failure, or fail the pass.
"""

import re
from dataclasses import dataclass, replace
from pathlib import Path

from raftkit.course.go.course_files import is_for_tests
from raftkit.course.go.text import GoReader, source_files
from raftkit.model import MS, SECOND, Failure, Limits, Verdict, seconds
from raftkit.model.evidence import CallProgress, Evidence, Flood
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.gotest.go_test_output import LONGEST_LINE, GoTestOutput
from raftkit.runner.gotest.goroutines import (
    Stack,
    is_cut,
    read_stacks,
    stack_of_test,
    stack_text,
    waiting_client,
    waiting_for_locks,
    waiting_text,
)
from raftkit.runner.gotest.notes import Note
from raftkit.runner.gotest.process import LONGEST_OUTPUT, ProcessResult
from raftkit.support.processes.abnormal_exit import killed
from raftkit.support.text import describe_exit_code, pluralize
from raftkit.worlds.go import go_reader
from raftkit.worlds.go.race_report import race_failure, read_accesses
from raftkit.worlds.sandbox import CrashOutput, struck

_PANIC = re.compile(r"(?P<how>panic|fatal error): (?P<what>.*)")
_NO_COMPLAINT = "the test failed, and does not say why"
_WRONG_OUTPUT = "the example printed something other than its comment `Output:` says"
_SKIPS = {"SKIP": "the test skipped itself", "SKIP SUBTESTS": "all subtests of the test were skipped"}
FLOOD_NS = 2 * SECOND
"""A flood is noted once in each second, so two notes may lie almost this far apart."""
FIRST_WORDS = 4
"""Of a lab's last line, so many words tell one ``log.Fatal`` from another; the rest is often data."""


@dataclass(frozen=True, slots=True)
class Ending:
    """How a test ended that did not pass.

    Attributes:
        place: Failures of one kind at this place are a group: the test's complaint, a panic's line, a hanging call.
        headline: What happened, for a group's line; by default the failure's summary.
    """

    verdict: Verdict
    failure: Failure
    place: str = ""
    headline: str = ""

    def signature(self, at_ns: int) -> FailureSignature | None:
        """What groups it with others; None if it says nothing against the lab."""
        if self.verdict.is_fine:
            return None
        failure = replace(self.failure, summary=self.headline or self.failure.summary)
        return FailureSignature.of(failure, at_ns, self.place)


def judge(
    test: str,
    ended: ProcessResult,
    output: GoTestOutput,
    limits: Limits,
    root: Path,
    tests: Path | None = None,
    *,
    isolate: bool = False,
) -> Ending | None:
    """Say how a test ended; None for a pass.

    ``root`` is the module, whose files a stack may show. ``tests`` is the folder whose tester may call ``log.Fatal``.
    """
    if output.race:  # also where the test has passed: with --real, a server's own process may report it
        return _race(output.race, root)
    end = ended.note(Note.END)
    if reason := ended.note(Note.NEEDS_REAL):  # then neither a pass nor a failure means anything
        summary = f"this test needs --real: {reason}"
        return Ending(Verdict.NOT_APPLICABLE, Failure(kind="NotApplicable", summary=summary))
    if not ended.strike and ended.code == 0 and end == f"PASS {test}":  # a lab could let another test run
        return None
    # This comes before the panics, because Go also ends a test at its time limit with a panic.
    if ended.strike or end == "TIMEOUT":
        return _stopped(test, ended, output, limits, root)
    if panic := _PANIC.match(output.dump):
        return _panic(panic, output, root)
    # log.Fatal exits with 1 and leaves no note. In the tester that is a complaint, and in the lab a crash.
    if (
        tests
        and not end
        and ended.code == 1
        and (fatal := testers_last_words(output.lines, tests, go_reader(root, isolate=isolate)))
    ):
        end, output = "FAIL", replace(output, complaint=fatal[0], complaint_with_ends="", place=fatal[1])
    if end == "FAIL" and not ended.has_stacks:
        return _complained(test, ended, output)
    if end in _SKIPS and ended.code == 0:  # `go test` calls this ok, but nothing was tested
        failure = Failure(kind="Skipped", summary=_SKIPS[end], details=output.lines)
        return Ending(Verdict.VACUOUS, failure, test)
    return _died(ended.code, output)


def _complained(test: str, ended: ProcessResult, output: GoTestOutput) -> Ending:
    complaint = output.complaint or (_WRONG_OUTPUT if test.startswith("Example") else _NO_COMPLAINT)
    place = output.place and f" ({output.place})"
    failure = Failure(
        kind="TestFailed",
        summary=complaint + place,
        variant=output.complaint_with_ends or complaint,
        details=output.lines,
        observed=_spinning(ended),
        evidence=Evidence(difference=output.difference) if output.difference else _final_flood(ended),
    )
    return Ending(Verdict.FAILED, failure, output.place, complaint)


def _spinning(ended: ProcessResult) -> str:
    place = ended.note(Note.SPINNING)
    return f"a loop at {place} ran for a long time without waiting" if place else ""


def _stopped(test: str, ended: ProcessResult, output: GoTestOutput, limits: Limits, root: Path) -> Ending:
    """The test exceeded a limit, and Go has printed all goroutines."""
    strike, stacks = ended.strike, read_stacks(output.dump, root)
    own = stack_of_test(stacks, test)
    running = next((stack for stack in stacks if stack.state == "running" and stack is not own), None)
    others = [stack for stack in stacks if stack is not own and stack is not running]
    shown = [
        stack_text(name, stack) for name, stack in (("a goroutine", running), ("the test", own)) if stack
    ]
    details = "\n".join(filter(None, [output.lines, *shown, waiting_text(others)]))
    if strike in ("output", "files"):
        printed = f"the test printed more than {LONGEST_OUTPUT / 2**30:g} GiB"
        summary = printed if strike == "output" else "the test wrote more files than its folder may have"
        return Ending(Verdict.FAILED, Failure(kind="OutputLimitExceeded", summary=summary, details=details))
    if strike == "idle":
        failure = Failure(
            kind="BusyLoop",
            summary=f"no virtual time passed for {limits.idle_seconds:g} s: a goroutine never waits",
            details=details,
            advice="add time.Sleep to the loop, or wait on a sync.Cond; with --real, the test also runs without this "
            "change, but slowly",
        )
        # The line at which the signal meets a loop differs from run to run; its function does not.
        return Ending(
            Verdict.BUSY, failure, looping.frames[-1].function if (looping := running or own) else ""
        )
    if strike not in ("", "time"):  # processor time or memory, which all worlds word alike
        error = struck(strike, limits, limits.memory_bytes, CrashOutput("", details, ""))
        return Ending(error.verdict, error.failure)

    call = f", in {own.students[-1]}" if own and own.students else ""
    retries = _retries(ended, [stack for stack in stacks if stack is own or stack.is_client])
    progress = _progress(ended)
    seen = [
        f"the test had printed: {output.complaint} ({output.place})" if output.place else "",
        _progress_text(progress) if progress else "",
        f"the test waits at {own.testers_place}{call}" if own else "",
        _spinning(ended),
        "" if call else waiting_client(others),
        retries,
        waiting_for_locks(others, is_cut=is_cut(output.dump)),
    ]
    headline = f"the test took longer than {limits.test_ns / SECOND:g} s"
    failure = Failure(
        kind="TestLimitExceeded",
        summary=headline + (", and did not end by itself" if strike else " (--test-limit changes the limit)"),
        observed="; ".join(filter(None, seen)),
        details=details,
        evidence=Evidence(progress=progress) if progress else _final_flood(ended),
    )
    if own and own.students and own.waits_for_lock and not progress:
        failure = replace(
            failure, evidence=replace(failure.any_evidence, locked_out_at=own.students[0].place)
        )
    return Ending(Verdict.TIMED_OUT, failure, own.testers_place if own else "", headline)


def _progress(ended: ProcessResult) -> CallProgress | None:
    """Read what ``source/timing/calls.go`` has noted. A test without clerks has no such note."""
    if not re.fullmatch(r"[0-9]{1,18}( [0-9]{1,18}){3,}", note := ended.note(Note.CALLS)):
        return None
    returned, total_ns, last_return_ns, settled_ns, *stuck_since_ns = map(int, note.split())
    return CallProgress(returned, total_ns, last_return_ns, settled_ns, tuple(stuck_since_ns))


def _final_flood(ended: ProcessResult) -> Evidence | None:
    """Read what ``source/timing/flood.go`` has noted, if the flood was long, and lasted until the test's end."""
    if not re.fullmatch(r"[0-9]{1,18}( [1-9][0-9]{0,17}){3}", note := ended.notes.get(Note.FLOOD, [""])[-1]):
        return None
    flood = Flood(*map(int, note.split()))
    is_final = flood.last_ns >= max(flood.began_ns + FLOOD_NS, ended.lab_ns - FLOOD_NS)
    return Evidence(flood=flood) if is_final else None


def _progress_text(progress: CallProgress) -> str:
    """Tell a test that is stuck from one that is slow."""
    if stuck := progress.stuck_since_ns:
        return f"a call has not returned since t={seconds(stuck[0])}"
    average_ms = progress.total_ns / max(progress.returned, 1) / MS
    return (
        f"no call is stuck: {pluralize(progress.returned, 'call')} returned, in {average_ms:,.1f} ms on average, "
        f"the last at t={seconds(progress.last_return_ns)}"
    )


def _retries(ended: ProcessResult, clients: list[Stack]) -> str:
    """What a clerk's loop has done, if a call of the tester is still in its file."""
    text = ended.note(Note.RETRYING)
    files = {frame.place.rpartition(":")[0] for stack in clients for frame in stack.students}
    return f"the loop at {text}" if text.partition(":")[0] in files else ""


def _panic(panic: re.Match[str], output: GoTestOutput, root: Path) -> Ending:
    stack = next(iter(read_stacks(output.dump, root)), None)
    frame = (stack.students or stack.frames)[0] if stack and stack.state == "running" else None
    failure = Failure(
        kind="Panic" if panic["how"] == "panic" else "FatalError",
        summary=panic["what"][:LONGEST_LINE],
        variant=panic["what"][:LONGEST_LINE],
        observed=f"in {frame}" if frame else "",
        details="\n".join(filter(None, [output.lines, stack_text("a goroutine", stack) if stack else ""])),
        last_output=output.last_words,
    )
    if stack and frame:
        failure = with_nil_raft(failure, output.dump, stack)
    return Ending(Verdict.CRASHED, failure, frame.place if frame else "")


def _race(report: str, root: Path) -> Ending:
    """A data race is known by the lines of its two accesses."""
    reader = go_reader(root, isolate=False)  # an isolated run has no detector
    places = sorted(
        {f"{each.file.relative_to(root)}:{each.line}" for each in read_accesses(report, root, reader)}
    )
    return Ending(Verdict.FAILED, race_failure(report, root, reader), " + ".join(places))


def _died(code: int, output: GoTestOutput) -> Ending:
    last = re.sub(r"^(?:t=\S+s|[\d/]{10} [\d:.]+) ", "", output.lines.rpartition("\n")[2])
    failure = Failure(
        kind="ProcessDied",
        summary=f"the test's process ended during the test: {describe_exit_code(code)}",
        variant=describe_exit_code(code),
        details=output.lines,
        last_output=output.last_words,
        evidence=killed(code),
    )
    if code != 1 or not last:  # log.Fatal prints a line, and exits with 1
        return Ending(Verdict.CRASHED, failure)
    failure = replace(
        failure, observed=f"its last line: {last}", variant=" ".join(last.split()[:FIRST_WORDS])
    )
    return Ending(Verdict.CRASHED, failure, headline=last)


# The tester's ``log.Fatal`` must be told from the lab's: the course's tester ends so if a wrong command is applied.

FEWEST_LETTERS = 8
"""Of the words before the first value. Fewer might be in any line."""
_LEADING_VALUES = re.compile(r"^(\W{0,3}%\w)+\W*")
"""Some testers begin with the number of the server: ``%d apply error: %v``."""


def testers_last_words(lines: str, folder: Path, reader: GoReader) -> tuple[str, str] | None:
    """Return the first line of a tester's ``log.Fatal`` with which some lines end, and that call's place.

    The place has no line if several calls have these words.
    """
    for file in reader.files(source_files(folder)):
        fatal = (each for each in file.strings if each.name.startswith("log.Fatal"))
        calls = [(said, each.start) for each in fatal if (said := _printed(each.value, lines))]
        if calls and (file.path.name.endswith("_test.go") or is_for_tests(file)):
            said, start = calls[0]
            return said, file.path.name + f":{file.line_at(start)}" * (len(calls) == 1)
    return None


def _printed(template: str, lines: str) -> str:
    """kvraft's "get wrong value" has four lines, or fewer if a value is empty."""
    first, *further = template.rstrip("\n").split("\n")
    words = _LEADING_VALUES.sub("", first).partition("%")[0]
    if len(words) >= FEWEST_LETTERS:
        for line in lines.split("\n")[-1 - len(further) :]:
            if words in line:
                return line[line.index(words) :] + " …" * bool(further)
    return ""


# The course's tester can cause a panic itself, by calling a method of a nil Raft.
#
# When the tester of 2021 crashes a server, it sets ``cfg.rafts[i]`` to nil. If its applier is still busy with a message
# of that server, it calls ``cfg.rafts[i].Snapshot``, which panics at the student's first use of ``rf``.
#
# Only the words change. ``go test`` fails there, too, and a lab could print such a panic to get rid of a failure.

NIL_RAFT = "nil_raft"
"""The variant of such a failure. No second run must look for its line among the student's."""
_CALL_ON_NIL = re.compile(r"\.\(\*Raft\)\.(Snapshot|CondInstallSnapshot)\(0x0,")
"""Go prints the receiver first. It adds a question mark to a value that may be outdated, which proves nothing."""


def with_nil_raft(failure: Failure, dump: str, stack: Stack) -> Failure:
    """Return a panic's failure; in other words if its goroutine is the tester's, and has called a nil Raft."""
    call = _CALL_ON_NIL.search(dump.partition("\ngoroutine ")[2].partition("\n\n")[0])
    if not (
        call and stack.testers_place and stack.students and stack.students[-1].function == f"Raft.{call[1]}"
    ):
        return failure
    testers = replace(stack, frames=tuple(frame for frame in stack.frames if not frame.is_students))
    return replace(
        failure,
        variant=NIL_RAFT,
        observed=f"the tester itself called {call[1]} on a nil *Raft, at {stack.testers_place}. The tester of 2021 "
        "does that if it crashes a server whose last ApplyMsg it has not handled yet",
        details=stack_text("a goroutine", testers),
        advice=f"this can make a correct Raft fail under go test, too; to be safe, make {call[1]} return if rf == nil",
    )
