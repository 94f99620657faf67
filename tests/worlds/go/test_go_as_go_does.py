"""raftkit reads a lab as Go does: the same files, modules and settings. Each test uses the command line."""

import json
import os
import subprocess
from pathlib import Path

import pytest
from raftkit_command import run_raftkit
from variants import NEWER_LAB, copy_lab, needs_go

from raftkit.worlds.go import find_toolchain
from raftkit.worlds.sandbox import isolation_here

pytestmark = [needs_go, pytest.mark.slow, pytest.mark.same_path]
FIRST = "TestInitialElection2A"
ISOLATED = pytest.param(
    "--isolate", marks=pytest.mark.skipif(not isolation_here().files, reason="no isolation")
)


def raftkit(lab: Path, *arguments: str, **settings: object) -> tuple[int, str]:
    """Run a command in a lab, with more environment variables; return its exit code and all its words."""
    environment = os.environ | {name: str(value) for name, value in settings.items()}
    done = run_raftkit(*arguments, cwd=lab, env=environment, timeout=600)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def run(lab: Path, test: str = FIRST, *options: str, **settings: object) -> tuple[int, str]:
    return raftkit(lab, "test", test, "--seed", "1", "-j", "1", *filter(None, options), **settings)


def passes(lab: Path, test: str = FIRST, *options: str, **settings: object) -> str:
    code, said = run(lab, test, *options, **settings)
    assert (code, "PASS 1 passed" in said) == (0, True), said
    return said


def write(folder: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        with (folder / name).open("a") as file:
            file.write(text)


def change(file: Path, old: str, new: str) -> None:
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))


def demands(condition: str, imports: str = "") -> str:
    """A file of the package raft that ends its process unless the condition holds."""
    return (
        f'package raft\n{imports}\nfunc init() {{ if !({condition}) {{ panic("other code was built") }} }}\n'
    )


@pytest.fixture
def lab(tmp_path: Path) -> Path:
    return copy_lab(tmp_path)


@pytest.fixture
def newer_lab(tmp_path: Path) -> Path:
    return copy_lab(tmp_path, NEWER_LAB)


# -- Which files


def test_files_may_begin_with_a_byte_order_mark(lab: Path) -> None:
    for file in (lab / "src/raft").glob("*.go"):
        text = file.read_text()
        file.write_text("\ufeff" + text[text.index("package raft") :])
    passes(lab)
    change(lab / "src/raft/election.go", "\trf.role = leader\n", "\trf.role = leader\n\t_ = rf.peers[9]\n")
    assert run(lab)[0] == 1
    assert list((lab / ".raftkit/runs/last").glob("*/*.states")), "the failure was not watched"


def test_an_editors_lock_file_is_no_source(lab: Path) -> None:
    (lab / "src/raft/.#raft.go").symlink_to("me@host.1234")
    passes(lab)
    assert raftkit(lab, "gotest", FIRST, "--seed", "1")[0] == 0


def test_old_copies_that_go_ignores_decide_nothing(lab: Path) -> None:
    """Their Make has no persister, which would leave out this test."""
    old = (lab / "src/raft/raft.go").read_text().replace("persister *Persister, applyCh", "applyCh")
    copies = {"_old.go": old, "a.go": f"//go:build ignore\n\n{old}", "b.go": f"// +build old\n\n{old}"}
    write(lab / "src/raft", copies)
    passes(lab, "TestPersist12C")


@pytest.mark.nightly
@pytest.mark.parametrize("option", ["", ISOLATED])
def test_go_says_which_files_a_platform_builds(lab: Path, option: str) -> None:
    write(lab / "src/raft", {"a_plan9.go": "package raft\n\nfunc Make(peers []string) {}\n"})
    passes(lab, FIRST, option)


@pytest.mark.sweep(by=[lambda: "any option"])
@pytest.mark.parametrize("option", ["", ISOLATED])
def test_a_change_of_an_embedded_file_is_built(lab: Path, option: str) -> None:
    embeds = 'import _ "embed"\n//go:embed data/setting.txt\nvar setting string\n'
    write(lab / "src/raft", {"x.go": demands('setting == "y"', embeds), "data/setting.txt": "y"})
    passes(lab, FIRST, option)
    write(lab / "src/raft", {"data/setting.txt": "n"})
    assert "other code was built" in run(lab, FIRST, option)[1]


def test_a_service_may_need_a_file_that_imports_testing(newer_lab: Path) -> None:
    """As the course's shardcfg.go does. The tester's own files stay hidden."""
    files = {
        "shardkv1/shardcfg/shardcfg.go": 'package shardcfg\nimport "testing"\ntype Tnum int\nfunc Check(*testing.T) {}\n',
        "kvsrv1/rpc/shards.go": 'package rpc\nimport "6.5840/shardkv1/shardcfg"\nvar Num shardcfg.Tnum\n',
        "kvraft1/test.go": 'package kvraft\nimport "testing"\nfunc check(*testing.T) { missing() }\n',
    }
    write(newer_lab / "src", files)
    passes(newer_lab, "TestBasic4B")


# -- A lab that differs from the course


@pytest.mark.nightly
def test_a_grading_refuses_a_persister_in_which_two_fields_may_be_the_state(lab: Path) -> None:
    change(lab / "src/raft/persistence.go", "persister.SaveRaftState(", "persister.SaveState(")
    assert "raft/ does not compile" in run(lab)[1]
    change(
        lab / "src/raft/persister.go",
        "type Persister struct {",
        "type Persister struct {\n\tsaves int\n\toldState []byte",
    )
    method = "func (p *Persister) SaveState(b []byte) { p.saves++; p.SaveRaftState(b) }\n"
    write(lab / "src/raft", {"persister.go": method})
    passes(lab, "TestPersist12C")
    code, said = run(lab, FIRST, "--replace-persister")
    assert (code, "does not compile" in said, "`raftkit gotest` runs" in said) == (4, False, True)
    assert "raft/ needs Persister.SaveState of its own raft/persister.go, which raftkit replaces" in said


def test_a_slip_that_equals_a_name_of_the_tester_does_not_compile(lab: Path) -> None:
    write(
        lab / "src/raft",
        {"config.go": "package raft\nfunc make_config() {}\n", "x.go": demands("make_config")},
    )
    assert "raft/ does not compile" in run(lab)[1]


def test_a_fifth_parameter_of_make_is_named(lab: Path) -> None:
    change(
        lab / "src/raft/raft.go", "applyCh chan ApplyMsg) *Raft", "applyCh chan ApplyMsg, group int) *Raft"
    )
    code, said = run(lab)
    assert (code, "raftkit_world" in said, "`raftkit gotest` runs" in said) == (4, False, True)
    assert "no function Make with the lab's parameters" in said
    assert "group int" in said


def test_a_labrpc_of_another_module_is_named(lab: Path) -> None:
    change(lab / "src/raft/raft.go", '"6.824/labrpc"', '"lab1/labrpc"')
    code, said = run(lab)
    assert (code, "Make takes a type from lab1/labrpc" in said) == (4, True), said


@pytest.mark.nightly
def test_the_only_field_beside_an_entrys_term_is_its_command(lab: Path) -> None:
    """So the check that a follower saves its entries can read them."""
    for file in (lab / "src/raft").glob("*.go"):
        text = file.read_text().replace(").Command", ").Data").replace("].Command", "].Data")
        file.write_text(text.replace("Command: command}", "Data: command}"))
    change(lab / "src/raft/log.go", "\tCommand ", "\tData ")
    change(lab / "src/raft/replication.go", "[offset:]...)\n\t\trf.persist()\n", "[offset:]...)\n")
    assert "without saving its log" in run(lab, "TestPersist12C")[1]


# -- Which Go


@pytest.mark.nightly
def test_a_run_is_repeated_with_its_own_go_or_says_that_this_is_missing(lab: Path, tmp_path: Path) -> None:
    """The other Go is ours under another number, and notes its builds."""
    real, folder = find_toolchain(), tmp_path / "other"
    other, path = "go{}.{}.999".format(*real.release), f"{folder}:{os.environ['PATH']}"
    script = f'#!/bin/sh\n[ $1 = env ] || {{ echo $1 >> {folder}/log; exec {real.go} "$@"; }}\n'
    write(folder, {"go": f'{script}{real.go} "$@" | sed "s/^{real.version}/{other}/"\n'})
    (folder / "go").chmod(0o755)
    change(lab / "src/raft/election.go", "\trf.role = leader\n", "")
    assert run(lab, GOTOOLCHAIN=other, PATH=path)[0] == 1
    (result,) = (lab / ".raftkit/runs/last").glob("*/result.json")
    assert json.loads(result.read_text())["recipe"]["implementation"].get("go") == other

    assert f"built with {other}, which is not on PATH" in raftkit(lab, "replay")[1]
    (folder / "log").unlink()
    write(lab / "src/raft", {"raft.go": "// It must be built again.\n"})
    code, said = raftkit(lab, "replay", PATH=path)
    assert (code, "not on PATH" in said, "build" in (folder / "log").read_text()) == (0, False, True)
    repeated = subprocess.run([result.with_name("repeat.sh")], capture_output=True, text=True)
    assert f"{other} is not installed" in repeated.stdout


@pytest.mark.nightly
def test_a_go_of_an_earlier_patch_release_is_passed_over(newer_lab: Path, tmp_path: Path) -> None:
    """It has the timers that this go.mod prefers, but would refuse the go line."""
    real, folder = find_toolchain(), tmp_path / "older"
    refuses = "echo 'go: go.mod requires go >= 1.22.12 (running go 1.22.5)' >&2; exit 1"
    script = f"#!/bin/sh\n[ $1 = env ] || {{ {refuses}; }}\n"
    write(folder, {"go": f'{script}{real.go} "$@" | sed "s/^{real.version}/go1.22.5/"\n'})
    (folder / "go").chmod(0o755)
    change(newer_lab / "src/go.mod", "go 1.22\n", "go 1.22.12\n")
    passes(newer_lab, PATH=f"{folder}:{os.environ['PATH']}")


def test_a_goroot_of_another_go_is_not_believed(lab: Path, tmp_path: Path) -> None:
    write(tmp_path, {"goroot/VERSION": "go1.20\n"})
    passes(lab, GOROOT=tmp_path / "goroot")
    assert raftkit(lab, "gotest", FIRST, "--seed", "1", GOROOT=tmp_path / "goroot")[0] == 0
    assert f"{find_toolchain().version} (" in raftkit(lab, "doctor", GOROOT=tmp_path / "goroot")[1]


@pytest.mark.nightly
def test_the_users_tags_are_followed_and_other_flags_are_named(lab: Path) -> None:
    on, off = (
        f"//go:build {tag}\n\npackage raft\nconst on = {value}\n"
        for tag, value in (("debug", 1), ("!debug", 0))
    )
    write(lab / "src/raft", {"on.go": on, "off.go": off, "x.go": demands("on == 1")})
    assert "other code was built" in run(lab)[1]
    assert "builds without -race of your GOFLAGS" in passes(lab, GOFLAGS="-tags=debug -race -count=1")
    assert raftkit(lab, "gotest", FIRST, "--seed", "1", GOFLAGS="-tags=debug")[0] == 0


# -- Where modules lie

USES = {"src/raft1/x.go": demands("dep.Three() == 3", 'import "example.org/dep"')}
REQUIRES = {"src/go.mod": "\nrequire example.org/dep v1.0.0\n"}
IMPORTS_ONLY = 'package models\nimport _ "example.org/dep"\n'
GO_SUM = "".join(f"example.org/dep v1.0.0{file} h1:{'A' * 43}=\n" for file in ("", "/go.mod"))
THREE_SINCE_1_22 = "var p []*int; for i := 0; i < 3; i++ { p = append(p, &i) }; return *p[0] + *p[1] + *p[2]"


def module(body: str = "return 3") -> dict[str, str]:
    return {
        "go.mod": "module example.org/dep\n\ngo 1.22\n",
        "dep.go": f"package dep\nfunc Three() int {{ {body} }}\n",
    }


def test_the_module_cache_is_where_go_env_has_put_it(newer_lab: Path, tmp_path: Path) -> None:
    write(newer_lab, USES | REQUIRES)
    write(tmp_path / "gopath/pkg/mod/example.org/dep@v1.0.0", module())
    write(tmp_path, {"env": f"GOPATH={tmp_path}/gopath\n"})
    passes(newer_lab, GOENV=tmp_path / "env", GOPATH="", GOMODCACHE="")


@pytest.mark.parametrize("option", ["", ISOLATED])
def test_a_machine_needs_no_module_cache(newer_lab: Path, tmp_path: Path, option: str) -> None:
    """Like a new grader's, for labs that require Porcupine, which only the course's tests import."""
    write(newer_lab, REQUIRES | {"src/go.sum": GO_SUM, "src/models/x.go": IMPORTS_ONLY})
    passes(newer_lab, FIRST, option, GOMODCACHE=tmp_path / "cache")
    assert not (tmp_path / "cache").exists()


@pytest.mark.nightly
@pytest.mark.parametrize("option", ["", ISOLATED])
def test_vendor_goes_before_the_cache_with_its_own_version_of_go(
    newer_lab: Path, tmp_path: Path, option: str
) -> None:
    vendor = {
        "modules.txt": "# example.org/dep v1.0.0\n## explicit; go 1.22\nexample.org/dep\n",
        "example.org/dep/dep.go": module(THREE_SINCE_1_22)["dep.go"],
    }
    write(newer_lab, USES | REQUIRES)
    write(newer_lab / "src/vendor", vendor)
    write(tmp_path / "cache/example.org/dep@v1.0.0", module("return 4"))
    passes(newer_lab, FIRST, option, GOMODCACHE=tmp_path / "cache")


def test_a_workspace_is_followed_and_a_change_in_it_is_built(newer_lab: Path) -> None:
    write(newer_lab, USES | {"go.work": "go 1.22\n\nuse (\n\t./src\n\tdep\n)\n"})
    write(newer_lab / "dep", module())
    passes(newer_lab)
    write(newer_lab / "dep", {"new.go": 'package dep\nfunc init() { panic("a new file") }\n'})
    assert "a new file" in run(newer_lab)[1]
    assert sorted(path.name for path in newer_lab.glob("go.*")) == ["go.work"]
    if isolation_here().files:
        assert "not in isolation" in run(newer_lab, FIRST, "--isolate")[1]


@pytest.mark.nightly
def test_a_module_may_be_replaced_by_a_fork(newer_lab: Path, tmp_path: Path) -> None:
    write(newer_lab, USES | REQUIRES)
    write(newer_lab, {"src/go.mod": "replace example.org/dep => example.org/fork v1.0.1\n"})
    write(tmp_path / "cache/example.org/fork@v1.0.1", module())
    passes(newer_lab, GOMODCACHE=tmp_path / "cache")
