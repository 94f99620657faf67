"""Whether a suspended coroutine may still ask a task for its exception.

Here the second call can fail seconds before the first one ends, and its exception is not lost::

    calls = [asyncio.create_task(ask(peer)) for peer in peers]
    for call in calls:
        with suppress(ConnectionError):
            await call

A task that is only kept, as by ``self.tasks.add(task)``, is never asked. The rest of the coroutine's code tells the two
apart. This is slow, and runs only for an exception that would otherwise end the test.
"""

import dis
import gc
from collections import deque
from collections.abc import Iterator
from itertools import pairwise
from types import FrameType
from typing import Any

_KEEPING = frozenset({"add", "add_done_callback", "append", "cancel", "clear", "discard", "remove"})
"""Methods of a task, or of a collection of tasks, that read no result."""
_COLLECTIONS = (list, tuple, set, frozenset, dict, deque, Iterator)
DEPTH = 4
"""Enough for ``zip(peers, calls)``: the zip, its tuple of iterators, one of these, and the list."""


def may_read(coroutine: Any, task: object) -> bool:
    """Whether a coroutine, or one that it awaits, loops over the task or will use a variable that holds it."""
    while (frame := getattr(coroutine, "cr_frame", None)) is not None:
        values = *_looped_over(coroutine, frame), *_values_used_later(frame)
        if any(_holds(value, task, DEPTH) for value in values):
            return True
        coroutine = coroutine.cr_await
    return False


def _looped_over(coroutine: Any, frame: FrameType) -> Iterator[object]:
    """Yield the iterators of running loops. They have no names, so only the garbage collector shows them.

    From Python 3.15 on, a loop over a list or a tuple has no iterator, and holds the sequence itself.
    """
    named = set(map(id, frame.f_locals.values()))
    for value in gc.get_referents(coroutine):
        if isinstance(value, Iterator) or (isinstance(value, list | tuple) and id(value) not in named):
            yield value


def _values_used_later(frame: FrameType) -> Iterator[object]:
    """Yield the local variables and the attributes of ``self`` that the rest of a function uses."""
    variables = frame.f_locals
    attributes = getattr(variables.get("self"), "__dict__", {})
    for instruction, following in pairwise(_rest_of(frame)):
        if following.opname in ("LOAD_ATTR", "LOAD_METHOD") and following.argval in _KEEPING:
            continue
        names = instruction.argval
        if instruction.opname == "LOAD_ATTR":
            yield attributes.get(names)
        elif "LOAD_FAST" in instruction.opname or instruction.opname in ("LOAD_DEREF", "LOAD_CLOSURE"):
            # From Python 3.13 on, one instruction can load two variables.
            yield from map(variables.get, names if isinstance(names, tuple) else (names,))


def _rest_of(frame: FrameType) -> list[dis.Instruction]:
    """Return the instructions after the present one, and those of the loops around it."""
    code = list(dis.get_instructions(frame.f_code))
    loops = [
        each.argval
        for before, each in pairwise(code)
        # From Python 3.12 on, each await has a handler at the function's end, which jumps back and is no loop.
        if each.offset > frame.f_lasti and "JUMP_BACKWARD" in each.opname and before.opname != "CLEANUP_THROW"
    ]
    # In `for call in calls`, the variable is loaded just before the loop.
    heads = [
        load.offset
        for load, begin, loop in zip(code, code[1:], code[2:], strict=False)
        if begin.opname == "GET_ITER" and loop.offset in loops
    ]
    first = min([frame.f_lasti, *loops, *heads])
    return [each for each in code if each.offset >= first]


def _holds(value: object, task: object, depth: int) -> bool:
    if value is task:
        return True
    parts = gc.get_referents(value) if depth and isinstance(value, _COLLECTIONS) else ()
    return any(_holds(part, task, depth - 1) for part in parts)
