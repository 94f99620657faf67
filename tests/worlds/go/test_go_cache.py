"""The cache gives out no damaged program, and does not grow without end."""

import os
import time

import pytest

from raftkit.course.go.command import packaged_go
from raftkit.errors import ContractError, MachineFault
from raftkit.worlds.go import BuildInputs, build_from_one_source, cache, cached, find_toolchain
from raftkit.worlds.go._cache import MEASURED, MOST_PROGRAMS, SIZE_VARIABLE, notes_file, trim_cache
from raftkit.worlds.go._go_command import run_go


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setenv(SIZE_VARIABLE, "1MB")
    return cache()


def put(file, minutes_old, size=400_000):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(bytes(size))
    os.utime(file, (0, time.time() - 60 * minutes_old))
    return file


@pytest.mark.parametrize(
    ("damage", "builds"),
    [
        pytest.param(lambda program: None, 1, id="none"),
        pytest.param(lambda program: os.truncate(program, 2), 2, id="cut"),
        pytest.param(lambda program: program.write_text("wh0le"), 2, id="same size"),
        pytest.param(lambda program: program.chmod(0o600), 2, id="not executable"),
        pytest.param(lambda program: program.unlink(), 2, id="removed"),
        pytest.param(lambda program: notes_file(program).write_text(""), 2, id="notes"),
        pytest.param(lambda program: os.truncate(next(program.parent.glob("*.inputs")), 9), 2, id="record"),
    ],
)
def test_a_damaged_program_is_built_again(folder, damage, builds):
    made = []

    def make(_, built):
        made.append(built.write_text("whole"))
        built.chmod(0o700)
        return b"note"

    damage(cached("", (), BuildInputs(), make))
    program = cached("", (), BuildInputs(), make)
    assert (program.read_text(), notes_file(program).read_text(), len(made)) == ("whole", "note", builds)


def test_a_lab_that_changes_during_every_build_is_refused_but_a_busy_log_beside_it_is_not(tmp_path):
    source = put(tmp_path / "raft.go", 0, 1)
    with pytest.raises(ContractError, match=r"raft\.go"):
        build_from_one_source(tmp_path, lambda _: put(source, 0, source.stat().st_size + 1))
    assert build_from_one_source(tmp_path, lambda _: put(tmp_path / f"{time.time_ns()}.log", 0)).exists()


def test_the_oldest_files_of_all_kinds_leave_until_the_rest_fits(folder):
    ages = {
        "objects/0a/old-d": 500,
        "syntax/old": 400,
        "old.world": 300,
        "objects/0b/new-d": 200,
        "new.world": 100,
    }
    files = [put(folder / name, age) for name, age in ages.items()]
    trim_cache(folder)
    assert [file.exists() for file in files] == [False, False, False, True, True]


def test_what_a_running_command_may_need_stays(folder):
    """Go may have used an object just now although its time is 50 minutes ago."""
    files = [put(folder / name, age, 2_000_000) for name, age in (("objects/0a/a-d", 50), ("a.world", 10))]
    trim_cache(folder)
    assert all(file.exists() for file in files)
    assert files[0].stat().st_mtime <= time.time() - 3600  # so Go will mark its next use


def test_only_the_newest_programs_stay(folder):
    files = [put(folder / f"{age}.world", age, 1) for age in range(MOST_PROGRAMS + 1)]
    trim_cache(folder)
    assert [file for file in files if not file.exists()] == files[-1:]


def test_the_cache_is_not_measured_after_every_build(folder):
    trim_cache(folder)
    old = put(folder / "old.world", 100, 2_000_000)
    trim_cache(folder)
    assert old.exists()
    put(folder / MEASURED, 4, 0)
    trim_cache(folder)
    assert not old.exists()


def test_a_size_that_is_none_is_refused_before_the_build(folder, monkeypatch):
    monkeypatch.setenv(SIZE_VARIABLE, "much")
    with pytest.raises(MachineFault, match="'much' is not a size"):
        cached("", (), BuildInputs(), lambda *_: pytest.fail("a build has begun"))


def test_the_folder_of_a_killed_build_is_removed_and_that_of_a_running_build_stays(folder):
    (folder / "gone.world").symlink_to("nowhere")  # as if another command had just removed it
    for name in ("build-killed", "go-build1", "build-running"):
        (folder / name).mkdir()
    os.utime(folder / "build-killed", (0, 0))
    os.utime(folder / "go-build1", (0, 0))
    trim_cache(folder)
    assert [path.name for path in folder.glob("*build*")] == ["build-running"]


@pytest.mark.skipif(not packaged_go(), reason="no Go toolchain here")
@pytest.mark.parametrize("is_users_own", [False, True])
def test_go_removes_a_package_of_last_week_only_from_the_users_own_cache(
    folder, tmp_path, monkeypatch, is_users_own
):
    objects = tmp_path / "own" if is_users_own else folder / "objects"
    monkeypatch.delenv("GOCACHE", raising=False)
    if is_users_own:
        monkeypatch.setenv("GOCACHE", str(objects))
    old = put(objects / "00" / f"{0:064}-d", 7 * 24 * 60, 1)
    (objects / "trim.txt").write_text(str(int(old.stat().st_mtime)))
    assert run_go([find_toolchain().go, "build", "internal/goos"], tmp_path) == (0, "")
    assert old.exists() != is_users_own


@pytest.mark.parametrize("value", ["", "cache", "./cache", "~/cache"])
def test_a_cache_folder_that_is_not_absolute_is_ignored(tmp_path, monkeypatch, value):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    monkeypatch.setenv("XDG_CACHE_HOME", value)
    assert cache() == tmp_path.resolve() / "home/.cache/raftkit/go"
