"""Finding a key/value service in Go, and the Raft below it."""

import shutil
from pathlib import Path

import pytest

from raftkit.contract import DataModel, default_implementation, locate
from raftkit.errors import ContractError
from raftkit.support.paths import impls_dir

OLD, NEW = impls_dir() / "go/2022/src", impls_dir() / "go/2025/src"


@pytest.mark.parametrize("named", ["", "raft1", "kvraft1", "kvraft1/rsm", "kvraft1/client.go"])
def test_any_folder_of_a_lab_leads_to_its_service(named: str) -> None:
    location = locate(str(NEW / named), service=True)
    assert location.service is not None
    assert (location.service.model, location.spec) == (DataModel.VERSIONS, str(NEW / "kvraft1/server.go"))
    assert location.service.raft == locate(str(NEW))
    assert locate(location.spec) == location


def test_only_its_own_folder_means_the_service_by_itself() -> None:
    service = locate(default_implementation(OLD / "kvraft"), cwd=OLD / "kvraft").service
    assert service is not None
    assert service.model is DataModel.APPEND
    assert locate(default_implementation(OLD), cwd=OLD).service is None


def test_a_copy_and_a_server_without_raft_are_passed_over(tmp_path: Path) -> None:
    source = shutil.copytree(OLD, tmp_path / "src")
    shutil.copytree(source / "kvraft", source / "backup")
    (source / "kvsrv").mkdir()
    (source / "kvsrv/server.go").write_text("package kvsrv\n\nfunc StartKVServer() {}\n")
    assert locate(str(source), service=True).spec == str(source / "kvraft/server.go")
    (source / "kvraft").rename(source / "mine")
    with pytest.raises(ContractError, match="several implementations"):
        locate(str(source), service=True)
    for name in ("mine", "backup"):
        shutil.rmtree(source / name)
    with pytest.raises(ContractError, match="no key/value service"):
        locate(str(source), service=True)
