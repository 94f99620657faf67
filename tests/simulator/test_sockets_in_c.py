"""grpcio and pyzmq get the refusal that ``socket`` gets. The tests of a package that is not installed are skipped."""

import importlib
import sys
from pathlib import Path
from typing import Any

import pytest

from raftkit.simulator import guard, unguard


def refusals(lab: Any, imports: str, statement: str) -> list[tuple[str, str]]:
    told: list[tuple[str, str]] = []
    kernel = lab.kernel(step_ns=10_000)
    root = lab.write({"raft.py": f"import {imports}\ntry: {statement}\nexcept PermissionError: pass\n"})
    guard(kernel, lambda what, call: told.append((what, call)))
    try:
        kernel.spawn(lab.space(kernel, root).load, root / "raft.py", "raft", name="main", group=1)
        kernel.run_until(1 << 60)
    finally:
        unguard(kernel)
    return told


@pytest.mark.parametrize(
    ("package", "statement", "call"),
    [
        ("grpc", "grpc.insecure_channel('127.0.0.1:0')", "grpc.Channel()"),
        ("grpc", "grpc.server(None)", "grpc.server()"),
        ("grpc", "grpc.aio.insecure_channel('127.0.0.1:0')", "grpc.aio.Channel()"),
        ("grpc", "grpc.aio.server()", "grpc.aio.server()"),
        ("zmq", "zmq.Context.instance().socket(zmq.PUSH)", "zmq.Socket()"),
    ],
)
@pytest.mark.filterwarnings("ignore::ResourceWarning")  # pyzmq takes the refused socket for an open one
def test_the_real_package_is_refused(lab: Any, package: str, statement: str, call: str) -> None:
    pytest.importorskip(package)
    assert refusals(lab, package, statement) == [("a socket", call)]


def test_only_a_servers_use_of_the_class_is_refused(
    lab: Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A package with the layout of grpcio stands in for it."""
    package = tmp_path / "site" / "grpc"
    package.mkdir(parents=True)
    (package / "__init__.py").write_text("from grpc._channel import Channel\n")
    (package / "_channel.py").write_text("class Channel:\n    def __init__(self, to): self.to = to\n")
    monkeypatch.syspath_prepend(package.parent)
    for name in ("grpc", "grpc._channel"):
        monkeypatch.setitem(sys.modules, name, None)  # so that it is put back as it was
        del sys.modules[name]
    assert refusals(lab, "grpc", "grpc.Channel") == []
    assert refusals(lab, "grpc", "grpc.Channel('peer')") == [("a socket", "grpc.Channel()")]
    assert importlib.import_module("grpc").Channel("peer").to == "peer"
