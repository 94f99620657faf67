"""From a project without an adapter to its first test."""

import re
import sys

import pytest
from app_runs import changed_example
from raftkit_command import run_raftkit
from socket_rafts import socket_raft

from raftkit.cli.commands import run
from raftkit.commands.new_app_adapter import read_project
from raftkit.errors import ContractError
from raftkit.support import installation
from raftkit.support.exit_codes import Exit

PORTS = (5000, 5001, 5002)


@pytest.mark.nightly
@pytest.mark.parametrize(("main", "changes"), [("node.py", {}), ("raft.py", {"CALL_SECONDS = 3.0": "CALL_SECONDS = 3 + int(sys.argv[1])"})])  # fmt: skip
def test_a_project_is_led_to_its_adapter(new_adapter, tmp_path, main, changes):
    adapter = changed_example(tmp_path, "with_grpc", changes) / "raftkit_adapter.py"
    adapter.unlink()
    (tmp_path / "node.py").rename(tmp_path / main)
    refused = run_raftkit("test", "2A", "-j1", cwd=tmp_path)
    assert refused.returncode == 4
    assert "raftkit new --adapter .\n" in refused.stdout + refused.stderr
    assert "_pb2" not in refused.stdout + refused.stderr

    before = set(tmp_path.iterdir())
    new_adapter(tmp_path)
    assert set(tmp_path.iterdir()) - before == {adapter, tmp_path / "Procfile"}
    assert run_raftkit("test", "TestBasicAgree2B", cwd=tmp_path).returncode == 0

    adapter.write_text("mine")
    assert run_raftkit("new", "--adapter", ".", cwd=tmp_path).returncode == 4
    assert adapter.read_text() == "mine"


def test_an_app_that_uvicorn_starts_is_recognised(tmp_path):
    (tmp_path / "store.py").write_text("import json, nobody_has_this as other")
    assert read_project(tmp_path) is None
    (tmp_path / "plot.py").write_text("import nobody_needs_this")
    (tmp_path / "main.py").write_text(
        "from fastapi import FastAPI\nimport store\napi = FastAPI()\n@api.put('/kv/{key}')\n"
    )
    project = read_project(tmp_path)
    assert project.missing == ["nobody_has_this"]
    assert project.makers[0](PORTS).servers[1].command == "uvicorn main:api --port 5001"
    assert project.submits == ['self.http("PUT", "/kv/k", {"value": word})']


def first_draft(folder, code="", readme=""):
    (folder / "node.py").write_text(f"{code}\nimport socket\nserver.listen()")
    (folder / "README.md").write_text(readme)
    return read_project(folder).makers[0](PORTS).servers[1].command.replace("python ", "")


@pytest.mark.parametrize(("shown", "second"), [
    ("python3 node.py n1 8001 n2:8002,n3:8003", "node.py n2 8002 n1:8001,n3:8003"),
    ("$ python node.py 8001 8002 8003 &", "node.py 8002 8001 8003"),
    ("python node.py --id A --port=8000 --peers http://10.0.0.7:8000,http://10.0.0.8:8000 --timeout 5", "node.py --id B --port 8001 --peers http://127.0.0.1:8000,http://127.0.0.1:8002 --timeout 5"),
    ("ID=1 PEERS=2,3 python -m node", "ID=2 PEERS=1,3 -m node"),
    ("python node.py 1 '{1/0}'", "node.py"),
    ("python node.py 7101\npython node.py 7202 --join 7101\npython node.py 7303 --join 7101", "node.py 7202 --join 7101"),
])  # fmt: skip
def test_a_command_in_the_readme_gives_that_of_another_server(tmp_path, shown, second):
    assert first_draft(tmp_path, readme=shown) == second


@pytest.mark.parametrize(("code", "second"), [
    ("p.add_argument('--node-id')\np.add_argument('--port')\np.add_argument('--peers')\np.add_argument('--fast')", "node.py --node-id 1 --port 5001 --peers 127.0.0.1:5000,127.0.0.1:5002"),
    ("me, port = sys.argv[1], int(sys.argv[2])", "node.py 1 5001"),
    ("os.getenv('NODE_ID', 'node1')\nos.environ['NUM_NODES']", "NODE_ID=node2 NUM_NODES=3 node.py"),
])  # fmt: skip
def test_the_options_and_variables_of_the_code_get_values(tmp_path, code, second):
    assert first_draft(tmp_path, code) == second


@pytest.mark.nightly
def test_a_trial_learns_the_ports_the_size_and_the_clock_factor(new_adapter, tmp_path):
    changes = {
        "0.4, 0.8": "6, 9",
        "sys.argv[2:]": "[f'localhost:{7000 + 1000 * i}' for i in range(4)]",
        "python node.py": "",
    }
    (adapter := socket_raft(tmp_path, "udp", changes) / "raftkit_adapter.py").unlink()
    output = new_adapter(tmp_path)
    assert "runs the app" in output
    assert "test 2A 2B --profile library --clock-factor 10" in output
    assert all(each in adapter.read_text() for each in ("cluster_size = 4", '"127.0.0.1:10000"'))
    assert "To do" not in adapter.read_text()


@pytest.mark.slow
def test_the_file_is_written_although_the_trial_fails(tmp_path):
    (tmp_path / "node.py").write_text("import os\nint(os.environ['COLOUR'])\nimport socket\nserver.listen()")
    done = run_raftkit("new", "--adapter", ".", cwd=tmp_path)
    assert (done.returncode, "ValueError" in done.stdout) == (4, True)
    assert "correct the draft in Procfile" in done.stdout
    assert "server0: COLOUR=COLOUR python node.py" in (tmp_path / "Procfile").read_text()
    assert "# To do" in (tmp_path / "raftkit_adapter.py").read_text()

    # The adapter is still as it was written, so a second try may replace it.
    (tmp_path / "Procfile").write_text("a: COLOUR=1 python node.py\nb: python node.py\nc: python node.py")
    again = run_raftkit("new", "--adapter", ".", cwd=tmp_path)
    assert (again.returncode, "Procfile:1" in again.stdout, "NameError" in again.stdout) == (4, True, True)


@pytest.mark.slow
def test_a_foreign_procfile_is_named_and_left_unchanged(tmp_path):
    (tmp_path / "node.py").write_text("import sys\nint(sys.argv[1])\nimport socket\nserver.listen()")
    (tmp_path / "Procfile").write_text("web: gunicorn node:app")
    done = run_raftkit("new", "--adapter", ".", cwd=tmp_path)
    assert (done.returncode, "Procfile:1" in done.stdout) == (4, True)
    assert (tmp_path / "Procfile").read_text() == "web: gunicorn node:app"


@pytest.mark.parametrize("name", [
    "compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml",
    "compose.override.yml", "docker-compose.dev.yml", "docker/docker-compose.yml",
    "docker_compose.yml", "raft-docker-compose.yml", "raft.compose.yml", "docker-compose3.yml",
])  # fmt: skip
def test_with_a_compose_file_raftkit_asks_for_a_procfile_and_writes_nothing(tmp_path, capsys, name):
    (tmp_path / "docker").mkdir()
    (tmp_path / name).write_text("services: {a: {command: python node.py hunter2}}")
    (tmp_path / "node.py").write_text("import socket\nserver.listen()")
    (tmp_path / "README.md").write_text("python node.py 8001 8002 8003")
    before = set(tmp_path.rglob("*"))
    assert run(["new", "--adapter", str(tmp_path)]) == Exit.USAGE
    shown = capsys.readouterr().err
    assert f"does not read {tmp_path / name}" in " ".join(shown.split())
    assert "hunter2" not in shown
    assert set(tmp_path.rglob("*")) == before

    example = re.findall(r"n\d: .*\n", shown)
    (tmp_path / "Procfile").write_text("".join(example))
    assert len(read_project(tmp_path).makers[0](PORTS).servers) == 3


def test_with_a_compose_file_no_draft_replaces_an_invalid_procfile(tmp_path):
    (tmp_path / "compose.yaml").touch()
    (tmp_path / "node.py").write_text("import socket\nserver.listen()")
    (tmp_path / "Procfile").write_text("web: gunicorn node:app")
    with pytest.raises(ContractError) as refused:
        read_project(tmp_path)
    assert refused.value.where.endswith("Procfile:1")


def test_a_project_without_python_is_not_asked_for_a_procfile(tmp_path):
    (tmp_path / "compose.yaml").touch()
    (tmp_path / "main.go").touch()
    assert read_project(tmp_path) is None


@pytest.mark.parametrize("name", ["Dockerfile", "composer.yml"])
def test_another_file_neither_prevents_nor_changes_a_draft(tmp_path, name):
    (tmp_path / name).write_text('ENV TOKEN=hunter2\nCMD ["python", "node.py", "7"]')
    assert first_draft(tmp_path, "port = int(sys.argv[1])") == "node.py 5001"


def test_the_command_to_install_fits_the_installation(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "prefix", str(tmp_path))
    monkeypatch.setattr(sys, "executable", "/my tools/python")
    assert installation.install_command(["grpc"]) == "'/my tools/python' -m pip install grpcio"
    monkeypatch.setitem(sys.modules, "pip", None)
    assert installation.install_command(["grpc"]) == "uv pip install --python '/my tools/python' grpcio"
    (tmp_path / "pipx_metadata.json").touch()
    assert installation.install_command(["grpc"]) == "pipx runpip raftkit-lab install grpcio"
