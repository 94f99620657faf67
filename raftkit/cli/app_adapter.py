"""``raftkit new --adapter`` in the folder of an app: what it prints before and after its trial."""

import os
import shlex
from collections.abc import Iterator
from contextlib import suppress
from itertools import dropwhile
from pathlib import Path

import typer

from raftkit.commands.new_app_adapter import (
    PROCFILE,
    AdapterTrial,
    EnvValues,
    FileNotWritten,
    TrialOutcome,
    TrialStage,
    is_replaceable,
    read_project,
)
from raftkit.contract import APP_ADAPTER_FILE, WATCHING_ADAPTER_FILE
from raftkit.errors import ContractError
from raftkit.report.screen.terminal import print_text
from raftkit.support.exit_codes import Exit
from raftkit.support.installation import install_command
from raftkit.support.text import pluralize, sanitize_line, sanitize_lines
from raftkit.worlds.sandbox import isolation_here

LAST_LINES = 5
MOST_TRACEBACKS = 3
MOST_ERRORS = 10
_TITLES = {"term": "term", "is_leader": "role", "log": "log", "commit_index": "commit index"}


def add_adapter(folder: Path) -> Exit:
    """Write an adapter into a project that exists, and return the exit code."""
    file = folder / APP_ADAPTER_FILE
    for needed in (file, folder / WATCHING_ADAPTER_FILE):
        if not is_replaceable(needed):
            raise typer.BadParameter(
                f"{needed} already exists, and raftkit does not overwrite your work. Rename or remove it, "
                "and run this command again",
                param_hint="DIR",
            )
    project = read_project(folder)
    if project is None:
        raise typer.BadParameter(
            f"{folder} already exists, and has no Python code that serves sockets, gRPC or HTTP. For another "
            "kind of network, name a new folder, and see `raftkit docs library`",
            param_hint="DIR",
        )
    if project.mistake:
        print_text(sanitize_lines(str(project.mistake)))
        print_text("raftkit ignores that file, and drafts a Procfile")
    if project.missing:
        print_text("your Raft runs in raftkit's own environment, which lacks some of its imports:")
        print_text(f"  {install_command(project.missing)}")
    # Where the sandbox cannot hide the user's files, --isolate refuses. The app then runs as in `raftkit test`.
    is_isolated = isolation_here().holds
    print_text(
        f"raftkit now runs the app{', isolated' if is_isolated else ''}; that usually takes less than a minute"
    )
    if not is_isolated:
        print_text("it runs without isolation, with your rights; `raftkit doctor` says why")
    has_procfile = os.path.lexists(folder / PROCFILE)
    said: list[str] = []

    def say(text: str) -> None:
        if text not in said:
            said.append(text)
            # If the output is closed, finish the files. The first line after the trial then ends the command.
            with suppress(OSError):
                print_text(f"  {text}")

    try:
        outcome = AdapterTrial(folder.resolve(), project, isolate=is_isolated, say=say).run()
    except FileNotWritten as error:
        message = f"{folder / error.filename} cannot be made: {error.strerror}"
        raise typer.BadParameter(message, param_hint="DIR") from None
    if outcome.draft.procfile.source and has_procfile:
        print_text(f"raftkit left {folder / PROCFILE} unchanged, and used these lines instead:")
    elif outcome.draft.procfile.source:
        print_text(f"made {folder / PROCFILE}, a draft from {outcome.draft.procfile.source}:")
    for line in outcome.draft.procfile.servers if outcome.draft.procfile.source else ():
        print_text(f"  {line.name}: {sanitize_line(line.command)}")
    size = "any number of" if outcome.draft.any_size else len(outcome.draft.procfile.servers)
    print_text(f"made {file}, for {size} servers")
    _print_findings(outcome, project.env_values)
    if outcome.draft.procfile.source and has_procfile:
        print_text(f"before you run this command again, correct {folder / PROCFILE}")
        if outcome.stage >= TrialStage.ELECTS:
            print_text("  if that file is meant for another tool, the lines above can replace it")
    _print_next_step(folder, outcome, is_drafted=not has_procfile, lacks_imports=bool(project.missing))
    return outcome.exit_code


def _print_findings(outcome: TrialOutcome, env_values: EnvValues) -> None:
    for name, expression in outcome.draft.getters.items():
        print_text(f"  {_TITLES[name]}: {sanitize_line(expression)}")
    if outcome.stage >= TrialStage.ELECTS:
        commits = ", and committed a command" if outcome.stage is TrialStage.COMMITS else ""
        print_text(f"its servers have elected a leader{commits}")
    for problem in _problems(outcome, env_values):
        print_text(sanitize_lines(problem))


def _problems(outcome: TrialOutcome, env_values: EnvValues) -> Iterator[str]:
    yield from _exceptions(outcome, env_values)
    for warning in [*outcome.run.warnings][:LAST_LINES] if outcome.run else ():
        yield f"warning: {sanitize_line(env_values.hide(warning))}"
    failure = sanitize_line(env_values.hide(outcome.failure.summary)) if outcome.failure else ""
    if outcome.mistake is not None:
        yield str(_for_screen(outcome.mistake, env_values))
    elif outcome.is_too_slow:
        # A note in parentheses names an option of `raftkit test`.
        yield f"the app is too slow to finish a trial: {failure.partition(' (')[0]}"
        if outcome.run and outcome.run.has_polled:
            yield "  add `time.sleep(0.01)` to each loop that never waits"
    elif outcome.is_cut_short:
        yield f"the trial did not finish: {failure}"
    elif outcome.stage < TrialStage.TALKS:
        yield f"not all servers have exchanged messages: {failure or 'none was sent'}"
        if not outcome.errors:
            yield "  check that each line names the ports or the hosts of the other servers"
            yield "  if they all do, `raftkit test 2A` looks for other causes, such as slow timers"
    elif outcome.failure and outcome.failure.any_evidence.exception:
        yield "an uncaught exception fails a test, even if the app can continue"
    elif failure:
        yield f"the trial fails, perhaps because of a bug in the app: {failure}"


def _exceptions(outcome: TrialOutcome, env_values: EnvValues) -> Iterator[str]:
    """Yield the app's exceptions, each with the end of its traceback."""
    errors = [*outcome.errors]
    if outcome.run and outcome.stage < TrialStage.ELECTS:
        errors += [error for error in outcome.run.errors.values() if error.may_be_harmless]
    errors = [error for error in errors if not error.is_shown_by(outcome.mistake)]
    for error in errors[:MOST_TRACEBACKS]:
        yield sanitize_line(env_values.hide(error.summary))
        lines = env_values.hide(error.details).splitlines()[-LAST_LINES:]
        # Begin with the place of a frame, and not with the source line of the frame before.
        for line in dropwhile(lambda line: line.startswith(" "), lines):
            yield f"  {line}"
    for error in errors[MOST_TRACEBACKS:MOST_ERRORS]:
        yield sanitize_line(env_values.hide(f"{error.summary}, at {error.place}"))
    if len(errors) > MOST_ERRORS:
        yield f"and {pluralize(len(errors) - MOST_ERRORS, 'more exception')}"


def _for_screen(mistake: ContractError, env_values: EnvValues) -> ContractError:
    """The end of a traceback says most."""
    shown = env_values.hide_in_error(mistake)
    shown.found = "\n".join(shown.found.splitlines()[-LAST_LINES:])
    return shown


def _print_next_step(folder: Path, outcome: TrialOutcome, *, is_drafted: bool, lacks_imports: bool) -> None:
    draft = outcome.draft
    again = f"raftkit new --adapter {shlex.quote(str(folder))}"
    if outcome.stage < TrialStage.TALKS:
        remedy = f"correct {'the draft in ' if is_drafted else ''}{folder / PROCFILE}"
        if outcome.is_cut_short:
            remedy = "fix that"
        elif not lacks_imports and (outcome.errors or (outcome.run and outcome.run.errors)):
            # An exception does not tell whether the code or its arguments are wrong.
            remedy = f"{remedy} or the app" if is_drafted else f"correct the app or {folder / PROCFILE}"
        if lacks_imports:
            remedy = f"install the missing imports or {remedy}"
        print_text(f"next, {remedy}, and run again:")
        print_text(f"  {again}")
        return
    options = "" if folder.samefile(".") else f" --impl {shlex.quote(str(folder))}"
    if draft.clock_factor > 1:
        print_text(f"its timers are slow, so the tests need --clock-factor {draft.clock_factor}")
        options = f" --clock-factor {draft.clock_factor}{options}"
    if not draft.submit:
        print_text(
            f"to test more than elections, add a `client:` line to the Procfile, and run `{again}` again"
        )
    has_commands = draft.submit and outcome.mistake is None
    is_blocked = (outcome.mistake or outcome.errors) and outcome.stage < TrialStage.ELECTS
    print_text("next, once that is corrected:" if is_blocked else "next:")
    print_text(f"  raftkit test {'2A 2B' if has_commands else '2A'} --profile library{options}")
