"""Which package and which tests are meant, in each family of editions."""

from pathlib import Path

import pytest

from raftkit.course.go.text import WITHOUT_GO
from raftkit.errors import ContractError, SuiteError
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.labs import find_package, labs_beside, names_a_lab, raft_beside
from raftkit.runner.gotest.select import lab_with_tests, select_tests

OLD = {"raft": "Election2A", "kvraft": "Basic3A Size3B", "shardctrler": "Basic", "mr": "", "main": ""}
NEW = {
    "raft1": "Election3A",
    "kvsrv1": "Put",
    "kvsrv1/lock": "Nested",
    "kvraft1/rsm": "Basic4A",
    "kvraft1": "Basic4B",
    "shardkv1": "Join5A",
    "shardkv1/shardgrp": "",
    "mr": "Wc",
    "labrpc": "Bytes",
}


def make_course(root: Path, packages: dict[str, str]) -> Path:
    for name, tests in packages.items():
        folder = root / "src" / name
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "code.go").write_text("type Raft struct{}\n" if name.startswith("raft") else "package x\n")
        if tests:
            (folder / "x_test.go").write_text("".join(f"func Test{test}(t) {{}}\n" for test in tests.split()))
    (root / "src" / "go.mod").write_text("module 6.5840\n")
    return root


def find(root: Path, folder: str, lab: str = "") -> Package:
    return find_package(str(root / folder), impls=root, lab=lab)


@pytest.mark.parametrize(
    ("course", "folder", "lab", "expected"),
    [
        (OLD, ".", "", "raft"),
        (OLD, "src", "", "raft"),
        (OLD, "src/main", "", "raft"),
        (OLD, "src/kvraft", "", "kvraft"),
        (OLD, "src/kvraft/code.go", "", "kvraft"),
        (OLD, ".", "shardctrler", "shardctrler"),
        (OLD, "src/kvraft", "raft", "raft"),
        (OLD, "src/mr", "kvraft", "kvraft"),
        (OLD, "src", "./kvraft", "kvraft"),
        (NEW, ".", "kvraft", "kvraft1"),
        (NEW, ".", "kvraft1", "kvraft1"),
        (NEW, "src/raft1", "rsm", "kvraft1/rsm"),
        (NEW, "src/kvsrv1/lock", "", "kvsrv1/lock"),
        (NEW, "src/shardkv1/shardgrp", "", "shardkv1"),
        (NEW, "src/labrpc", "", "labrpc"),
    ],
)
def test_the_package_is_the_one_that_is_named_or_stood_in(
    tmp_path: Path, course: dict[str, str], folder: str, lab: str, expected: str
) -> None:
    package = find(make_course(tmp_path, course), folder, lab)
    assert (package.folder, package.path) == (tmp_path / "src" / expected, f"6.5840/{expected}")


def test_the_other_labs_come_in_the_order_of_the_course(tmp_path: Path) -> None:
    raft = find(make_course(tmp_path, NEW), ".")
    assert list(labs_beside(raft)) == ["kvsrv", "lock", "rsm", "kvraft", "shardkv"]


@pytest.mark.parametrize("course", [OLD, NEW])
@pytest.mark.parametrize(("folder", "lab"), [("src/mr", ""), (".", "mr")])
def test_mapreduce_is_refused(tmp_path: Path, course: dict[str, str], folder: str, lab: str) -> None:
    with pytest.raises(ContractError, match="does not run MapReduce"):
        find(make_course(tmp_path, course), folder, lab)


def test_a_lab_of_another_edition_is_refused_with_those_that_are_there(tmp_path: Path) -> None:
    with pytest.raises(ContractError, match="there is no lab rsm") as raised:
        find(make_course(tmp_path, OLD), ".", "rsm")
    assert "kvraft, shardctrler" in str(raised.value)


def test_no_test_and_no_part_is_taken_for_a_lab() -> None:
    assert all(map(names_a_lab, ["kvraft", "kvsrv1", "lock", "src/raft", "."]))
    assert not any(map(names_a_lab, ["3A", "TestLock", "Basic", "Lock"]))


@pytest.mark.parametrize(
    ("lab", "name", "expected"),
    [
        ("raft", "3A", "TestElection2A"),
        ("kvraft", "3A", "TestBasic3A"),
        ("kvraft", "4b", "TestSize3B"),
        ("kvraft", "TestBasic4A", "TestBasic3A"),
    ],
)
def test_a_part_means_what_it_means_in_the_package(
    tmp_path: Path, lab: str, name: str, expected: str
) -> None:
    package = find(make_course(tmp_path, OLD), ".", lab)
    assert select_tests(WITHOUT_GO.tests(package.folder), [name], package) == [expected]


@pytest.mark.parametrize(
    ("course", "lab", "name", "other"),
    [(OLD, "kvraft", "2A", "raft"), (NEW, "kvraft", "4A", "rsm"), (NEW, "raft", "TestJoin5A", "shardkv")],
)
def test_a_name_of_another_lab_is_refused_with_the_command_for_it(
    tmp_path: Path, course: dict[str, str], lab: str, name: str, other: str
) -> None:
    package = find(make_course(tmp_path, course), ".", lab)
    with pytest.raises(SuiteError, match=f"raftkit gotest {other} {name}"):
        select_tests(WITHOUT_GO.tests(package.folder), [name], package)


@pytest.mark.parametrize(("service", "raft"), [("kvraft", "raft"), ("kvraft1", "raft1")])
def test_of_two_editions_the_imported_raft_counts(service: str, raft: str, tmp_path: Path) -> None:
    source = make_course(tmp_path, OLD | NEW) / "src"
    imports = {"kvraft": "raft", "kvraft1": "kvraft1/rsm", "kvraft1/rsm": "raft1"}
    for name, imported in imports.items():
        (source / name / "code.go").write_text(f'package x\nimport "6.5840/{imported}"\n')
    for name in ("raft", "raft1"):
        (source / name / "make.go").write_text("package raft\nfunc Make() {}\n")
    below = raft_beside(find(source, service))
    assert below is not None
    assert below.path.parent == find(source, service, "raft").folder == source / raft
    assert find(source, raft, "kvraft").folder == source / service


def raft_beside_services(root: Path, course: dict[str, str], code: str = "kv.rf.Start(op)") -> Package:
    for folder in make_course(root, course).glob("src/kvraft*"):
        (folder / "server.go").write_text(f"package x\nfunc Get() {{\n{code}\n}}\n")
    return find(root, "src")


@pytest.mark.parametrize(
    ("course", "names", "lab"),
    [
        (OLD, "3A 3B", "kvraft"),
        (OLD, "3A 3B 3C", None),
        (OLD, "2A", None),
        (OLD, "TestElection3A", None),
        (NEW, "3A", None),
        (NEW, "2A", None),
    ],
)
def test_a_labs_own_name_goes_before_that_of_another_edition(tmp_path, course, names, lab) -> None:
    owner = lab_with_tests(names.split(), raft_beside_services(tmp_path, course))
    assert (owner and owner.folder.name) == lab


def test_parts_of_two_labs_are_refused(tmp_path: Path) -> None:
    with pytest.raises(SuiteError, match="raftkit gotest kvraft 3A"):
        lab_with_tests(["2A", "3A"], raft_beside_services(tmp_path, OLD))


def test_a_service_that_is_still_the_handout_takes_no_name_from_raft(tmp_path: Path) -> None:
    assert lab_with_tests(["3A"], raft_beside_services(tmp_path, OLD, "// call rf.Start() here")) is None
