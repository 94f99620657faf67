"""Reads from Go's syntax which locks a function holds at a line. Go's race detector does not tell.

A lock counts only if every path to the line holds it. So the answer may lack a lock.
"""

from dataclasses import dataclass

from raftkit.course.go.syntax import GoFile

Locks = frozenset[str]
"""Such as ``rf.mu``, or ``rf.mu for reading``."""
FOR_READING = " for reading"
_OF_LOCKS = ("lock", "rlock", "unlock", "runlock")
"""In small letters: ``rf.mu.Lock()``, or a student's wrapper ``rf.lock("ticker")``."""


@dataclass(slots=True)
class _Block:
    """A block that is open: the locks before it, and those that all paths out of it hold so far."""

    before: Locks
    after: Locks
    is_function: bool = False
    has_jumped: bool = False


def held_locks(file: GoFile, offset: int, of_caller: Locks, *, is_deferred: bool = False) -> Locks:
    """Return the locks at an offset. With ``is_deferred``, those of the call that is deferred there."""
    start = around.start if (around := file.declaration_at(offset)) else offset
    steps = [(at, step, "") for at, step in file.flow if start <= at < offset]
    for call in file.names_in(start, offset):
        lock = call.name.rpartition(".")[0].lstrip(".")
        if lock and call.is_called and call.last.lower() in _OF_LOCKS:
            steps.append((call.start, "defer" if call.role == "defer" else call.last.lower(), lock))
    held, until_return = of_caller, of_caller
    blocks = [_Block(held, held)]
    for _, step, lock in sorted(steps):
        block = blocks[-1]
        if step in ("func", "defer func"):
            blocks.append(_Block(held, held, is_function=True))
            held = of_caller if step == "func" else held & until_return
        elif step == "defer":
            until_return |= held - _released(held, lock)
        elif step.endswith("unlock"):
            held = _released(held, lock)
        elif lock:
            held |= {lock + (FOR_READING if step == "rlock" else "")}
        elif not step:
            blocks.append(_Block(held, held))
        elif step in ("end", "else", "case"):
            if not (block.has_jumped or block.is_function):
                block.after &= held
            held, block.has_jumped = block.before, False
            if step == "end" and len(blocks) > 1:
                held = blocks.pop().after
        elif step != "fallthrough":
            block.has_jumped = True
            for outer in blocks[:-1] if step in ("break", "goto") else ():
                outer.after &= outer.after if outer.is_function else held
    return held & until_return if is_deferred else held


def _released(held: Locks, lock: str) -> Locks:
    """Functions may have different names for a lock. If the name is unknown, any lock may be meant."""
    kept = frozenset(each for each in held if each.removesuffix(FOR_READING) != lock)
    return frozenset() if kept == held else kept
