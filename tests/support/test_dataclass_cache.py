"""Dataclasses get their compiled methods from a cache, and are the same with any cache or without one."""

import dataclasses
import os
import sys
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest

from raftkit.support import dataclass_cache
from raftkit.support.dataclass_cache import cached_dataclass_methods

MODULE = """
from dataclasses import dataclass

@dataclass(frozen=True, slots=True)
class Entry:
    term: int
    {second}: str = {default!r}
"""


@pytest.fixture(autouse=True)
def cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    return tmp_path / "raftkit"


def compiles(name: str = "raftkit.example", second: str = "command", default: str = "x") -> bool:
    """Import a module as a command does, check its class, and return whether the cache had to compile a text."""
    compiled = []

    def counting(source: str, *arguments: Any, **options: Any) -> Any:
        compiled.append(source)
        return compile(source, *arguments, **options)

    module = ModuleType(name)
    with pytest.MonkeyPatch.context() as patch, cached_dataclass_methods():
        patch.setitem(sys.modules, name, module)
        patch.setattr(dataclass_cache, "compile", counting, raising=False)
        exec(MODULE.format(second=second, default=default), vars(module))
    entry = module.Entry
    assert repr(entry(1)) == f"Entry(term=1, {second}={default!r})"
    assert len({entry(1), entry(1), entry(2)}) == 2
    with pytest.raises(dataclasses.FrozenInstanceError):
        entry(1).term = 2
    return bool(compiled)


def test_the_second_command_compiles_nothing_and_writes_nothing(cache: Path) -> None:
    assert compiles()
    (file,) = cache.iterdir()
    written = file.stat().st_ino
    assert not compiles()
    assert file.stat().st_ino == written
    assert "exec" not in vars(dataclasses)


def test_a_changed_class_never_gets_the_old_methods() -> None:
    assert compiles()
    assert not compiles(default="y")  # a default is no part of the text
    assert compiles(second="value")


def test_the_classes_of_an_implementation_are_not_kept(cache: Path) -> None:
    assert not compiles(name="raft")
    assert not cache.exists()


@pytest.mark.parametrize(
    "damage",
    [lambda data: b"", lambda data: data[:-9], lambda data: data[:-99] + bytes(90) + data[-9:]],
    ids=["empty", "cut off", "zeros"],
)
def test_a_damaged_cache_is_replaced(cache: Path, damage: Any) -> None:
    assert compiles()
    (file,) = cache.iterdir()
    file.write_bytes(damage(file.read_bytes()))
    assert [compiles(), compiles()] == [True, False]


def test_the_cache_of_another_user_is_not_run(monkeypatch: pytest.MonkeyPatch) -> None:
    assert compiles()
    other = os.geteuid() + 1
    monkeypatch.setattr(os, "geteuid", lambda: other)
    assert compiles()


def test_a_full_cache_begins_anew(monkeypatch: pytest.MonkeyPatch) -> None:
    assert compiles()
    monkeypatch.setattr(dataclass_cache, "MOST_TEXTS", 1)
    assert compiles()


def test_a_cache_folder_that_cannot_be_made_only_costs_time(cache: Path) -> None:
    cache.write_text("a file in the folder's place")
    assert [compiles(), compiles()] == [True, True]
