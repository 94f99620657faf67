"""The other commands, and how quickly the command line answers."""

import subprocess
import sys
from pathlib import Path

import pytest

import raftkit as package
from raftkit.cli.commands import run


@pytest.mark.slow
def test_help_answers_at_once_and_loads_neither_pytest_nor_the_kernel(raftkit) -> None:
    code = (
        "import sys; from raftkit.cli.commands import run; run(['--help'])\n"
        "assert not {'pytest', 'rich', 'yaml', 'structlog', 'greenlet', 'msgspec', 'distributed'} & set(sys.modules)\n"
        "import time; assert time.process_time() < 3"  # 0.1 s on a quiet machine
    )
    output = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout

    for command in ("test", "suites", "new"):
        assert f"\n  {command} " in output


@pytest.mark.slow
def test_version(raftkit) -> None:
    output = raftkit("--version")

    assert (output.returncode, output.stdout) == (0, f"raftkit {package.__version__}\n")


@pytest.mark.slow
def test_the_launcher_of_a_checkout_is_the_same_command() -> None:
    launcher = Path(package.__file__).parent.parent / "cli.py"
    output = subprocess.run([sys.executable, str(launcher), "--version"], capture_output=True, text=True)

    assert output.stdout == f"raftkit {package.__version__}\n"


@pytest.mark.slow
def test_suites_are_listed(raftkit) -> None:
    output = raftkit("suites", "list")

    assert output.returncode == 0
    for part in ("2A", "2B", "2C", "2D"):
        assert f"\n{part}  " in f"\n{output.stdout}"
    assert "TestFigure82C" in output.stdout


@pytest.mark.slow
def test_the_overview_of_suites_fits_on_one_screen_and_leads_to_every_test(raftkit) -> None:
    lines = raftkit("suites").stdout.splitlines()
    rows = [line.split()[:2] for line in lines[1:-2]]
    listed = [raftkit("suites", "list", suite).stdout for suite, _ in rows]

    assert len(lines) < 24
    assert max(map(len, lines)) <= 80
    assert [text.count("\n  Test") for text in listed] == [int(tests) for _, tests in rows]
    assert "".join(listed) == raftkit("suites", "list").stdout


@pytest.mark.slow
def test_a_test_is_shown_step_by_step(lab, raftkit) -> None:
    lab()
    output = raftkit("suites", "show", "2A.yaml::TestFirst2A")

    assert output.returncode == 0
    assert output.stdout.startswith("TestFirst2A: first\n")
    assert "sleep" in output.stdout


@pytest.mark.slow
def test_suites_are_checked_all_of_them_and_what_is_wrong_says_where(lab, raftkit) -> None:
    folder = lab()
    (folder / "bad.yaml").write_text(
        "part: 2A\ntitle: t\ntests:\n  TestX2A: {title: x, servers: 3, steps: [{jump: 1}]}\n"
    )
    output = raftkit("suites", "check", "bad.yaml", "2A.yaml")

    assert output.returncode == 4
    assert "bad.yaml:4:" in output.stderr
    assert "2A.yaml: ok, 3 tests" in output.stdout


@pytest.mark.slow
def test_windows_is_led_to_wsl() -> None:
    """In a sentence, before anything that Windows lacks is imported."""
    code = (
        "import sys, typer; sys.platform = 'win32'\n"
        "for name in ('fcntl', 'resource', 'termios', 'pwd', 'grp', 'pty', 'tty'): sys.modules[name] = None\n"
        "from raftkit.cli import main; main(['test'])"
    )
    done = subprocess.run(
        [sys.executable, "-c", code], capture_output=True, text=True, timeout=60, check=False
    )
    assert (done.returncode, done.stdout) == (4, "")
    assert "WSL" in done.stderr
    assert len(done.stderr.splitlines()) == 1


@pytest.mark.parametrize(
    ("arguments", "says"),
    [
        (["test", "--resume"], "It is an option of raftkit gotest, raftkit stress, "),
        (["help"], "Use `raftkit --help`"),
        (["run", "2A"], "Use `raftkit test`"),
        (["test", "--parallel", "4"], "--jobs sets how many"),
        (["stress", "--timeout=5s"], "--for limits the real time"),
        (["gotest", "--timeout", "5s"], "--test-limit limits"),
        (["chaos", "2C"], "use `raftkit stress 2C`"),
        (["bisect", "--seed", "5"], "Possible options: --seeds"),
        (["test", "mine"], "write --impl mine"),
        (["stress", "mine"], "write --impl mine"),
        (["test", "2A", "--impl", "mine/rafft.py"], "did you mean --impl mine/raft.py?"),
        (["test", "2A", "--impl", "referense"], "did you mean --impl reference?"),
    ],
)
def test_a_slip_is_answered_with_what_works(
    arguments: list[str],
    says: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """Also where several implementations lie here, so that none could be tested without a name."""
    monkeypatch.chdir(tmp_path)
    for folder in ("mine", "old"):
        Path(folder).mkdir()
        Path(folder, "raft.py").write_text("class Raft: ...\n")
    assert run(arguments) == 4
    assert says in " ".join(capsys.readouterr().err.split())
