"""Tracebacks and stacks of an implementation's threads, formatted for its author."""

import dis
import inspect
import linecache
import re
import sys
import traceback
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from itertools import count, groupby, islice
from pathlib import Path
from types import FrameType, MemberDescriptorType, ModuleType, TracebackType
from typing import Any

from raftkit.model import Code, CodeBasis, SourceLine
from raftkit.model.evidence import RaisedException
from raftkit.simulator import Kernel, Task, is_in_network_package
from raftkit.support.paths import is_harness_frame, is_stdlib_file
from raftkit.support.text import pluralize
from raftkit.worlds.python._current_folder import current_folder

_ADDRESS = re.compile(r" at 0x[0-9a-fA-F]+")
MAX_TEXT = 8_000
ROOM = 4
"""How many characters are read for each one shown: an address shrinks from at most 22 characters to 7."""
MAX_FRAMES = 30
MAX_VALUES = 6
_NAMES = re.compile(r"(?<![\w.])[A-Za-z_]\w*(?:\.\w+)*")
_MEMBERS = vars(BaseExceptionGroup)["exceptions"]
"""Reads the exceptions of a group without running code of its subclass."""
_LARGEST = 1 << 64
_SIZED = (list, dict, set, tuple, deque)


def without_addresses(text: str) -> str:
    """Text in which no object's address appears: it would differ from run to run."""
    return _ADDRESS.sub(" at 0x…", text) if " at 0x" in text else text


def encodable(text: str) -> str:
    """Text without lone surrogates, which no trace can hold."""
    return text if text.isascii() else text.encode("utf-8", "backslashreplace").decode()


def clip(text: str, limit: int = MAX_TEXT) -> str:
    """Text of bounded length."""
    return text if len(text) <= limit else text[:limit] + f"… ({len(text) - limit} more characters)"


def first_in_group(error: BaseException) -> BaseException:
    """Return the first exception in a group, such as a ``TaskGroup`` raises; any other exception as it is."""
    while isinstance(error, BaseExceptionGroup):
        error = _MEMBERS.__get__(error)[0]
    return error


def causes(error: BaseException | None) -> Iterator[BaseException]:
    """Yield an exception, and then its causes or contexts. A group stands for its first exception."""
    for _ in range(MAX_FRAMES):
        if error is None:
            return
        error = first_in_group(error)
        yield error
        error = error.__cause__ or error.__context__


def stems_from(error: BaseException | None, kind: type[BaseException]) -> bool:
    """Whether an exception, or one of its causes or contexts, is of the given class."""
    return any(isinstance(each, kind) for each in causes(error))


def type_name(value: object) -> str:
    """Return the name of a value's class, clipped: the implementation may make it arbitrarily long."""
    return clip(encodable(type(value).__name__), 200)


def presentable(text: str, limit: int = MAX_TEXT) -> str:
    """An implementation's text as a trace shows it: no addresses, no lone surrogates, of bounded length.

    A huge text is cut before it is searched. Enough remains for ``limit`` characters, however much the
    addresses shrink.
    """
    if len(text) <= limit and text.isascii() and " at 0x" not in text:
        return text  # the common case
    if len(text) > ROOM * limit:
        return encodable(without_addresses(text[: ROOM * limit]))[:limit] + "… (much more)"
    return clip(encodable(without_addresses(text)), limit)


def safe_str(value: object, limit: int = MAX_TEXT) -> str:
    """Return ``str(value)``, even if the implementation's ``__str__`` raises or returns a huge text."""
    try:
        return presentable(str(value), limit)
    except BaseException:
        return f"<{type_name(value)} that cannot be shown>"


def safe_repr(value: object, limit: int = 200) -> str:
    """Return ``repr(value)``, even if the implementation's ``__repr__`` raises or returns a huge text."""
    try:
        return presentable(repr(value), limit)
    except BaseException:
        return f"<{type_name(value)} that cannot be shown>"


def describe_error(error: BaseException) -> tuple[str, str, RaisedException]:
    """One line that says what was raised, the traceback through the implementation's own code, and both as data."""
    kind, hint = type_name(error), _hidden_module(error)
    text = safe_str(error, 400).replace("\n", " ")
    if (first := first_in_group(error)) is not error:
        # The line goes into the trace, which must stay the same. All else is about the error that matters.
        summary, details, exception = describe_error(first)
        return f"{kind}: {text}", details, RaisedException(summary, exception.values)
    values = _values_of_code(error.__traceback__)
    exception = RaisedException(
        message=text and text + hint,
        values=", ".join(values),
    )
    where = f"    where {exception.values}\n" if values else ""
    details = _format(traceback.walk_tb(error.__traceback__)) + where + _syntax_place(error)
    return (f"{kind}: {text}" if text else kind) + hint, details, exception


def is_missing_compact(error: BaseException) -> bool:
    """Whether ``compact`` of an adapter's base class raised this, because the adapter has no such method."""
    codes = [frame.f_code for frame, _ in traceback.walk_tb(first_in_group(error).__traceback__)]
    return bool(codes) and codes[-1].co_name == "compact" and is_harness_frame(codes[-1].co_filename)


def _hidden_module(error: BaseException) -> str:
    """Return a hint if the error arises because the author's file hides a standard module of that name."""
    name: object = ""
    path: object = ""
    if type(error) is AttributeError and type(error.obj) is ModuleType:
        name, path = error.obj.__dict__.get("__name__"), error.obj.__dict__.get("__file__")
    elif type(error) is ImportError:
        name, path = error.name, error.path
    if type(name) is not str or type(path) is not str or name not in sys.stdlib_module_names:
        return ""
    if not _is_own(path) or not path.endswith(".py"):
        return ""
    return f" ({presentable(short_path(path), 200)} hides Python's own {name}: give it another name)"


def _is_own(filename: str) -> bool:
    return not is_harness_frame(filename) and not is_stdlib_file(filename)


def _values_of_code(last: TracebackType | None) -> dict[str, object]:
    """Return the values in the expression that raised, by their texts: ``0 items in self.log``, ``index = 12``.

    No code of the implementation runs for this.
    """
    while last is not None and last.tb_next is not None:
        last = last.tb_next
    if last is None or not _is_own(last.tb_frame.f_code.co_filename):
        return {}
    code = last.tb_frame.f_code
    line, end_line, start, end = next(islice(code.co_positions(), last.tb_lasti // 2, None))
    if line is None or line != end_line:
        return {}
    expression = linecache.getline(code.co_filename, line).encode()[start:end].decode("utf-8", "replace")
    values: dict[str, object] = {}
    for name in _NAMES.findall(expression):
        value = _value_of(last.tb_frame, name)
        kind = type(value)
        if kind is bool or value is None or (kind is int and abs(value) <= _LARGEST):
            values[f"{name} = {value}"] = value
        elif kind in _SIZED:
            values[f"{pluralize(len(value), 'item')} in {name}"] = value
    return dict(islice(values.items(), MAX_VALUES))


def _value_of(frame: FrameType, name: str) -> Any:
    """Return the value of a variable or field; ``...`` if that would run the implementation's code."""
    variable, *fields = name.split(".")
    value = frame.f_locals.get(variable, ...)
    for each in fields:
        held = inspect.getattr_static(value, each, ...)
        try:
            value = held.__get__(value) if type(held) is MemberDescriptorType else held
        except AttributeError:  # an unset slot
            return ...
    return value


def _syntax_place(error: BaseException) -> str:
    if isinstance(error, SyntaxError) and error.filename:
        return f"{error.filename}:{error.lineno}\n    {(error.text or '').strip()}\n"
    return ""


def stack_of(kernel: Kernel, task: Task) -> str:
    """Format a task's stack, innermost frame last; empty if the task has not begun."""
    if task is kernel.current:
        frame: FrameType | None = sys._getframe(1)
    else:
        frame = task.glet.gr_frame if task.glet is not None else None
    if frame is None:
        return ""
    frames = list(traceback.walk_stack(frame))
    return _format(reversed(frames))


def stack_of_frames(frames: Iterable[FrameType]) -> str:
    """Format the given frames as a stack, innermost last."""
    return _format((frame, frame.f_lineno) for frame in frames)


def _format(frames: Iterable[tuple[Any, int | None]]) -> str:
    """``file:line in function`` and the line itself; library frames only when there is nothing else."""
    listed = [
        (frame.f_code.co_filename, line or frame.f_lineno, frame.f_code.co_name)
        for frame, line in frames
        if not is_harness_frame(frame.f_code.co_filename) and not is_in_network_package(frame)
    ]
    own = [entry for entry in listed if not is_stdlib_file(entry[0])] or listed
    counted = [(entry, sum(1 for _ in repeated)) for entry, repeated in groupby(own)]
    skipped = max(0, len(counted) - MAX_FRAMES)
    lines = [f"({skipped} frames left out)"] if skipped else []
    for (filename, line, name), times in counted[skipped:]:
        lines.append(frame_text(filename, line, name))
        if times > 1:
            lines.append(f"    ({times} times: recursion)")
    return "".join(entry + "\n" for entry in lines)


def frame_text(filename: str, line: int, function: str) -> str:
    """One frame: its place, and the line itself where it can be read."""
    place = f"{short_path(filename)}:{line} in {function}"
    source = linecache.getline(filename, line).strip()
    return f"{place}\n    {source}" if source else place


def definition(cls: type | None, method: str) -> str:
    """Where a method begins, as a frame; empty where that is not known."""
    code = getattr(getattr(cls, method, None), "__code__", None)
    return frame_text(code.co_filename, code.co_firstlineno, method) if code is not None else ""


def short_path(filename: str) -> str:
    """Return a path relative to the current folder, if it lies below it."""
    try:
        return str(Path(filename).relative_to(current_folder()))
    except ValueError:
        return filename


# This part sees the errors that leave an adapter's file. Libraries catch those of their network class, and go on.

MOST_CALLS = 1_000_000  # tracing is slow, and the first error of an adapter comes early


def first_error(file: str, run: Callable[[], object]) -> tuple[str, Code] | None:
    """Return the text and the line of the first unintended error that leaves a file during ``run``."""
    found: list[tuple[str, Code]] = []
    calls, before = count(), sys.gettrace()

    def trace(frame: FrameType, event: str, raised: Any) -> Any:
        frame.f_trace_lines = False
        if found or (event == "call" and next(calls) > MOST_CALLS):
            sys.settrace(None)
        elif event == "exception" and raised[2] and _is_mistake(file, *raised[1:]):
            *_, last = (each for each in traceback.extract_tb(raised[2]) if each.filename == file)
            place: Any = {"file": file.rpartition("/")[2], "line": last.lineno or 0, "function": last.name}
            line = SourceLine(**place, text=presentable(last.line or "", 200))
            found.append((describe_error(raised[1])[0], Code(**place, lines=(line,), basis=CodeBasis.CRASH)))
        return trace

    sys.settrace(trace)
    try:
        run()
    finally:
        sys.settrace(before)
    return found[0] if found else None


def _is_mistake(file: str, error: BaseException, place: TracebackType) -> bool:
    """Not a ``raise``, as for a lost call; not the KeyError of a store's ``get``; nor an error of ``__getattr__``."""
    caller, *frames = (frame for frame, _ in traceback.walk_tb(place))
    while frames and (is_harness_frame(name := frames[-1].f_code.co_filename) or is_stdlib_file(name)):
        frames.pop()
    if not frames or (code := frames[-1].f_code).co_filename != file or caller.f_code.co_filename == file:
        return False
    while place.tb_next and place.tb_frame is not frames[-1]:
        place = place.tb_next
    if dis.opname[code.co_code[place.tb_lasti]] == "RAISE_VARARGS" or code.co_name.startswith("__"):
        return False
    if issubclass(type(error), LookupError | ValueError):
        return not {"send", "call", "apply"}.isdisjoint(code.co_names)
    return issubclass(type(error), AttributeError | NameError | TypeError)
