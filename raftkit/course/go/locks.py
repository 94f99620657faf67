"""Reads from Go text which locks a function holds at a line. Go's race detector does not tell.

A lock counts only if every path to the line holds it. So the answer may lack a lock.
"""

import re
from dataclasses import dataclass

Locks = frozenset[str]
"""Such as ``rf.mu``, or ``rf.mu for reading``."""
FOR_READING = " for reading"
# `rf.mu.Lock()`, or a student's wrapper `rf.lock("ticker")`; the head of `func() {`; and what ends or begins a path.
_STEP = re.compile(
    r"(?P<defer>\bdefer +)?(?:\b(?P<lock>[\w.]{1,99})\.(?i:(?P<reads>r)?(?P<un>un)?lock)\("
    r"|(?P<literal>\bfunc ?\((?:[^{\n]|\{\}){0,300}\{))"
    r"|(?P<branch>\} else\b[^{\n]{0,300}\{|\b(?:case|default)\b)|\b(?:return|continue|break|goto)\b|[{}]"
)


@dataclass(slots=True)
class _Block:
    """A block that is open: the locks before it, and those that all paths out of it hold so far."""

    before: Locks
    after: Locks
    is_function: bool = False
    has_jumped: bool = False


def held_locks(code: str, offset: int, of_caller: Locks, *, is_deferred: bool = False) -> Locks:
    """Return the locks at an offset of bare code. With ``is_deferred``, those of the call that is deferred there."""
    start = code.rfind("\nfunc ", 0, offset) + len("\nfunc ")
    held, until_return = of_caller, of_caller
    blocks = [_Block(held, held)]
    for step in _STEP.finditer(code, start, offset):
        block = blocks[-1]
        if step["literal"]:
            blocks.append(_Block(held, held, is_function=True))
            held = held & until_return if step["defer"] else of_caller
        elif step["defer"]:
            until_return |= held - _released(held, step["lock"])
        elif step["un"]:
            held = _released(held, step["lock"])
        elif step["lock"]:
            held |= {step["lock"] + (FOR_READING if step["reads"] else "")}
        elif step[0] == "{":
            blocks.append(_Block(held, held))
        elif step[0] == "}" or step["branch"]:
            if not (block.has_jumped or block.is_function):
                block.after &= held
            held, block.has_jumped = block.before, False
            if step[0] == "}" and len(blocks) > 1:
                held = blocks.pop().after
        else:
            block.has_jumped = True
            for outer in blocks[:-1] if step[0] in ("break", "goto") else ():
                outer.after &= outer.after if outer.is_function else held
    return held & until_return if is_deferred else held


def _released(held: Locks, lock: str) -> Locks:
    """Functions may have different names for a lock. If the name is unknown, any lock may be meant."""
    kept = frozenset(each for each in held if each.removesuffix(FOR_READING) != lock)
    return frozenset() if kept == held else kept
