"""Which locks a line of Go holds. A lock that some path lacks is never named."""

import pytest
from go_reading import parsed

from raftkit.course.go.locks import Locks, held_locks

LOCK, UNLOCK = "rf.mu.Lock()", "rf.mu.Unlock()"


def held(body: str, *of_caller: str, is_deferred: bool = False) -> list[str]:
    """Return the locks at HERE. Each ``|`` is a line break, and the function before has taken a lock."""
    lines = body.replace("|", "\n")
    (file,) = parsed(f"package raft\n\nfunc other() {{\n{LOCK}\n}}\n\nfunc (rf *Raft) f() {{\n{lines}\n}}\n")
    return sorted(held_locks(file, file.text.index("HERE"), Locks(of_caller), is_deferred=is_deferred))


@pytest.mark.parametrize(
    "body",
    [
        f"{LOCK}|HERE",
        f"{LOCK}|defer {UNLOCK}|HERE",
        f"{LOCK}|if a {{|{UNLOCK}|return|}}|HERE",
        f"for {{|{LOCK}|if a {{|{UNLOCK}|continue|}}|HERE|{UNLOCK}|}}",
        f"for {{|{LOCK}|if a {{|{UNLOCK}|break|}}|HERE|{UNLOCK}|}}",
        f"{LOCK}|if a {{|{UNLOCK}|}} else {{|HERE|}}",
        f"{LOCK}|switch a {{|case 1:|{UNLOCK}|case 2:|HERE|}}",
        f"{LOCK}|go func(a interface{{}}) {{|{UNLOCK}|}}()|HERE",
        f"{LOCK}|for a {{|{UNLOCK}|wait()|{LOCK}|}}|HERE",
        f'{LOCK}|// {UNLOCK}|print("{UNLOCK}")|HERE',
        f"{LOCK}|defer {UNLOCK}|defer func() {{|HERE|}}()",
    ],
)
def test_a_lock_on_every_path_is_held(body: str) -> None:
    assert held(body) == ["rf.mu"]


@pytest.mark.parametrize(
    "body",
    [
        "HERE",
        f"{LOCK}|{UNLOCK}|HERE",
        f"if a {{|{LOCK}|}}|HERE",
        f"{LOCK}|if a {{|{UNLOCK}|}}|HERE",
        f"{LOCK}|if a {{|{UNLOCK}|}} else {{|{UNLOCK}|}}|HERE",
        f"{LOCK}|if a {{|{UNLOCK}|}} else {{|return|}}|HERE",
        f"{LOCK}|for {{|if a {{|{UNLOCK}|break|}}|}}|HERE",
        f"{LOCK}|select {{|case <-a:|{UNLOCK}|default:|}}|HERE",
        f"{LOCK}|go func() {{|HERE|}}()",
        f"go func() {{|{LOCK}|}}()|HERE",
        f"{LOCK}|defer func() {{|HERE|}}()|{UNLOCK}",
        f"{LOCK}|rf.unlock()|HERE",
        "rf.clock()|rf.mu.TryLock()|HERE",
    ],
)
def test_a_lock_that_a_path_lacks_is_not_held(body: str) -> None:
    assert held(body) == []


@pytest.mark.slow
def test_a_function_holds_its_callers_lock_until_it_unlocks() -> None:
    assert held("HERE", "kv.mu") == ["kv.mu"]
    assert held("rf.mu.RLock()|HERE", "kv.mu") == ["kv.mu", "rf.mu for reading"]
    assert held(f"{UNLOCK}|HERE", "r.mu") == []


def test_a_deferred_call_holds_the_locks_whose_unlock_was_deferred_before() -> None:
    assert held(f"{LOCK}|defer {UNLOCK}|HERE", is_deferred=True) == ["rf.mu"]
    assert held(f"{LOCK}|HERE|defer {UNLOCK}", is_deferred=True) == []
