"""A command names its Go, announces a long build, counts its time, and refuses early."""

import re
import time

import pytest
from packages import LAB, needs_go

from raftkit.cli.commands import run
from raftkit.model import Clock, RunMode
from raftkit.model.harshness import Harshness
from raftkit.support.processes import stats
from raftkit.worlds import go
from raftkit.worlds.go import _go_command, _toolchain, library_mark, toolchain_for, use_version, why_chosen

pytestmark = needs_go

each_command = pytest.mark.parametrize("command", ["test", "gotest", "stress -n 1"])


@pytest.fixture
def run_lab(command, tmp_path, monkeypatch):
    """Run a test as if nothing had been built yet. A cache that is really empty would cost a minute."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(go, "library_mark", lambda *_: tmp_path / "mark")
    return lambda *more: run([*command.split(), "TestInitialElection2A", "--impl", str(LAB), "-j1", *more])


@pytest.mark.nightly
@each_command
def test_only_the_first_build_is_announced_and_each_run_names_its_go(run_lab, capsys):
    for seed, is_first in (("1", True), ("2", False)):
        assert run_lab("--seed", seed) == 0
        out, err = capsys.readouterr()
        assert ("later builds are quick" in err) == is_first
        assert out.splitlines()[1].startswith(f"using {toolchain_for(LAB / 'src').version}, because ")


@pytest.mark.slow
@each_command
def test_the_last_line_counts_from_the_start_of_the_command(run_lab, capsys, monkeypatch):
    monkeypatch.setattr(stats, "_beginnings", [time.monotonic() - 36_000])
    assert run_lab() == 0
    assert re.search(r" (36\d{3}\.\d s|10 ?h.*) real", capsys.readouterr().out.splitlines()[-1])


@pytest.mark.slow
@each_command
def test_a_missing_c_compiler_is_reported_before_anything_is_built(run_lab, tmp_path, capsys, monkeypatch):
    monkeypatch.setattr(_go_command, "which", lambda _: None)
    run_go = _go_command._run

    def only_list(words, *more):
        if words[1] != "list" or "-export" in words:
            pytest.fail("a build has begun")
        return run_go(words, *more)

    monkeypatch.setattr(_go_command, "_run", only_list)
    monkeypatch.setattr("raftkit.worlds.go._helpers.cached", lambda *_: pytest.fail("a helper is needed"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    assert run_lab("--race") == 4
    assert "no C compiler" in capsys.readouterr().err


def test_the_race_detector_and_the_real_clock_have_a_first_build_of_their_own():
    modes = [
        RunMode(),
        RunMode(condition=Harshness.INJECTED_PAUSES),
        RunMode(race=True),
        RunMode(clock=Clock.REAL),
    ]
    plain, harsh, *others = (library_mark(toolchain_for(LAB / "src"), mode) for mode in modes)
    assert plain == harsh
    assert len({plain, *others}) == 3


def test_a_stored_run_is_not_taken_for_the_users_setting(monkeypatch):
    toolchain = toolchain_for(LAB / "src")
    monkeypatch.setattr(_toolchain, "_recorded_versions", set())
    monkeypatch.setenv("GOTOOLCHAIN", toolchain.version)
    assert "GOTOOLCHAIN" in why_chosen(toolchain, None)
    use_version(toolchain.version)
    assert "stored session" in why_chosen(toolchain, None)
