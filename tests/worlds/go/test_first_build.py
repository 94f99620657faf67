"""The first build leaves out what no run needs."""

import pytest
from variants import needs_go

from raftkit.model import Clock
from raftkit.worlds.go import find_toolchain
from raftkit.worlds.go._go_command import run_go
from raftkit.worlds.go._helpers import empty_module

pytestmark = [needs_go, pytest.mark.slow]

LEFT_OUT = {"encoding/json", "runtime/pprof"}


@pytest.fixture
def seen(tmp_path):
    if find_toolchain().release < (1, 27):
        pytest.skip("an older Go keeps these packages")
    return empty_module(find_toolchain(), Clock.VIRTUAL, tmp_path)


def test_a_test_program_needs_neither_json_nor_the_profiler(seen, tmp_path):
    command = [find_toolchain().go, "list", "-deps", "-overlay", str(seen.save())]
    _, listed = run_go([*command, "testing/internal/testdeps"], tmp_path / "module")
    assert "internal/fuzz" in listed.split()
    assert LEFT_OUT.isdisjoint(listed.split())
