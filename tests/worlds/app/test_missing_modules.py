"""raftkit never advises installing a module of the user's own, and its advice on such a module works."""

import pytest
from app_runs import AGREE, changed_example, run_steps, write_adapter

from raftkit.commands.new_app_adapter import read_project
from raftkit.errors import ContractError
from raftkit.model import Verdict
from raftkit.worlds.missing_modules import NOT_FOUND, advice_on_import

INSTALL, MOVE = "install it", "Move the Procfile to ../,"
LAYOUTS = {
    "below": ("own", "app/lib/own.py", "PYTHONPATH=lib "),
    "above": ("own", "own/node.py", MOVE),
    "two levels above": ("own", "../own.py", "Move the Procfile to ../../,"),
    "beside": ("own", "lib/own.py", "PYTHONPATH=lib "),
    "the Procfile's folder": ("app", "", MOVE),
    "far away in the repository": ("own", ".git/HEAD a/b/own.py", "PYTHONPATH=a/b "),
    "in another repository": ("own", "app/.git/HEAD other/own.py", INSTALL),
    "a folder of data": ("own", "app/own/a.json", INSTALL),
    "a file that is named after its package": ("grpc", "app/transport/grpc.py", "grpcio"),
    "a wrong name in an own package": ("own.nod", "app/own/node.py", "correct the import"),
    "generated in another folder": ("kv_pb2", "app/protos/kv_pb2.py", "PYTHONPATH=protos "),
    "nowhere": ("own", "", INSTALL),
}


@pytest.mark.parametrize(("module", "files", "advised"), LAYOUTS.values(), ids=LAYOUTS)
def test_only_a_foreign_module_is_installed(tmp_path, module, files, advised):
    top = tmp_path / "top"
    for name in ("app/node.py", *files.split()):
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).touch()
    (top / "app/node.py").write_text(f"import {module}\nimport socket\nserver.listen()")
    advice = advice_on_import(NOT_FOUND.format(module), top / "app")
    assert advised in advice
    assert (INSTALL in advice) == (advised in (INSTALL, "grpcio"))
    assert read_project(top / "app").missing == ([module] if advised == INSTALL else [])


def test_a_file_that_imports_its_own_name_does_not_replace_that_package(tmp_path):
    (tmp_path / "app/storage").mkdir(parents=True)
    (tmp_path / "app/storage/redis.py").write_text("import redis")
    assert INSTALL in advice_on_import(NOT_FOUND.format("redis"), tmp_path / "app")


@pytest.mark.slow
@pytest.mark.sandbox
def test_the_advice_on_a_module_that_isolation_hides_works(child, tmp_path):
    top = tmp_path / "top"
    app = changed_example(top / "app", "with_tcp", {"import json": "import json, own"})
    (top / "lib").mkdir()
    (top / "lib/own.py").touch()
    with pytest.raises(ContractError, match="imports own") as refused:
        run_steps(child, app, AGREE, isolate=True)
    assert all(step in refused.value.advice for step in (MOVE, "python app/FILE", "PYTHONPATH=lib "))

    adapter = (app / "raftkit_adapter.py").rename(top / "raftkit_adapter.py")
    adapter.write_text(adapter.read_text().replace("node.py", "app/node.py"))
    write_adapter(top, "def env(self): return {'PYTHONPATH': 'lib'}")
    assert run_steps(child, top, AGREE, isolate=True).verdict is Verdict.PASSED
