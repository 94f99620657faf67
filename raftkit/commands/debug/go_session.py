"""A session with Delve, at its prompt or for an editor, from the build to the comparison with the recorded run.

A conditional breakpoint would stop the process at every visit of its line, which is too slow in a long test. So the
build for Delve counts the statements of the user's files (``raftkit/worlds/go/_probe_calls.py``). A first run, without
the debugger, finds the number of the wanted statement. Under Delve, the program stops itself at that number.

For a failure of ``raftkit test``, that first run also saves what the harness sends to the lab. Under Delve, this file
is the program's input. So no harness or watchdog is running while the user thinks, and Delve can restart the program
to go back in time.
"""

import json
import os
import signal
import subprocess
import sys
import termios
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

import msgspec

from raftkit.commands.debug.dry_run import (
    ANY_SERVER,
    DryRun,
    ProbePlan,
    ProbeProgress,
    ProbeStop,
    debugged_progress,
    dry_run_of_gotest,
    dry_run_of_suite,
    dry_run_progress,
    run_folder,
)
from raftkit.commands.debug.first_screen import DELVE_COMMANDS, show_failure, show_notes, show_stop
from raftkit.commands.debug.searches import DebugOptions, searches_for
from raftkit.errors import RaftkitError
from raftkit.model import seconds
from raftkit.report.screen.color import should_color
from raftkit.report.screen.terminal import open_screen, print_text, say
from raftkit.sessions.saved.replay import ReplayPlan
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import TRACE_FILE
from raftkit.support.processes.scratch_folder import ScratchFolder
from raftkit.support.text import sanitize_line
from raftkit.worlds.go import toolchain_for
from raftkit.worlds.go.delve import Delve, find_delve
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


def debug_go(replay: ReplayPlan, stored: Path, options: DebugOptions) -> Exit:
    """Debug the failure in the folder ``stored``."""
    package = replay.package
    delve = find_delve(toolchain_for(package.root if package else replay.request.location.roots[0]))
    plan = ProbePlan(searches=searches_for(replay.kept, stored / TRACE_FILE, options), conditions=options.on)
    show_failure(replay)
    with closing(ScratchFolder()) as scratch:
        with closing(open_screen()) as screen:
            screen.live(lambda: "building for the debugger, and running the seed to find where to stop")
            if package:
                run = dry_run_of_gotest(replay, package, plan, stored, scratch.path.resolve())
            else:
                run = dry_run_of_suite(replay, plan, stored, scratch.path.resolve())
        processes = dry_run_progress(run.program)
        show_notes(*_notes(replay, run, len(processes)))
        process, stop, reason = _choose_stop(run, processes, options)
        run = replace(run, plan=replace(run.plan, dry_run=process.process, step=stop.step))
        run.plan.write(run.program, run.sites)
        is_reported_run = not (replay.changes or run.difference)
        if options.port is None:
            show_stop(reason, DELVE_COMMANDS, is_reported_run=is_reported_run)
            run_at_prompt(delve, run)
        else:
            show_stop(reason, _planned_stop(run, stop), is_reported_run=is_reported_run)
            serve_editor(delve, run, options.port)
        return _compare(run, process)


def _notes(replay: ReplayPlan, run: DryRun, processes: int) -> list[str]:
    notes = []
    if replay.request.mode.race:
        notes.append("Go's race detector is off under the debugger, so the run continues after a race")
    if run.difference:
        notes.append(f"this run differs from the recorded one: {run.difference}")
    if processes > 1:
        notes.append(
            "in this test, each server is a separate process, and Delve follows one process from its start to "
            "its crash. Choose another process with --server and --break-at"
        )
    return notes


def _choose_stop(
    run: DryRun, processes: list[ProbeProgress], options: DebugOptions
) -> tuple[ProbeProgress, ProbeStop, str]:
    """Return the process to debug, its statement, and the reason for it."""
    for number, search in enumerate(run.plan.searches):
        if found := [(each, each.found[number]) for each in processes if each.found[number].step]:
            nearest = min(found, key=lambda pair: (abs(pair[1].at_ns - search.at_ns), pair[1].server))
            is_inside = search.line and search.line != run.sites[nearest[1].site].line
            return *nearest, search.reason + (f" Line {search.line} is a part of it." if is_inside else "")
    if matches := [(each, each.first_match) for each in processes if each.first_match.step]:
        return *min(matches, key=lambda pair: (pair[1].at_ns, pair[1].server)), ""
    if options.on:
        raise RaftkitError(
            "nothing in this run matches --break-on\n  try: name one of your functions, as in "
            "'AppendEntries server=0 term=2', or a word that your code prints"
        )
    where = "" if options.server is None else f" on S{options.server}"
    raise RaftkitError(f"there is nowhere to stop: none of your code runs{where} in this test")


def _planned_stop(run: DryRun, stop: ProbeStop) -> str:
    site, server = run.sites[stop.site], "" if stop.server == ANY_SERVER else f" on S{stop.server}"
    return sanitize_line(f"The run will stop at {site.file}:{site.line}{server}, at t={seconds(stop.at_ns)}.")


def _compare(run: DryRun, expected: ProbeProgress) -> Exit:
    """Say whether the last run under Delve was the recorded one."""
    progress, difference = debugged_progress(run.program), run.difference
    if progress is None:
        raise RaftkitError(
            "Delve has ended without running the program\n  try: if Delve is not allowed to trace "
            "processes here, start your container with --cap-add=SYS_PTRACE"
        )
    has_ended = progress.steps >= expected.steps
    if progress.left_at_ns >= 0:
        difference = (
            f"the run under the debugger diverged from the recorded run by t={seconds(progress.left_at_ns)}"
        )
    elif progress.steps == expected.steps and progress.digest != expected.digest:
        difference = "the run under the debugger ended with different statements than the recorded run"
    if difference:
        say([(f"NOT REPEATED  {sanitize_line(difference)}", "bold red")])
        return Exit.FAILED
    if has_ended:
        say([("REPEATED  your code ran the same statements at the same times, to the end", "bold green")])
    return Exit.PASSED if has_ended else Exit.INTERRUPTED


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
