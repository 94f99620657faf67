"""From a project without an adapter to its first test."""

import sys

import pytest
from app_runs import changed_example
from raftkit_command import run_raftkit

from raftkit.commands.new_app_adapter import adapter_for
from raftkit.support import installing


@pytest.mark.slow
@pytest.mark.parametrize(("main", "changes"), [("node.py", {}), ("raft.py", {"CALL_SECONDS = 3.0": "CALL_SECONDS = 3 + int(sys.argv[1])"})])  # fmt: skip
def test_a_project_is_led_to_its_adapter(tmp_path, main, changes):
    adapter = changed_example(tmp_path, "with_grpc", changes) / "raftkit_adapter.py"
    adapter.unlink()
    (tmp_path / "node.py").rename(tmp_path / main)
    refused = run_raftkit("test", "2A", "-j1", cwd=tmp_path)
    assert refused.returncode == 4
    assert "raftkit new --adapter .\n" in refused.stdout + refused.stderr
    assert "_pb2" not in refused.stdout + refused.stderr

    before = set(tmp_path.iterdir())
    assert run_raftkit("new", "--adapter", ".", cwd=tmp_path).returncode == 0
    assert set(tmp_path.iterdir()) - before == {adapter}
    assert run_raftkit("test", "TestBasicAgree2B", cwd=tmp_path).returncode == 0

    adapter.write_text("mine")
    assert run_raftkit("new", "--adapter", ".", cwd=tmp_path).returncode == 4
    assert adapter.read_text() == "mine"


def test_an_app_that_uvicorn_starts_is_recognised(tmp_path):
    (tmp_path / "store.py").write_text("import json, nobody_has_this as other")
    assert adapter_for(tmp_path) is None
    (tmp_path / "plot.py").write_text("import nobody_needs_this")
    (tmp_path / "main.py").write_text(
        "from fastapi import FastAPI\nimport store\napi = FastAPI()\n@api.put('/kv/{key}')\n"
    )
    made = adapter_for(tmp_path)
    assert (made.transports, made.missing) == (["HTTP"], ["nobody_has_this"])
    assert '["uvicorn", "main:api", "--port", 5000 + self.me]' in made.text
    assert 'self.http("PUT", "/kv/k", {"value": word})' in made.text


def test_the_command_to_install_fits_the_installation(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "prefix", str(tmp_path))
    monkeypatch.setattr(sys, "executable", "/my tools/python")
    assert installing.install_command(["grpc"]) == "'/my tools/python' -m pip install grpcio"
    monkeypatch.setitem(sys.modules, "pip", None)
    assert installing.install_command(["grpc"]) == "uv pip install --python '/my tools/python' grpcio"
    (tmp_path / "pipx_metadata.json").touch()
    assert installing.install_command(["grpc"]) == "pipx runpip raftkit-lab install grpcio"
