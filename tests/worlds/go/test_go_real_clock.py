"""``--clock real``: told wherever a run is told of, and never said to repeat."""

import json
import subprocess
from pathlib import Path

import pytest
from raftkit_command import run_raftkit
from variants import LAB, ROOT, VARIANTS, make_variant, needs_go

pytestmark = pytest.mark.slow

PYTHON_LAB = str(ROOT / "impls" / "reference")


def raftkit(*words: str, cwd: Path) -> subprocess.CompletedProcess[str]:
    return run_raftkit(*words, cwd=cwd, timeout=300)


@pytest.mark.nightly
@needs_go
def test_a_failure_by_the_real_clock_is_run_once_more_and_not_repeated(tmp_path: Path) -> None:
    """The header, the failure, the JSON file and the commands that need a seed say so."""
    lab = make_variant(VARIANTS["does-not-persist"], tmp_path)
    test = ["TestPersist12C", "--impl", str(lab), "--clock", "real", "--seed", "1", "--json", "r.json"]
    done = raftkit("test", *test, cwd=tmp_path)
    assert done.returncode == 1, done.stdout + done.stderr
    assert "(in real time: the seed does not repeat this run)" in done.stdout
    assert f"\n  again   raftkit test TestPersist12C --impl {lab} --seed 1 --clock=real\n" in done.stdout
    assert "\n  repeat" not in done.stdout
    assert "raftkit shrink" not in done.stdout
    (reported,) = json.loads((tmp_path / "r.json").read_text())["tests"]
    assert reported["clock"] == "real"
    for command in ("replay", "shrink"):
        refused = raftkit(command, cwd=tmp_path)
        assert refused.returncode == 4, refused.stdout
        assert "TestPersist12C ran in real time, so raftkit cannot repeat this run exactly" in refused.stderr


@pytest.mark.parametrize(
    ("words", "said"),
    [
        pytest.param(
            [PYTHON_LAB], "an implementation in Python cannot be run with --clock real", id="python"
        ),
        pytest.param(
            [str(LAB), "--apart"], "cannot be run with --clock real and --apart", id="apart", marks=needs_go
        ),
        pytest.param(
            [str(LAB), "--check-determinism"], "two runs in real time always differ", id="run-twice"
        ),
    ],
)
def test_the_real_clock_is_refused_where_it_cannot_be(words: list[str], said: str, tmp_path: Path) -> None:
    """A sentence and exit code 4."""
    done = raftkit("test", "TestInitialElection2A", "--clock", "real", "--impl", *words, cwd=tmp_path)
    assert done.returncode == 4, done.stdout
    assert said in " ".join(done.stderr.replace("│", " ").split())
