"""What a traceback and a print would tell of a crash: the implementation's own callers, and its last words."""

from pathlib import PurePath

from raftkit.model import Failure
from raftkit.model.failure_kinds import is_crash
from raftkit.model.stack_text import StackFrame, crash_stack, first_stack
from raftkit.report.failure.source_listing import path_from_here
from raftkit.support.paths import is_library_file
from raftkit.support.processes.crash_output import last_output_in

MOST_FRAMES = 8
"""Of a deeper stack, the row has both ends. ``raftkit why`` has all of it."""


def own_frames(failure: Failure) -> list[StackFrame]:
    """Return the implementation's own frames in the first stack that the failure shows, the innermost first."""
    if failure.kind == "TestFailed" and failure.where and failure.where.suite.endswith(".go"):
        return []  # the stack is that of a lab's own tester
    if failure.blame and failure.kind == "TestLimitExceeded":
        return []  # the first stack is that of any thread
    is_suite = failure.where is not None and not failure.where.suite.endswith(".go")
    if failure.kind == "TestLimitExceeded" and is_suite and not failure.any_evidence.unreturned_call:
        return []  # the test did not wait for the implementation, so no thread has held it up
    read = crash_stack if is_crash(failure.kind) else first_stack
    return [*filter(_is_own, read(failure.details, failure.thread_lines))]


def _is_own(frame: StackFrame) -> bool:
    if frame.function:
        return not (is_library_file(frame.file) or frame.file.startswith("<"))
    from raftkit.course.go.course_files import is_course_file  # only a Go lab needs it

    return not is_course_file("/".join(PurePath(frame.file).parts[-2:]))


def code_of(failure: Failure, implementation: str = "") -> str:
    """Return a stack's innermost own line and its callers: a small function is often right, but asked for too much."""
    frames = [*dict.fromkeys(own_frames(failure))]  # a recursion repeats its lines
    if failure.kind == "DataRace":  # two threads: neither calls the other
        frames = frames[:1]
    left_out, half = len(frames) - MOST_FRAMES, MOST_FRAMES // 2
    places, file = [], ""
    for frame in frames[:half] + frames[-half:] if left_out > 0 else frames:
        start = "line " if frame.file == file else f"{path_from_here(frame.file, implementation)}:"
        places.append(start + frame.line + (f" in {frame.function}" if frame.function else ""))
        file = frame.file
    if left_out > 0:
        places.insert(half, f"{left_out} more")
    return ", called at ".join(filter(None, ("".join(places[:1]), ", ".join(places[1:]))))


def stack_beside_code(failure: Failure, implementation: str = "") -> str:
    """Return the stack of a crash, unless it has only the marked line."""
    if failure.code is None or not is_crash(failure.kind):
        return ""
    marked = PurePath(failure.code.file).name, str(failure.code.line)
    has_more = any((PurePath(each.file).name, each.line) != marked for each in own_frames(failure))
    return code_of(failure, implementation) if has_more else ""


def last_words(failure: Failure, most: int) -> list[str]:
    """Return the last lines that were printed before a crash or an exit."""
    lines = [line for line in last_output_in(failure.details) or failure.last_output if line.strip()]
    if len(lines) > most and last_output_in(failure.details):
        # Node and Java indent the frames of a stack, which would push the error above them out of view.
        lines = [line for line in lines if not line[0].isspace()] or lines
    return [line.strip() for line in lines[-most:]]
