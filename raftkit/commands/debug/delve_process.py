"""Runs Delve on a program with probes: with Delve's own prompt, or as a server for an editor."""

import json
import os
import signal
import subprocess
import sys
import termios
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path

import msgspec

from raftkit.commands.debug.dry_run import DryRun
from raftkit.commands.debug.probe_files import run_folder
from raftkit.errors import RaftkitError
from raftkit.report.screen.color import should_color
from raftkit.report.screen.terminal import print_text
from raftkit.support.text import sanitize_line
from raftkit.worlds.go.delve import Delve
from raftkit.worlds.sandbox import die_with_parent

COMMANDS = Path(__file__).with_name("delve.star")
END_SECONDS = 2
LOOPBACK = "127.0.0.1"
"""Delve's client can run any code. Delve checks the client's user only on such an address, and only on Linux."""
_LISTENING = "API server listening at: "
_FOR_EDITORS = """\
Delve is waiting for your editor at {host}:{port}. Ctrl-C ends it.
VS Code: add this to "configurations" in .vscode/launch.json, and press F5:
  {{"name": "raftkit", "type": "go", "request": "attach", "mode": "remote",
   "debugAdapter": "dlv-dap", "host": "{host}", "port": {port}}}
GoLand: Run > Edit Configurations > + > Go Remote, host {host}, port {port}.
Watch raftkit.Servers for all servers, and runtime.faketime - raftkit.Start
for the virtual time in nanoseconds."""


def run_at_prompt(delve: Delve, run: DryRun) -> None:
    """Give the terminal to Delve until the user leaves it."""
    script = run.program.with_name("raftkit.star")
    own_files = json.dumps(sorted({str(run.root / site.file) for site in run.sites}), ensure_ascii=False)
    script.write_text(f"{COMMANDS.read_text('utf-8')}\nown_files = {own_files}\n", "utf-8")
    (init := script.with_name("init")).write_text(f"source {script}\ncontinue\n", "utf-8")
    before = signal.signal(signal.SIGINT, lambda *_: None)  # in Delve, Ctrl-C pauses the program
    modes = termios.tcgetattr(0) if os.isatty(0) else None
    try:
        with _started(delve, run, [f"--init={init}", "--allow-non-terminal-interactive"]) as process:
            process.wait()
    finally:
        signal.signal(signal.SIGINT, before)
        if modes is not None:  # a Delve that is killed leaves the terminal without echo
            with suppress(termios.error):
                termios.tcsetattr(0, termios.TCSANOW, modes)


def serve_editor(delve: Delve, run: DryRun, port: int) -> None:
    """Wait for one client, until it disconnects. An editor continues the program, which then stops by itself.

    Raises:
        RaftkitError: Delve cannot listen at the port.
    """
    options = ["--headless", f"--listen={LOOPBACK}:{port}", "--only-same-user", "--api-version=2"]
    with _started(delve, run, options, stdout=subprocess.PIPE) as process:
        assert process.stdout is not None
        said = sanitize_line(process.stdout.readline().decode("utf-8", "replace").strip())
        if not said.startswith(_LISTENING):
            raise RaftkitError(
                f"Delve cannot listen at port {port}: {said}\n  try: choose another port with --port"
            )
        if sys.platform != "linux":
            print_text(
                "warning: on this system, any user of this computer can connect to Delve, and run code as you"
            )
        print(_FOR_EDITORS.format(host=LOOPBACK, port=said.rpartition(":")[2]), flush=True)
        process.communicate()


@contextmanager
def _started(
    delve: Delve, run: DryRun, options: list[str], stdout: int | None = None
) -> Iterator[subprocess.Popen[bytes]]:
    recorded = f"{run.program}.{run.plan.dry_run}"
    command = [
        *(delve.path, "exec", str(run.program), *options),
        "--check-go-version=false",  # find_delve has checked it
        # At the prompt, Delve would still log a warning about the version.
        f"--log-dest={os.devnull}" if stdout is None else "--log=false",
        *(f"--redirect=stdin:{recorded}.input", f"--redirect=stdout:{os.devnull}", "--"),
        *msgspec.json.decode(Path(f"{recorded}.arguments").read_bytes(), type=list[str]),
    ]
    environment = os.environ | run.settings | {"TMPDIR": str(run_folder(run.program))}
    environment["GOTRACEBACK"] = "none"  # Delve stops at a panic, and has `stack`
    # In a pipe, forced colour is not passed on: with another TERM, Delve would also use its line editor.
    if not (sys.stdout.isatty() and should_color(sys.stdout)):
        environment["TERM"] = "dumb"  # Delve's only switch for colours
    sys.stdout.flush()
    errors = subprocess.STDOUT if stdout is None else None  # the time of each stop belongs to the session
    end_with_us = partial(die_with_parent, signal.SIGKILL)
    with subprocess.Popen(
        command, stdout=stdout, stderr=errors, env=environment, preexec_fn=end_with_us
    ) as process:
        try:
            yield process
        finally:
            process.terminate()  # as a server, Delve then ends its program
            with suppress(subprocess.TimeoutExpired):
                process.wait(END_SECONDS)
            process.kill()
