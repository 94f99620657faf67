"""Names the function that has to meet a requirement, unless the source has a statement that would do it."""

from collections.abc import Iterable
from typing import NamedTuple

from raftkit.course.syntax_tree import Form
from raftkit.explain.instrumented.lines import origin_of
from raftkit.explain.instrumented.lines.constructor import with_end_of_constructor
from raftkit.explain.instrumented.lines.loose_ends import LooseEnds
from raftkit.explain.unwritten import NO_APPLY, NO_ENTRIES, RESTORE, Requirement
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.program import Program, mentions
from raftkit.invariants.recording.records import Assignment, Changed, EntriesChanged, Ran, Site, SiteKind
from raftkit.invariants.violation import Flaw, Taken
from raftkit.model import Code, CodeBasis

MOST_LINES = 4
"""Of a function that is not written, the head says all."""


class Unwritten(NamedTuple):
    """The head of a function that does not meet a requirement, and a sentence about it.

    Attributes:
        is_certain: False if only a usual name, such as "InstallSnapshot", is missing from the source.
    """

    code: Code
    text: str
    is_certain: bool


def unwritten_function(history: History, requirement: Requirement) -> Unwritten | None:
    """Return the function that has to meet a requirement; None if it is written.

    A requirement has a pattern for the statement that meets it, such as a call of RequestVote. One without a pattern is
    met by any function that uses the server's fields.
    """
    if requirement.name == RESTORE and _has_restored(history):
        return None
    program, reachable = history.program, _reachable(history.program, _functions_that_ran(history))
    doing = {site.function for site in program.sites if _meets(program, site, requirement)}
    sender = "" if requirement.functions else _sender(history)
    # A follower's handler speaks of entries, too. So for sending them, only the leader's code counts.
    is_about_sender = requirement.name == NO_ENTRIES and sender
    if doing & (_senders_of_appends(program, sender, reachable) if is_about_sender else reachable):
        return None
    due = _due_function(program, requirement, reachable, sender)
    if due is None or _is_written(history, requirement, due[0]):
        return None
    name = due[0]
    if name not in reachable and doing & _reachable(program, {name}):
        code = _head_of(program, *due, f"nothing calls {name}")
        if requirement.name == RESTORE or (
            name in program.functions and LooseEnds(program).is_never_started(name)
        ):
            code = with_end_of_constructor(history, code)
        return Unwritten(code, f"Nothing in this run called {name}", is_certain=True)
    # The names of the contract are fixed. A lab chooses those of its own RPCs and their fields.
    is_certain = bool(requirement.contract_call) or not requirement.statement or name not in program.functions
    code = _head_of(program, *due, f"{name} {requirement.words}")
    return Unwritten(code, _missing_text(requirement, name), is_certain)


def _senders_of_appends(program: Program, sender: str, reachable: set[str]) -> set[str]:
    """Return the functions that build AppendEntries, and their helpers. ``sender`` has built one in this run."""
    # Heartbeats and entries may have a function each, and a failed run may have used only the first.
    senders = {sender}
    for site in program.sites:
        is_handler = mentions("^appendentries$", [site.function])
        if (
            site.function in reachable
            and not is_handler
            and mentions("^appendentriesargs$", program.words(site))
        ):
            senders.add(site.function)
    return senders.union(*(_called_by(program, name) for name in senders))


def _is_written(history: History, requirement: Requirement, function: str) -> bool:
    """Whether a function of the contract, for which no particular statement is required, does any work."""
    if requirement.is_met_by_a_statement:
        return False
    if requirement.name == RESTORE and _returns_what_it_reads(history.program, function):
        return True  # a loader may leave the assignment to its caller
    return _uses_fields(history, function) or _hands_work_over(history.program, function)


def _hands_work_over(program: Program, function: str) -> bool:
    """Whether a function, or one that it calls, sends on a channel or a queue, as ``Start`` does to an event loop."""
    numbers = (
        number for name in _reachable(program, {function}) for number in program.functions.get(name, ())
    )
    nodes = (node for number in numbers for node in program.sites[number].syntax.all(Form.SEND, Form.CALL))
    return any(node.form is Form.SEND or node.method.startswith("put") for node in nodes)


def _functions_that_ran(history: History) -> set[str]:
    return {
        history.program.sites[each.site].function for each in history.recording.records if type(each) is Ran
    }


def _meets(program: Program, site: Site, requirement: Requirement) -> bool:
    """Whether a statement, other than a print, does what a requirement asks for."""
    if program.only_prints(site):
        return False
    if requirement.name == NO_APPLY and (program.applies(site) or "ApplyMsg" in program.words(site)):
        return True  # an applier that only passes messages on, as in `applyCh <- message`, is written, too
    filled = [
        part.name for part in site.assigns if part.reads
    ]  # an argument by position does not spell its field
    library_calls = [
        call.callee
        for call in site.syntax.all(Form.CALL)
        if call.method and not (call.owner.form is Form.RECEIVER and program.outline.named(call.callee))
    ]
    is_named = mentions(requirement.statement, [*program.words(site), *filled])
    return is_named or mentions(requirement.contract_call, library_calls)


def _has_restored(history: History) -> bool:
    """Whether some server has come back from a restart with a term. Then something restores, wherever it stands."""
    return any(life.incarnation > 1 and life.born and (life.first.term or 0) > 0 for life in history.lives)


def _returns_what_it_reads(program: Program, function: str) -> bool:
    """Whether a function has a result that is no constant, as in ``return pickle.loads(data)``."""
    sites = (program.sites[number] for number in program.functions.get(function, ()))
    return any(site.kind is SiteKind.RETURN and site.syntax.keys for site in sites)


def _due_function(
    program: Program, requirement: Requirement, reachable: set[str], sender: str
) -> tuple[str, str, int] | None:
    """Return name, file and line of the function whose name fits a requirement best; or else those of ``sender``."""
    declared = sorted(program.declarations, key=lambda each: each[0] not in reachable)
    if requirement.is_met_by_a_statement:  # `heartbeatIsDue` only answers a question
        declared = [each for each in declared if not _only_returns(program, each[0])]
    named = (each for pattern in requirement.functions for each in declared if mentions(pattern, [each[0]]))
    return next(named, None) or next((each for each in declared if each[0] == sender), None)


def _missing_text(requirement: Requirement, function: str) -> str:
    """Say what the function that has to meet a requirement lacks."""
    if requirement.is_met_by_a_statement:
        return "The code for that is missing, or never called"
    return f"{function} {'reads' if _is_getter(function) else 'changes'} no variable of the server"


def _head_of(program: Program, name: str, file: str, line: int, headline: str) -> Code:
    """Return an excerpt with the declaration of a function and its first statements."""
    body = {
        site.line for site in program.sites if (site.function, site.file) == (name, file) and site.line > line
    }
    return unwritten_code(program, name, file, (line, *sorted(body)[: MOST_LINES - 1]), line, headline)


def unwritten_code(
    program: Program, name: str, file: str, shown: Iterable[int], marked: int, headline: str
) -> Code:
    """Return an excerpt of a function that is not written yet, given the lines to show and the one to mark."""
    lines = tuple(program.line(file, number, name) for number in shown)
    return Code(
        file=file, line=marked, function=name, lines=lines, basis=CodeBasis.UNWRITTEN, headline=headline
    )


def _called_by(program: Program, function: str) -> set[str]:
    """Return the names that the statements of a function call or mention."""
    return {name for number in program.functions.get(function, ()) for name in program.sites[number].calls}


def _reachable(program: Program, functions: set[str]) -> set[str]:
    """These functions, and all that they mention, in any branch."""
    found, waiting = set(functions), list(functions)
    while waiting:
        new = _called_by(program, waiting.pop())
        waiting += new - found
        found |= new
    return found


def _changes(program: Program, site: Site, part: Assignment) -> bool:
    """Whether an assignment is more than a variable's, or a constant in a reply."""
    return not part.is_local and (
        bool({*part.reads} - {"true", "false"}) or program.sets_own(site, part.name)
    )


def _only_returns(program: Program, function: str) -> bool:
    """Whether a function does nothing but return something that it reads, as a getter or a predicate does."""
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
    return _was_seen_writing(history, function) or any(
        any(_changes(program, site, part) for part in site.assigns)
        or (_is_getter(function) and fields & set(site.reads))
        for site in sites
        if not program.only_prints(site)
    )


def _was_seen_writing(history: History, function: str) -> bool:
    """Whether a field has changed during a function. That needs no assignment: ``Decode(&rf.currentTerm)`` has none."""
    statements = set(history.program.functions.get(function, ()))
    known: set[str] = set()  # the first record of a field only tells its first value
    for record in history.recording.records:
        if isinstance(record, Changed | EntriesChanged):
            if statements.isdisjoint(record.stack):
                known.add(record.path)
            elif record.path in known:
                return True
    return False


def _sender(history: History) -> str:
    """The function that builds the leader's requests."""
    for place in reversed(history.emitted):
        call = history.trace.call_of(place.event)
        if call and call.request is place.event and not call.is_vote_request:
            origin = origin_of(history, Taken(place, "^(leader)?term$", Flaw.DECISION))
            return origin.built_in if origin else ""
    return ""
