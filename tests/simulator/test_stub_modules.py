"""``import`` gives what the implementation has put into ``sys.modules``, as in Python."""

import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

REAL = "import time\nWHICH = 'real'\n"
STUB = "import sys, types\nstub = types.ModuleType('stub')\nstub.WHICH = 'stub'\n"


@pytest.fixture(autouse=True)
def name(tmp_path: Path) -> Iterator[str]:
    """A module's name for one test, because raftkit remembers where a package is installed."""
    name = f"net_{tmp_path.name}"
    yield name
    for each in (name, f"{name}.wire", "gevent"):
        sys.modules.pop(each, None)


def load(lab: Any, root: Path) -> Any:
    return lab.space(lab.kernel(), root).load(root / "raft.py", "raft")


@pytest.mark.parametrize("folder", ["installed", "impl"])
@pytest.mark.parametrize(
    "source",
    [
        "sys.modules['NET'] = stub\nimport NET as got",
        "sys.modules.setdefault('NET', stub)\nimport NET as got",
        "sys.modules['NET'] = types.SimpleNamespace(WHICH='stub')\nimport NET as got",
        "import fake\nsys.modules['NET'] = fake\nimport NET as got",
        "sys.modules['NET.wire'] = stub\nfrom NET import wire as got",
        "sys.modules['NET'] = None\ntry:\n    import NET as got\nexcept ImportError:\n    got = stub",
        "sys.modules['gevent'] = stub\nimport gevent as got",
    ],
)
def test_a_stub_hides_a_package(
    lab: Any, monkeypatch: pytest.MonkeyPatch, name: str, folder: str, source: str
) -> None:
    place = lab.write({f"{name}/__init__.py": REAL, f"{name}/wire.py": REAL}, folder)
    if folder == "installed":
        monkeypatch.syspath_prepend(place)
    root = lab.write({"raft.py": STUB + source.replace("NET", name), "fake.py": "WHICH = 'stub'"})
    assert [load(lab, root).got.WHICH for _ in range(2)] == ["stub", "stub"]


def test_another_implementation_keeps_its_own_module(lab: Any, name: str) -> None:
    files = {f"{name}.py": REAL, "raft.py": f"import {name} as got"}
    plain = lab.write(files, "plain")
    stubbing = lab.write(
        files | {"raft.py": f"{STUB}sys.modules.setdefault('{name}', stub)\n{files['raft.py']}"}
    )
    seen = []
    for root in (plain, stubbing, plain, stubbing):
        seen.append(load(lab, root).got.WHICH)
        lab.close()
    assert seen == ["real", "stub", "real", "stub"]


def test_servers_do_not_share_a_module_that_replaces_its_own_entry(lab: Any, name: str) -> None:
    source = f"{STUB}stub.log = log = []\nsys.modules[__name__] = stub"
    root = lab.write({f"{name}.py": source, "raft.py": f"from {name} import log"})
    assert len({id(load(lab, root).log) for _ in range(3)}) == 3
