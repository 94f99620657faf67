"""The first build leaves out what no run needs, and a seed gives the same run without it."""

import pytest
from variants import needs_go

from raftkit.model import Clock, Limits
from raftkit.worlds.go import find_toolchain, run_go, runtime_settings
from raftkit.worlds.go._helpers import build_command, empty_module
from raftkit.worlds.go._isolated_build import run_helper

pytestmark = [needs_go, pytest.mark.slow]

LEFT_OUT = {"encoding/json", "runtime/pprof"}
PRINTS_DRAWS = """package main
import ("os"; "runtime"; _ "testing"; _ "go/parser"; _ "crypto/sha256"; {imports})
func main() {{ os.Exit(int(runtime.RaftkitNow() * 0)) }}
"""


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


def test_those_packages_draw_no_random_number_when_a_program_starts(seen, tmp_path):
    def draws(*packages: str) -> int:
        module, program = tmp_path / "module", tmp_path / "program"
        imports = "; ".join(f'_ "{each}"' for each in packages)
        seen.put(module / "main/main.go", PRINTS_DRAWS.format(imports=imports))
        build = build_command(
            find_toolchain(), Clock.VIRTUAL, seen.save(), module / "go.mod", program, "main"
        )
        assert run_go(build, module) == (0, "")
        settings = runtime_settings(Clock.VIRTUAL, Limits())
        return run_helper(program, [], settings, tmp_path, 60, is_ours=False, isolate=False)[0]

    assert draws() == draws(*LEFT_OUT) < draws("encoding/gob")
