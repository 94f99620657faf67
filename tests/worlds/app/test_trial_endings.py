"""If the trial of ``raftkit new --adapter`` goes wrong, it blames the right thing: the app, the Procfile or neither."""

import errno
import os
import re
import sys
from pathlib import Path

import pytest

from raftkit.cli import app_adapter
from raftkit.cli.commands import run
from raftkit.commands.new_app_adapter import (
    AdapterTrial,
    TrialOutcome,
    TrialStage,
    _trial,
    is_replaceable,
    read_project,
)
from raftkit.errors import ContractError
from raftkit.model import Failure
from raftkit.support.exit_codes import Exit
from raftkit.worlds.sandbox import Isolation, Level

IMPORTS = "import asyncio, http.server, os, socket, sys, threading, time\n"
LISTEN = "listener = socket.create_server(('127.0.0.1', int(sys.argv[1])))\n"
SERVE = "while True: listener.accept()\n"
FAIL = "def fail(*_): raise RuntimeError('boom')\n"
TASKS = """\
async def tick(): fail()
async def main():
    server = await asyncio.start_server(print, '127.0.0.1', int(sys.argv[1]))
    {}
asyncio.run(main())
"""
HANDLER = """\
class Handler(http.server.BaseHTTPRequestHandler):
    do_GET = fail
import urllib.request
threading.Timer(1, urllib.request.urlopen, [f'http://127.0.0.1:{7101 + int(sys.argv[1]) % 3}']).start()
http.server.HTTPServer(('127.0.0.1', int(sys.argv[1])), Handler).serve_forever()
"""
BUGS = {
    "timer": f"{LISTEN}threading.Timer(0.2, fail).start()\n{SERVE}",
    "only with faster clocks": f"{LISTEN}threading.Timer(20, fail).start()\n{SERVE}",
    "thread before it listens": f"threading.Thread(target=fail).start()\ntime.sleep(1)\n{LISTEN}{SERVE}",
    "main thread at once": f"{LISTEN}fail()",
    "main thread later": f"{LISTEN}time.sleep(1)\nfail()",
    "task": TASKS.format("asyncio.create_task(tick()); await server.serve_forever()"),
    "gathered task": TASKS.format(
        "await asyncio.gather(tick(), server.serve_forever(), return_exceptions=True)"
    ),
    "handler": HANDLER,
    "executor": f"{LISTEN}import concurrent.futures as f; f.ThreadPoolExecutor().submit(fail)\n{SERVE}",
}


def write_app(folder, code):
    (folder / "node.py").write_text(IMPORTS + FAIL + code)
    (folder / "Procfile").write_text(
        "".join(f"s{port}: python node.py {port}\n" for port in (7101, 7102, 7103))
    )
    return folder


@pytest.fixture
def trial(child, tmp_path, monkeypatch, capsys):
    """Try the app without isolation, in the file's one child. Return the screen, followed by the adapter."""
    monkeypatch.setattr(_trial, "RunnerClient", lambda: child)
    monkeypatch.setattr(child, "close", lambda: None)

    def run_trial():
        project = read_project(tmp_path)
        outcome = AdapterTrial(tmp_path, project, isolate=False, say=len).run()
        app_adapter._print_findings(outcome, project.env_values)
        app_adapter._print_next_step(tmp_path, outcome, is_drafted=False, lacks_imports=False)
        return capsys.readouterr().out + (tmp_path / "raftkit_adapter.py").read_text()

    return run_trial


def blames_procfile(text):
    return any(advice in text for advice in ("next, correct the draft", "next, correct /", "the ports"))


@pytest.mark.slow
@pytest.mark.parametrize("place", BUGS)
def test_an_exception_comes_first_with_its_line(trial, tmp_path, place):
    write_app(tmp_path, BUGS[place])
    text = trial()
    assert "RuntimeError: boom" in text.splitlines()[0]
    assert text.count("node.py:2 in fail") == 1
    # An exception in a future may have been handled, so it does not rule out the ports.
    assert blames_procfile(text) == (place == "executor")


@pytest.mark.slow
@pytest.mark.parametrize(("statement", "shown", "names_ports"), [
    ("sys.argv[2]", "IndexError", False),
    ("socket.create_connection(('localhost', 9999))", "ConnectionRefusedError", True),
    ("exec('try: socket.create_connection((\"localhost\", 7101), 0)\\nfinally: loger')", "NameError", False),
    ("None", "not all servers", True),
])  # fmt: skip
def test_the_next_step_names_the_procfile_since_it_may_be_wrong(
    trial, tmp_path, statement, shown, names_ports
):
    write_app(tmp_path, f"{LISTEN}threading.Timer(0.2, lambda: {statement}).start()\n{SERVE}")
    text = trial()
    assert shown in text.splitlines()[0]
    assert f"{tmp_path / 'Procfile'}, and run again" in " ".join(text.split())
    assert ("the ports" in text) == names_ports


@pytest.mark.slow
def test_harmless_exceptions_do_not_displace_the_fatal_one(trial, tmp_path):
    timers = "threading.Timer(0.1, lambda: {}[0]).start()\n" * app_adapter.MOST_TRACEBACKS
    write_app(tmp_path, f"{LISTEN}{timers}time.sleep(1)\nfail()")
    assert re.search(r"RuntimeError: boom in its main thread, at \S*node.py:2", " ".join(trial().split()))


@pytest.mark.slow
def test_the_exception_of_a_draft_that_is_passed_over_is_shown(trial, tmp_path):
    write_app(
        tmp_path,
        f"port = int(sys.argv[1])\nif 'x' not in sys.argv:\n    threading.Timer(1, fail).start()\n{LISTEN}{SERVE}",
    )
    (tmp_path / "Procfile").unlink()
    (tmp_path / "README.md").write_text("".join(f"python node.py {port} x\n" for port in (7101, 7102, 7103)))
    text = trial()
    assert '"7101", "x"' in text
    assert text.startswith("with draft ")
    assert "RuntimeError" in text.splitlines()[0]


@pytest.mark.slow
def test_the_command_shows_an_exception_without_the_values_of_dotenv(new_adapter, tmp_path):
    (tmp_path / ".env").write_text("TOKEN=hunter2")
    code = f"token = 'hunter' + '2'\n{LISTEN}threading.Timer(0.2, lambda: {{}}[token]).start()\n{SERVE}"
    output = new_adapter(write_app(tmp_path, code), Exit.USAGE)
    assert "KeyError: '${TOKEN}'" in output
    assert "node.py:5" in output
    assert "hunter2" not in output


@pytest.mark.nightly
@pytest.mark.parametrize(("body", "polls"), [("pass", True), ("time.sleep(1e-5)", False)])
def test_the_advice_on_polling_needs_a_loop_that_polls(trial, tmp_path, body, polls):
    threads = (
        f"def loop():\n    while True: {body}\nfor _ in range(50): threading.Thread(target=loop).start()\n"
    )
    write_app(tmp_path, LISTEN + threads + SERVE)
    text = trial()
    assert "too slow to finish a trial: more than 1,000,000 thread switches" in text
    assert ("time.sleep(0.01)" in text) == polls
    assert not blames_procfile(text)


def end_each_run_with(monkeypatch, kind):
    monkeypatch.setattr(
        AdapterTrial, "_run", lambda *_: ([], None, Failure(kind=kind, summary="its summary"))
    )


@pytest.mark.parametrize(("kind", "exit_code"), [("Hung", Exit.USAGE), ("Starved", Exit.FAULT)])
def test_a_limit_of_real_time_says_nothing_about_speed_or_ports(
    new_adapter, tmp_path, monkeypatch, kind, exit_code
):
    end_each_run_with(monkeypatch, kind)
    output = new_adapter(write_app(tmp_path, LISTEN), exit_code)
    assert "did not finish: its summary" in output
    assert not any(word in output for word in ("slow", "sleep", "Procfile", "ports"))


@pytest.mark.parametrize(
    ("stage", "mistake", "kind", "exit_code"),
    [
        (TrialStage.COMMITS, "", "", Exit.PASSED),
        (TrialStage.ELECTS, "", "", Exit.PASSED),  # it has no client
        (TrialStage.ELECTS, "the client fails", "", Exit.USAGE),
        (TrialStage.ELECTS, "", "AgreementFailed", Exit.USAGE),
        (TrialStage.ELECTS, "", "HarnessFault", Exit.FAULT),
        (TrialStage.TALKS, "", "NoLeader", Exit.USAGE),
        (TrialStage.TALKS, "", "TooManyEvents", Exit.USAGE),
        (TrialStage.LISTENS, "", "", Exit.USAGE),
    ],
)
def test_only_an_adapter_that_has_passed_its_trial_gives_exit_code_0(stage, mistake, kind, exit_code):
    failure = Failure(kind=kind, summary="") if kind else None
    outcome = TrialOutcome(None, stage, ContractError(mistake) if mistake else None, failure)
    assert outcome.exit_code is exit_code


def test_a_pipe_that_closes_during_the_trial_leaves_whole_files(tmp_path, monkeypatch, capsys):
    def print_first_lines(text):
        if text.startswith(("  ", "made")):
            raise BrokenPipeError(errno.EPIPE, os.strerror(errno.EPIPE))

    end_each_run_with(monkeypatch, "NoLeader")
    monkeypatch.setattr(app_adapter, "print_text", print_first_lines)
    # At a closed pipe, typer replaces both streams.
    monkeypatch.setattr(sys, "stdout", sys.stdout)
    monkeypatch.setattr(sys, "stderr", sys.stderr)
    assert run(["new", "--adapter", str(write_app(tmp_path, LISTEN))]) == Exit.INTERRUPTED
    assert capsys.readouterr().err == ""
    assert {file.name for file in tmp_path.iterdir()} == {"node.py", "Procfile", "raftkit_adapter.py"}
    assert (tmp_path / "raftkit_adapter.py").read_text()
    assert is_replaceable(tmp_path / "raftkit_adapter.py")


def test_a_file_that_cannot_be_written_is_named_and_removed(tmp_path, monkeypatch, capsys):
    (write_app(tmp_path, LISTEN) / "Procfile").unlink()
    replace = os.replace

    def refuse_procfile(source, target):
        if Path(target).name != "Procfile":
            replace(source, target)
        else:
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES))

    end_each_run_with(monkeypatch, "NoLeader")
    monkeypatch.setattr(os, "replace", refuse_procfile)
    monkeypatch.chdir(tmp_path)
    assert run(["new", "--adapter", "."]) == Exit.USAGE
    assert "Procfile cannot be made" in capsys.readouterr().err
    assert [path for path in tmp_path.iterdir() if "Procfile" in path.name] == []


@pytest.mark.parametrize("name", ["raftkit_adapter.py", "raftkit_watching.py"])
@pytest.mark.parametrize("kind", ["file", "link", "folder"])
def test_the_command_refuses_to_replace_what_the_user_has_made(tmp_path, capsys, name, kind):
    path = write_app(tmp_path, LISTEN) / name
    {"file": lambda: path.write_text("mine"), "link": lambda: path.symlink_to("gone"), "folder": path.mkdir}[
        kind
    ]()
    before = {file: file.lstat().st_mtime_ns for file in tmp_path.iterdir()}
    assert run(["new", "--adapter", str(tmp_path)]) == Exit.USAGE
    assert name in capsys.readouterr().err
    assert {file: file.lstat().st_mtime_ns for file in tmp_path.iterdir()} == before


@pytest.mark.parametrize("name", ["raftkit_adapter.py", "raftkit_watching.py", "Procfile"])
def test_a_file_that_the_user_saves_during_the_trial_survives(tmp_path, monkeypatch, capsys, name):
    def save_and_fail(*_):
        (tmp_path / name).write_text("mine")
        return [], None, Failure(kind="NoLeader", summary="")

    (write_app(tmp_path, LISTEN) / "Procfile").unlink()
    monkeypatch.setattr(AdapterTrial, "_run", save_and_fail)
    assert run(["new", "--adapter", str(tmp_path)]) == Exit.USAGE
    assert (tmp_path / name).read_text() == "mine"
    assert ("cannot be made" in " ".join(capsys.readouterr().err.split())) == (name == "raftkit_adapter.py")


def test_an_empty_adapter_and_the_leftovers_of_a_killed_trial_are_replaced(
    new_adapter, tmp_path, monkeypatch
):
    end_each_run_with(monkeypatch, "NoLeader")
    adapter = write_app(tmp_path, LISTEN) / "raftkit_adapter.py"
    adapter.touch()
    new_adapter(tmp_path, Exit.USAGE)
    (tmp_path / "raftkit_watching.py").write_text(adapter.read_text())
    new_adapter(tmp_path, Exit.USAGE)
    assert adapter.read_text()
    assert is_replaceable(adapter)
    assert not (tmp_path / "raftkit_watching.py").exists()


@pytest.mark.parametrize(("level", "hides_files"), [
    (Level.SEALED, True), (Level.FILTERED, True), (Level.FILTERED, False), (Level.LIMITED, False), (Level.NONE, False),
])  # fmt: skip
def test_the_app_is_isolated_only_where_that_holds(new_adapter, tmp_path, monkeypatch, level, hides_files):
    modes = set()

    def note_mode(_, request, *__):
        modes.add(request.mode.isolate)
        raise ContractError("it does not start")

    monkeypatch.setattr(app_adapter, "isolation_here", lambda: Isolation(level, files=hides_files))
    monkeypatch.setattr(_trial.RunnerClient, "run", note_mode)
    output = new_adapter(write_app(tmp_path, LISTEN), Exit.USAGE)
    assert modes == {hides_files}
    assert ("without isolation" in output) != hides_files
