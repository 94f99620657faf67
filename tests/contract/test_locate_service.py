"""How a key/value service is found, and which Raft runs below it."""

from pathlib import Path

import pytest

from raftkit.contract import Location, default_implementation, locate
from raftkit.errors import ContractError
from raftkit.support.paths import impls_dir

RAFT = "class Raft: ...\n"
SERVICE = "class KVServer: ...\nclass Clerk: ...\n"
OURS = {"our kv": impls_dir() / "kv/kv.py", "our raft": impls_dir() / "reference/raft.py"}


def write(folder: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text)


def halves(location: Location) -> tuple[Path, Path]:
    assert location.service is not None
    return location.service.code.path, location.service.raft.path


@pytest.mark.parametrize(
    ("files", "named", "code", "raft"),
    [
        ({"kv.py": SERVICE, "raft.py": RAFT}, ".", "kv.py", "raft.py"),
        ({"kv.py": SERVICE, "mine.py": RAFT}, "kv.py", "kv.py", "mine.py"),
        ({"kv.py": SERVICE, "a.py": RAFT, "b.py": RAFT}, "b.py", "kv.py", "b.py"),
        ({"store.py": SERVICE}, ".", "store.py", "our raft"),
        ({"lab/kv.py": SERVICE}, ".", "lab/kv.py", "our raft"),
        ({"raft.py": RAFT}, ".", "our kv", "raft.py"),
        ({"all.py": RAFT + SERVICE}, ".", "all.py", "all.py"),
        ({"kv.py": "class Server: ...", "raft.py": RAFT}, ".", "kv.py", "raft.py"),
        ({"kv.py": "class Server: ..."}, "kv.py", "kv.py", "our raft"),
    ],
)
def test_a_service_is_found_and_its_spec_finds_it_again(
    tmp_path: Path, files: dict[str, str], named: str, code: str, raft: str
) -> None:
    write(tmp_path, files)
    location = locate(named, cwd=tmp_path, service=True)
    assert halves(location) == (OURS.get(code, tmp_path / code), OURS.get(raft, tmp_path / raft))
    assert locate(location.spec) == location
    assert halves(location.on_reference()) == (halves(location)[0], OURS["our raft"])


def test_a_raft_comes_first_unless_a_service_is_asked_for(tmp_path: Path) -> None:
    write(tmp_path, {"kv.py": SERVICE})
    assert default_implementation(tmp_path) == "kv.py"
    assert locate(".", cwd=tmp_path).service is not None
    write(tmp_path, {"raft.py": RAFT + SERVICE})
    assert default_implementation(tmp_path) == "raft.py"
    assert locate(".", cwd=tmp_path).service is None
    assert default_implementation(tmp_path, service=True) == "kv.py"


def test_raftkit_does_not_choose_between_rafts_below_a_service(tmp_path: Path) -> None:
    write(tmp_path, {"kv.py": SERVICE, "a.py": RAFT, "b.py": RAFT})
    with pytest.raises(ContractError, match="several implementations"):
        locate("kv.py", cwd=tmp_path)


def test_a_raft_that_is_named_by_its_class_has_no_service(tmp_path: Path) -> None:
    write(tmp_path, {"raft.py": RAFT})
    with pytest.raises(ContractError, match="no key/value service"):
        locate("raft.py:Raft", cwd=tmp_path, service=True)
