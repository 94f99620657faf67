"""``raftkit new --adapter`` in the folder of an app: what it prints before and after its trial."""

import os
import re
import shlex
from collections.abc import Iterator, Mapping
from contextlib import suppress
from itertools import dropwhile
from pathlib import Path

import typer

from raftkit.commands.new_app_adapter import (
    PROCFILE,
    AdapterTrial,
    FileNotWritten,
    TrialOutcome,
    TrialStage,
    is_as_written,
    read_project,
)
from raftkit.contract import APP_ADAPTER_FILE, read_dotenv
from raftkit.course.go.text import read_text
from raftkit.errors import ContractError
from raftkit.report.screen.terminal import print_text
from raftkit.support.installing import install_command
from raftkit.support.text import pluralize, sanitize_line, sanitize_lines
from raftkit.worlds.sandbox import Level, isolation_here

LAST_LINES = 5
MOST_TRACEBACKS = 3
MOST_ERRORS = 10
SHORTEST_SECRET = 6
"""To hide a shorter value of ``.env``, such as 1 or true, would garble an error."""
CLIPPED_SECRET = 40
"""An error may have only the beginning of a long value. These many characters of it identify the value."""
_TITLES = {"term": "term", "is_leader": "role", "log": "log", "commit_index": "commit index"}


def add_adapter(folder: Path) -> None:
    """Write an adapter into a project that exists."""
    file = folder / APP_ADAPTER_FILE
    if os.path.lexists(file) and not (file.is_file() and is_as_written(read_text(file))):
        raise typer.BadParameter(
            f"{file} already exists, and raftkit does not overwrite your work. Remove it to get a new one",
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
    isolation = isolation_here()
    print_text(
        f"raftkit now runs the app{'' if isolation.warning else ', isolated'}; that usually takes less than a minute"
    )
    if isolation.warning:
        print_text(isolation.warning)
    has_procfile = os.path.lexists(folder / PROCFILE)
    is_isolated = isolation.level is not Level.NONE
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
    _print_findings(outcome, read_dotenv(folder))
    if outcome.draft.procfile.source and has_procfile:
        print_text(f"before you run this command again, correct {folder / PROCFILE}")
        if outcome.stage >= TrialStage.ELECTS:
            print_text("  if that file is meant for another tool, the lines above can replace it")
    _print_next_step(folder, outcome, is_drafted=not has_procfile, lacks_imports=bool(project.missing))


def _print_findings(outcome: TrialOutcome, dotenv: Mapping[str, str]) -> None:
    for name, expression in outcome.draft.getters.items():
        print_text(f"  {_TITLES[name]}: {sanitize_line(expression)}")
    if outcome.stage >= TrialStage.ELECTS:
        commits = ", and committed a command" if outcome.stage is TrialStage.COMMITS else ""
        print_text(f"its servers have elected a leader{commits}")
    for problem in _problems(outcome, dotenv):
        print_text(sanitize_lines(problem))


def _problems(outcome: TrialOutcome, dotenv: Mapping[str, str]) -> Iterator[str]:
    yield from _exceptions(outcome, dotenv)
    for warning in [*outcome.run.warnings][:LAST_LINES] if outcome.run else ():
        yield f"warning: {sanitize_line(_without_secrets(warning, dotenv))}"
    failure = sanitize_line(_without_secrets(outcome.failure.summary, dotenv)) if outcome.failure else ""
    if outcome.mistake is not None:
        yield str(_for_screen(outcome.mistake, dotenv))
    elif outcome.is_too_slow:
        # A remark in parentheses names an option of `raftkit test`.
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


def _exceptions(outcome: TrialOutcome, dotenv: Mapping[str, str]) -> Iterator[str]:
    """Yield the app's exceptions, each with the end of its traceback."""
    errors = [*outcome.errors]
    if outcome.run and outcome.stage < TrialStage.ELECTS:
        errors += [error for error in outcome.run.errors.values() if error.may_be_harmless]
    errors = [error for error in errors if not error.is_shown_by(outcome.mistake)]
    for error in errors[:MOST_TRACEBACKS]:
        yield sanitize_line(_without_secrets(error.summary, dotenv))
        lines = _without_secrets(error.details, dotenv).splitlines()[-LAST_LINES:]
        # Begin with the place of a frame, and not with the source line of the frame before.
        for line in dropwhile(lambda line: line.startswith(" "), lines):
            yield f"  {line}"
    for error in errors[MOST_TRACEBACKS:MOST_ERRORS]:
        yield sanitize_line(_without_secrets(f"{error.summary}, at {error.place}", dotenv))
    if len(errors) > MOST_ERRORS:
        yield f"and {pluralize(len(errors) - MOST_ERRORS, 'more exception')}"


def _without_secrets(text: str, dotenv: Mapping[str, str]) -> str:
    """An app's error may quote a value of ``.env``. One value may contain another, so the longest goes first."""
    names_by_secret = {}
    for name, value in dotenv.items():
        # An exception has the repr() of a value, and a traceback may have only some of its lines.
        for secret in (value, repr(value)[1:-1], *value.splitlines()):
            if len(secret) >= SHORTEST_SECRET:
                names_by_secret[secret] = name
    for secret in sorted(names_by_secret, key=len, reverse=True):
        reference = f"${{{names_by_secret[secret]}}}"
        text = text.replace(secret, reference)
        if len(secret) > CLIPPED_SECRET:
            text = re.sub(re.escape(secret[:CLIPPED_SECRET]) + r"\S*", reference.replace("\\", "\\\\"), text)
    return text


def _for_screen(mistake: ContractError, dotenv: Mapping[str, str]) -> ContractError:
    """The end of a traceback says most. The advice stays whole, since it may be a line to paste, with a host."""
    found = "\n".join(mistake.found.splitlines()[-LAST_LINES:])
    return ContractError(
        _without_secrets(mistake.message, dotenv),
        where=_without_secrets(mistake.where, dotenv),
        found=_without_secrets(found, dotenv),
        wanted=mistake.wanted,
        advice=mistake.advice,
    )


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
