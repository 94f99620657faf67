"""Names a function that has not been written: a stub on the way to a violation, or one that misses a requirement.

A stub is empty, returns a constant, or has a To do of a skeleton. A function is not named for a requirement if the
source has a statement that would meet it.
"""

import re
from bisect import bisect_left
from collections.abc import Iterable, Iterator
from functools import cache
from itertools import chain, takewhile
from typing import NamedTuple

from raftkit.course.syntax_tree import Form
from raftkit.explain.instrumented.lines import Origin, origin_of
from raftkit.explain.instrumented.lines.function_text import LooseEnds, indentation_of
from raftkit.explain.instrumented.lines.related_statements import with_end_of_constructor
from raftkit.explain.unwritten import NO_APPLY, NO_ENTRIES, RESTORE, SAVING_FUNCTIONS, Requirement
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.program import Program, mentions
from raftkit.invariants.recording.records import Assignment, Changed, EntriesChanged, Ran, Site, SiteKind
from raftkit.invariants.violation import Flaw, Taken
from raftkit.model import Code, CodeBasis
from raftkit.support.paths import impls_dir
from raftkit.trace import TestBegan

_SKELETONS = ("skeleton/raft.py", "skeleton_go/raft.go")
_TO_DO = re.compile(r"(?:#|//) To do \([23]([A-D])\): (.*)")
_ASIDE = "log$|print|debug|trace|^kill|^(un)?lock$|^string$"
"""Functions that may be empty in a finished lab, such as a logger whose body is commented out."""
MOST_LINES = 4
"""Of a function that is not written, the head says all."""


class Stub(NamedTuple):
    """The function's head, a sentence for the cause, and what to do.

    Attributes:
        is_due: Whether it is a To do on the way, or an empty function that a proved line calls.
        is_empty: Whether the function does nothing at all. Beside other code, a To do may be done elsewhere.
    """

    code: Code | None
    text: str
    advice: str
    is_due: bool = True
    is_empty: bool = True


class _ToDo(NamedTuple):
    """A comment of a skeleton. ``before`` is the line of code above it, and empty if that is another To do."""

    part: str
    task: str
    before: str
    after: str


def find_stub(history: History, origin: Origin | None) -> Stub | None:
    """Return the stub that lies on the way to a step. Where no line is proved, any To do that is due comes next."""
    program = history.program
    due = _due_to_dos(history) if _part_of_test(history) else []  # another test may need none of them
    # A To do that no statement leads to may have nothing to do with the failure.
    unconnected = [stub._replace(is_due=False) for stub in due]
    if origin is None:
        return next(iter(unconnected), None)
    is_proved = origin.basis is CodeBasis.RULE
    way = [origin.use.site.function, *origin.called, *(() if is_proved else origin.functions)]
    way.sort(key=lambda name: name in program.functions)  # first those without any statement
    elsewhere = () if is_proved else unconnected
    hollow = filter(None, (_hollow(program, name, is_proved=is_proved) for name in origin.called))
    return next(chain(_in_functions(due, way), elsewhere, hollow), None)


def next_to_do(history: History, origin: Origin) -> Stub | None:
    """Return the To do that is due in a function on the way to a statement, or else the first one."""
    due, way = _due_to_dos(history), [origin.use.site.function, *origin.functions]
    return next(chain(_in_functions(due, way), due), None)


def _in_functions(stubs: list[Stub], functions: list[str]) -> Iterator[Stub]:
    return (stub for name in functions for stub in stubs if stub.code and stub.code.function == name)


def to_do_in(history: History, function: str) -> Stub | None:
    """Return the first To do of a function that is due."""
    return next(_in_functions(_due_to_dos(history), [function]), None)


def _due_to_dos(history: History) -> list[Stub]:
    """The open To dos of the test's part and of earlier parts, the earliest part first."""
    last_part = _part_of_test(history) or "D"
    to_dos = sorted(_open_to_dos(history.program), key=lambda each: each[0])
    return [stub for part, stub in to_dos if part <= last_part]


def _part_of_test(history: History) -> str:
    """Return the letter of the lab's part, such as "B"; empty for a test that belongs to none."""
    began = (each for each in history.events[:1] if type(each) is TestBegan and each.part[:1].isdigit())
    return next((each.part[-1] for each in began), "")


def _hollow(program: Program, name: str, *, is_proved: bool) -> Stub | None:
    """Return a function as a stub if it has no statement, or does nothing but lock, unlock and return a constant."""
    declared = [each for each in program.declarations if each[0] == name]
    may_be_empty = mentions(
        "|".join((_ASIDE, *SAVING_FUNCTIONS)), [name]
    )  # ``persist`` is empty up to part C
    if len(declared) != 1 or may_be_empty:
        return None
    _, file, line = declared[0]
    if program.outline.declaration_around(file, line).name != name:
        return None  # the statements of a nested function count as those of the function around it
    sites = [program.sites[number] for number in program.functions.get(name, ())]
    body = [site for site in sites if not program.is_about(site, "^r?(un)?lock$")]
    if sites and not body:
        return None  # its whole job may be to lock, or to unlock
    if flag := _returned_flag(body):
        # That may be all that the function has to do. So it is only mentioned, and gets no excerpt and no advice.
        return Stub(
            None,
            f"Along this code path, the server calls {name}, which always returns {flag}",
            "",
            is_due=False,
        )
    if body:
        return None
    code = unwritten_code(program, name, file, [line], line, f"{name} is empty")
    return Stub(
        code,
        f"Along this code path, the server calls {name}, which is empty",
        f"write {name}",
        is_due=is_proved,
    )


def _returned_flag(body: list[Site]) -> str:
    """Return the constant of a function that does nothing but return true or false; otherwise nothing."""
    if len(body) != 1:
        return ""
    only = body[0].syntax
    returns_constant = only.form is Form.RETURN and len(only.parts) == 1 and only.first.form is Form.CONSTANT
    return only.first.name if returns_constant and only.first.name.lower() in ("true", "false") else ""


def _open_to_dos(program: Program) -> Iterator[tuple[str, Stub]]:
    """Yield part and stub for each To do in a function that has the same code around it as in the skeleton."""
    for file, lines in program.sources.items():
        for at, before, after in _comments(lines):
            to_do = _shipped().get(lines[at].strip())
            if to_do is None or (function := _function_around(program, file, at)) is None:
                continue
            variables = _variables_of(program, file, function[1])
            follows_another_to_do = not to_do.before
            is_same_before = follows_another_to_do or _is_same_code(before, to_do.before, variables)
            if is_same_before and _is_same_code(after, to_do.after, variables):
                name, head = function
                code = unwritten_code(
                    program, name, file, (head, at + 1), at + 1, f"{name} has an unfinished To do"
                )
                text = f"A To do comment in {name} has no code yet"
                yield to_do.part, Stub(code, text, to_do.task, is_empty=name not in program.functions)


def _function_around(program: Program, file: str, at: int) -> tuple[str, int] | None:
    """Return name and first line of the function that holds the line at a position; None between functions."""
    above = [each for own_file, each in program.outline.declarations if own_file == file and each.line <= at]
    if not above:
        return None
    function, lines = above[-1], program.sources[file]
    # Python's parser ends a function at its last statement. A comment below that belongs to it if it is indented.
    only_comments_between = all(_is_comment(each) or not each.strip() for each in lines[function.end : at])
    is_indented = indentation_of(lines[at]) > indentation_of(lines[function.line - 1])
    is_inside = at < function.end or (only_comments_between and is_indented)
    return (function.name, function.line) if is_inside else None


def _variables_of(program: Program, file: str, head: int) -> set[str]:
    """Return what the receivers and variables are called in a file, from a function's head on."""
    trees = (tree for tree in program.outline.files[file] if tree.line >= head)
    nodes = (node for tree in trees for node in (*tree.walk(), *tree.parts))
    return {node.name for node in nodes if node.form in (Form.RECEIVER, Form.VARIABLE)}


def _is_same_code(line: str, shipped: str, variables: set[str]) -> bool:
    """Whether a line is that of the skeleton, though it may have other names for its variables."""
    words, shipped_words = re.split(r"\b", line), re.split(r"\b", shipped)
    pairs = zip(words, shipped_words, strict=False)
    return len(words) == len(shipped_words) and all(
        word == other or word in variables for word, other in pairs
    )


def _comments(lines: list[str]) -> Iterator[tuple[int, str, str]]:
    """Yield the position of each To do, and the lines of code before and after its comment."""
    to_dos = [at for at, line in enumerate(lines) if _TO_DO.match(line.strip())]
    if not to_dos:
        return
    code = [at for at, line in enumerate(lines) if line.strip() and not _is_comment(line)]
    for at in to_dos:
        count = bisect_left(code, at)  # of the lines of code above it
        before = lines[code[count - 1]].strip() if count else ""
        after = lines[code[count]].strip() if count < len(code) else ""
        yield at, before, after


def _is_comment(line: str) -> bool:
    return line.lstrip().startswith(("#", "//"))


@cache
def _shipped() -> dict[str, _ToDo]:
    """By the first line of each To do in the skeletons."""
    found = {}
    for name in _SKELETONS:
        lines = (impls_dir() / name).read_text(encoding="utf-8").split("\n")
        for at, before, after in _comments(lines):
            first = _TO_DO.match(lines[at].strip())
            assert first is not None
            rest = takewhile(
                lambda line: _is_comment(line) and not _TO_DO.match(line.strip()), lines[at + 1 :]
            )
            task = " ".join([first[2], *(line.strip().lstrip("#/ ") for line in rest)]).replace("``", "")
            found[lines[at].strip()] = _ToDo(
                first[1], task, "" if _is_comment(lines[at - 1]) else before, after
            )
    return found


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
