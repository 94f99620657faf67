"""Names the function that has to meet a requirement, unless the source has a statement that would do it."""

import re
from dataclasses import replace

from raftkit.explain.unwritten import NO_ENTRIES, Requirement
from raftkit.explain.watched.finding import Flaw, Omitted, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.lines import origin_of
from raftkit.explain.watched.lines.omitted import targets_of
from raftkit.explain.watched.program import Program, mentions
from raftkit.explain.watched.records import Assignment, Ran, Site, SiteKind
from raftkit.model import Code, CodeBasis

MOST_LINES = 4
"""Of a function that is not written, the head says all."""


def unwritten_function(history: History, requirement: Requirement) -> tuple[Code, str] | None:
    """Return the head of the function that is due, and a sentence about it; None if it is written."""
    program = history.program
    ran = {program.sites[each.site].function for each in history.recording.records if type(each) is Ran}
    called = _reachable(program, ran)
    statements = [
        site
        for site in program.sites
        if requirement.statement and _does(program, site, requirement.statement)
    ]
    sender = "" if requirement.functions else _sender(history)
    # A follower's handler speaks of entries, too.
    able = _called_by(program, sender) | {sender} if requirement.name == NO_ENTRIES and sender else called
    if any(site.function in able for site in statements):
        return None
    declared = sorted(program.declarations, key=lambda each: each[0] not in called)
    if requirement.statement:  # `heartbeatIsDue` only answers a question
        declared = [each for each in declared if not _only_returns(program, each[0])]
    named = (each for pattern in requirement.functions for each in declared if mentions(pattern, each[:1]))

    due = next(named, None) or next((each for each in declared if each[0] == sender), None)
    if due is None or (not requirement.statement and _uses_fields(history, due[0])):
        return None
    name, file, line = due
    if name not in called and any(site.function in _reachable(program, {name}) for site in statements):
        headline, text = f"nothing calls {name}", f"No code that ran calls {name}"
    else:
        headline = f"{name} {requirement.words}"
        text = (
            "The code for that is missing, or never called"
            if requirement.statement
            else f"{name} {'reads' if _is_getter(name) else 'changes'} no variable of the server"
        )
    body = sorted(
        {
            site.line
            for site in program.sites
            if (site.function, site.file) == (name, file) and site.line > line
        }
    )
    lines = tuple(program.line(file, number, name) for number in (line, *body[: MOST_LINES - 1]))
    return Code(
        file=file, line=line, function=name, lines=lines, basis=CodeBasis.UNWRITTEN, headline=headline
    ), text


def never_set(history: History, step: Omitted) -> str:
    """Return the name of the field that a step should write, if only the constructor has a statement that does."""
    variables = [each for each in step.variables if each in history.layout.paths]
    born = next((life.born for life in history.lives if life.born), None)
    if not variables or born is None or step.place is step.place.life.born:
        return ""
    sites = history.program.sites
    constructors = {sites[number].function for number in born.stack}
    writers = {sites[number].function for number in targets_of(history, replace(step, value=""))}
    is_written = any(
        life.writes[each][-1].position > life.born.position
        for life in history.lives
        for each in variables
        if life.born and life.writes[each]
    )
    return "" if is_written or writers - constructors else history.name(variables[0])


def _called_by(program: Program, function: str) -> set[str]:
    return {name for number in program.functions.get(function, ()) for name in program.sites[number].calls}


def _reachable(program: Program, functions: set[str]) -> set[str]:
    """These functions, and all that they mention, in any branch."""
    found, waiting = set(functions), list(functions)
    while waiting:
        new = _called_by(program, waiting.pop())
        waiting += new - found
        found |= new
    return found


def _does(program: Program, site: Site, statement: str) -> bool:
    return (
        not program.only_prints(site) and re.search(statement, program.text(site), re.IGNORECASE) is not None
    )


def _changes(program: Program, site: Site, part: Assignment) -> bool:
    """Whether an assignment is more than a variable's, or a constant in a reply."""
    return not part.is_local and (
        bool({*part.reads} - {"true", "false"}) or program.sets_own(site, part.name)
    )


def _only_returns(program: Program, function: str) -> bool:
    sites = [program.sites[number] for number in program.functions.get(function, ())]
    return bool(sites) and all(site.kind is SiteKind.RETURN and site.reads for site in sites)


def _is_getter(function: str) -> bool:
    return mentions("^getstate$", [function])


def _uses_fields(history: History, function: str) -> bool:
    """Whether a function, or one that it calls, writes anything but its variables, or returns a field."""
    program, fields = history.program, {name for life in history.lives for name in life.fields}
    sites = [
        program.sites[n] for name in _reachable(program, {function}) for n in program.functions.get(name, ())
    ]
    return any(
        any(_changes(program, site, part) for part in site.assigns)
        or (_is_getter(function) and fields & set(site.reads))
        for site in sites
        if not program.only_prints(site)
    )


def _sender(history: History) -> str:
    """The function that builds the leader's requests."""
    for place in reversed(history.emitted):
        call = history.trace.call_of(place.event)
        if call and call.request is place.event and not call.is_vote_request:
            origin = origin_of(history, Taken(place, "^(leader)?term$", Flaw.DECISION))
            return origin.built_in if origin else ""
    return ""
