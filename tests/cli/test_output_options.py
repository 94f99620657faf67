"""No option that names an output destroys a file of the user's.

The options come from the command line's own definitions. Each one that takes a path counts as an output unless
``INPUTS`` lists it, so a new one fails here until ``COMMANDS`` has a command for it.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from command_examples import ELECTION, FAILURE, lay_out_inputs
from raftkit_command import run_raftkit
from typer.main import get_command

from raftkit.cli import app
from raftkit.cli.commands import run
from raftkit.pytest_plugin.options import add_options
from raftkit.sessions.saved.store import make_run_folder

INPUTS = {
    "gotest": {"--impl"},
    "grade": {"submissions", "--rubric", "--roster", "--join"},
    "grade init-gradescope": {"--rubric"},
    "grade autograder": {"submission", "--rubric"},
    "zoo": {"--mutants"},
    "logs": {"source"},
    "timeline": {"run"},
    "export": {"source"},
    "linearizable": {"file"},
    "suites check": {"files"},
}
COMMANDS = {
    "new": ("", 0),
    "test": (f"{ELECTION} --impl reference --seed 1 -j 1 --check-determinism", 0),
    "gotest": (f"{ELECTION} --impl {Path(__file__).parents[2] / 'impls/go/2022'} --seed 1 --keep all", 0),
    "stress": ("weather.yaml::TestCalm --impl forgets_its_log.py --seeds 1 -j 1", 1),
    "chaos": ("--impl reference --seeds 1 --servers 2 --workload plain --nemesis lossy -j 1 --keep all", 0),
    "bisect": ("forgets_its_log.py reference weather.yaml::TestCalm --seeds 1 -j 1", 0),
    "perf": ("TestCatchUpPerf --impl reference --seeds 1 -j 1", 0),
    "explore": ("2A --impl skeleton --servers 2 --faults 0 -j 1", 1),
    "shrink": (f"{FAILURE} --for 1s -j 1", 0),
    "timeline": (FAILURE, 0),
    "export": (f"{FAILURE} --chrome-trace", 0),
    "zoo": ("forgets_its_log --columns lab -n 1 -j 1", 0),
    "grade": ("class --rubric rubric.yaml --trust -j 1", 0),
    "grade init-gradescope": ("", 0),
    "grade autograder": ("class --rubric rubric.yaml --trust", 0),
    "pytest": ("weather.yaml::TestCalm --impl forgets_its_log.py --seed 1 -p no:cacheprovider", 1),
}
"""For each command with an output, the other arguments of a short run, and its exit code."""
USERS_FILES = {
    "raft.py": "class Raft:\n    '''three weeks of work'''\n",
    "mine.yaml": "# a day of work\npart: mine\ntests:\n  TestMine: {servers: 3, steps: [check_one_leader]}\n",
    "grades.csv": "name,midterm\nAda,91\n",
}
MINE = "the user's own\n"


def path_parameters(group, before=""):
    """Yield the command, the name and the metavar of each option or argument that takes a path."""
    for name, command in group.commands.items():
        if hasattr(command, "commands"):
            yield from path_parameters(command, f"{name} ")
        for parameter in command.params:
            metavar = parameter.metavar or ""
            if re.search("FILE|DIR|PATH|FOLDER", metavar) or "Path" in str(
                command.callback.__annotations__.get(parameter.name)
            ):
                yield f"{before}{name}", parameter.opts[0], metavar


def pytest_path_options():
    parser = pytest.Parser(_ispytest=True)
    add_options(parser)
    for option in parser.getgroup("raftkit").options:
        if (metavar := option.attrs().get("metavar")) in ("FILE", "DIR", "PATH"):
            yield "pytest", option.names()[0], metavar


OUTPUTS = {
    (command, option): metavar
    for command, option, metavar in (*path_parameters(get_command(app)), *pytest_path_options())
    if option not in INPUTS.get(command, ())
}
OPTIONS = [(command, option) for command, option in OUTPUTS if option.startswith("-")]
FILE_OPTIONS = [output for output in OPTIONS if OUTPUTS[output] == "FILE"]
FOLDER_OPTIONS = [output for output in OPTIONS if OUTPUTS[output] != "FILE"]


def words_of(command, option, path):
    output = [option, path] if option.startswith("-") else [path]
    return [*command.split(), *shlex.split(COMMANDS[command][0]), *output]


def run_in(folder, words):
    if words[0] == "pytest":
        return subprocess.run([sys.executable, "-m", *words], cwd=folder, capture_output=True, text=True)
    return run_raftkit(*words, cwd=folder)


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


@pytest.fixture(scope="module")
def inputs(tmp_path_factory):
    folder = tmp_path_factory.mktemp("inputs")
    lay_out_inputs(folder, lambda cwd, command: run_raftkit(*command.split(), cwd=cwd))
    return folder


@pytest.fixture
def folder(inputs, tmp_path, monkeypatch):
    ignored = shutil.ignore_patterns(".raftkit")
    monkeypatch.chdir(shutil.copytree(inputs, tmp_path / "user", ignore=ignored))
    return Path.cwd()


def test_the_outputs_are_found():
    assert {command for command, _ in OUTPUTS} == set(COMMANDS)
    assert {("test", "--trace"), ("grade", "--out"), ("pytest", "--result-json")} < set(OUTPUTS)


@pytest.mark.slow
@pytest.mark.parametrize(("command", "option"), OUTPUTS)
def test_a_file_of_the_user_is_refused_before_anything_changes(folder, command, option):
    for name, text in USERS_FILES.items():
        (folder / name).write_text(text)
    before = contents(folder)
    for name in USERS_FILES:
        done = run_in(folder, words_of(command, option, name))
        assert (done.returncode, name in done.stderr) == (4, True), done.stdout + done.stderr
        assert contents(folder) == before


@pytest.mark.parametrize(("command", "option"), [output for output in OPTIONS if output[0] != "pytest"])
def test_a_path_that_looks_like_an_option_is_refused(tmp_path, monkeypatch, capsys, command, option):
    monkeypatch.chdir(tmp_path)
    assert run(words_of(command, option, "-q")) == 4
    assert "-q looks like an option" in capsys.readouterr().err
    assert list(tmp_path.iterdir()) == []


@pytest.mark.sweep(by=["option"])
@pytest.mark.parametrize(("command", "option"), FILE_OPTIONS)
def test_an_empty_file_and_then_the_earlier_output_are_replaced(folder, command, option):
    output = folder / "-output"
    output.touch()
    for _ in range(2):
        with output.open() as earlier:
            done = run_in(folder, words_of(command, option, "./-output"))
            assert done.returncode == COMMANDS[command][1], done.stdout + done.stderr
            assert output.read_text()
            assert not output.samefile(f"/dev/fd/{earlier.fileno()}")


@pytest.mark.sweep(by=[lambda option: option.removesuffix("-dir")])  # pytest's --trace-dir is --trace
@pytest.mark.parametrize(("command", "option"), FOLDER_OPTIONS)
def test_a_file_of_the_user_survives_under_any_name_that_the_command_writes(folder, command, option):
    """A first session shows which names those are. Files with other names do not keep it from running."""
    out = folder / "out"
    out.mkdir()
    (out / "notes.txt").write_text(MINE)
    done = run_in(folder, words_of(command, option, "out"))
    assert done.returncode == COMMANDS[command][1], done.stdout + done.stderr
    assert (out / "notes.txt").read_text() == MINE

    # Of the files in one subfolder, one is enough.
    names = {path.relative_to(out).parts[0]: path.relative_to(out) for path in contents(out)}
    del names["notes.txt"]
    assert names
    for name in names.values():
        shutil.rmtree(out)
        (out / name).parent.mkdir(parents=True)
        (out / name).write_text(MINE)
        done = run_in(folder, words_of(command, option, "out"))
        assert done.returncode in (4, COMMANDS[command][1]), done.stdout + done.stderr
        assert (out / name).read_text() == MINE


@pytest.mark.parametrize("other", ["--junit mine.yaml", "-o .", "-o -q"])
def test_the_earlier_report_stays_if_another_output_is_refused(tmp_path, monkeypatch, other):
    monkeypatch.chdir(tmp_path)
    Path("report.json").write_text('{"schema_version": 1, "raftkit": "1.7.0"}')
    Path("mine.yaml").write_text(MINE)
    Path("journal.jsonl").write_text(MINE)
    before = contents(tmp_path)
    assert run(["stress", "--json", "report.json", *other.split()]) == 4
    assert contents(tmp_path) == before


def test_two_reports_cannot_share_a_file(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    assert run(["test", "--json", "out", "--junit", str(tmp_path / "out")]) == 4
    assert "--json already writes" in capsys.readouterr().err


@pytest.mark.slow
def test_a_run_folder_is_refused_whatever_the_test_is_called(folder):
    Path("mine.yaml").write_text(USERS_FILES["mine.yaml"].replace("TestMine", "lab"))
    Path("lab-1").mkdir()
    Path("lab-1/raft.py").write_text(MINE)
    done = run_raftkit("stress", "mine.yaml", "--impl", "reference", "--seeds", "1", "-o", ".")
    assert (done.returncode, Path("lab-1/raft.py").read_text()) == (4, MINE)


@pytest.mark.sweep(by=["target", "option"])
@pytest.mark.parametrize("target", ["/dev/null", "/dev/stdout", "-"])
@pytest.mark.parametrize(("command", "option"), [("test", "--json"), ("test", "--junit"), ("timeline", "-o")])
def test_a_device_or_a_pipe_takes_an_output(folder, command, option, target):
    done = run_raftkit(*words_of(command, option, target))
    assert done.returncode == 0, done.stderr
    has_output = re.search('"schema_version"|<testsuites|<!doctype', done.stdout) is not None
    assert has_output == (target != "/dev/null")


@pytest.mark.slow
def test_a_log_behind_standard_output_keeps_its_lines(folder):
    Path("log").write_text(MINE)
    with open("log", "a") as log:
        words = [sys.executable, "-m", "raftkit", *words_of("test", "--json", "/dev/stdout")]
        subprocess.run(words, stdout=log, stderr=subprocess.DEVNULL, check=True)
    first_line, report = Path("log").read_text().split("\n", 1)
    assert (f"{first_line}\n", json.loads(report)["verdict"]) == (MINE, "passed")


@pytest.mark.slow
def test_an_export_for_shiviz_is_replaced_too(folder):
    for _ in range(2):
        assert run(["export", FAILURE, "--shiviz", "-o", "log.txt"]) == 0


@pytest.mark.slow
@pytest.mark.parametrize("command", ["timeline", "export"])
def test_a_closed_pipe_is_an_interruption(folder, command):
    reader, writer = os.pipe()
    os.close(reader)
    with open(writer) as output:
        words = [sys.executable, "-m", "raftkit", *words_of(command, "-o", "-")]
        assert subprocess.run(words, stdout=output).returncode == 2


@pytest.mark.slow
def test_an_edited_suite_is_the_users(folder):
    words = words_of("shrink", "-o", "small.yaml")
    assert run_raftkit(*words).returncode == 0
    edited = Path("small.yaml").read_text().replace("servers:", "servers:  ", 1)
    Path("small.yaml").write_text(edited)
    assert (run_raftkit(*words).returncode, Path("small.yaml").read_text()) == (4, edited)


@pytest.mark.sweep(by=[lambda command: command.split()[0]])
@pytest.mark.parametrize(
    ("command", "taken", "chosen"),
    [
        (f"explore {COMMANDS['explore'][0]}", "explored.yaml", "explored.2.yaml"),
        (f"timeline {FAILURE}", f"{FAILURE}/report.html", f"{FAILURE}/report.2.html"),
        ("timeline mine.jsonl", "mine.html", "mine.2.html"),
        (f"test {COMMANDS['test'][0]} --trace .", f"{ELECTION}-1.states", f"{ELECTION}-1.2.jsonl"),
        (f"test {COMMANDS['test'][0]} --trace .", f"{ELECTION}-1.again.jsonl", f"{ELECTION}-1.2.jsonl"),
    ],
    ids=["explore", "timeline-of-a-run", "timeline-of-a-trace", "states", "second-trace"],
)
def test_raftkit_chooses_a_free_name_and_then_keeps_to_it(folder, command, taken, chosen):
    shutil.copy(f"{FAILURE}/trace.jsonl", "mine.jsonl")
    Path(taken).write_text(MINE)
    for _ in range(2):
        run_raftkit(*command.split())
    assert (Path(taken).read_text(), Path(chosen).exists()) == (MINE, True)
    assert not Path(chosen.replace(".2.", ".3.")).exists()


@pytest.mark.slow
def test_a_refused_comparison_does_not_block_its_folder(folder):
    git = ["git", "-c", "user.name=test", "-c", "user.email=test@example.org"]
    for arguments in (["init"], ["add", "reference.py"], ["commit", "-m", "Begin"]):
        subprocess.run([*git, *arguments], check=True, capture_output=True)
    others = ["weather.yaml::TestCalm", "--seeds", "1", "-j", "1", "-o", "out"]
    assert (
        run_raftkit("bisect", "HEAD:reference.py", "reference.py", *others).returncode == 4
    )  # the same code
    assert run_raftkit("bisect", "forgets_its_log.py", "HEAD:reference.py", *others).returncode == 0


def test_an_edited_gitignore_stays(tmp_path):
    make_run_folder(tmp_path / "runs/first")
    assert (tmp_path / ".gitignore").read_text() == "*\n"
    (tmp_path / ".gitignore").write_text(MINE)
    make_run_folder(tmp_path / "runs/second")
    assert (tmp_path / ".gitignore").read_text() == MINE
