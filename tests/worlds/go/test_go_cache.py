"""The folder of built programs does not grow without end."""

import os

from raftkit.worlds.go._cache import _clear_out


def test_the_folder_of_a_killed_build_is_removed_and_that_of_a_running_build_stays(tmp_path):
    for name in ("build-killed", "go-build1", "build-running"):
        (tmp_path / name).mkdir()
    os.utime(tmp_path / "build-killed", (0, 0))
    os.utime(tmp_path / "go-build1", (0, 0))
    _clear_out(tmp_path)
    assert [path.name for path in tmp_path.iterdir()] == ["build-running"]


def test_a_program_that_another_build_has_just_removed_is_no_error(tmp_path):
    (tmp_path / "gone.world").symlink_to("nowhere")  # it is listed, but has no time
    (tmp_path / "build-killed").mkdir()
    os.utime(tmp_path / "build-killed", (0, 0))
    _clear_out(tmp_path)
    assert not (tmp_path / "build-killed").exists()
