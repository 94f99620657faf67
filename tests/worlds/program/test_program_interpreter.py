"""The first line of a script names an interpreter, which must exist and be visible in the sandbox."""

import pytest

from raftkit.errors import ContractError
from raftkit.model import Limits
from raftkit.worlds.program._process import SYSTEM_TOOLS, ProgramProcess, tools_of


def test_a_missing_interpreter_is_refused(tmp_path):
    (script := tmp_path / "raft").write_text("#!./missing\n")
    script.chmod(0o755)
    with pytest.raises(ContractError, match="raft cannot be run") as refused:
        ProgramProcess(script, Limits(), None)
    assert refused.value.found == "no interpreter of that name"


@pytest.mark.parametrize(("first_line", "is_script"), [("#!env ruby -w", True), ("# ruby", False)])
def test_a_script_sees_the_installation_of_its_interpreter(tmp_path, monkeypatch, first_line, is_script):
    ruby = tmp_path.resolve() / "installed" / "bin" / "ruby"
    ruby.parent.mkdir(parents=True)
    ruby.touch(0o755)
    monkeypatch.setenv("PATH", str(ruby.parent))
    (script := tmp_path / "raft").write_text(f"{first_line}\n")
    assert tools_of(script) == [*SYSTEM_TOOLS, *([str(ruby), str(ruby.parents[1])] if is_script else [])]
