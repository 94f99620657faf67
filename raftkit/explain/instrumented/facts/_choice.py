"""Chooses the fields that a failed check is about or that an excerpt reads, and puts the most telling facts first."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import chain, islice

from raftkit.course.syntax_tree import Form, SyntaxNode
from raftkit.explain.instrumented.facts._last_change import (
    FieldAt,
    RecordedFields,
    is_of_constructor,
    is_time,
    timer_fields,
    unset_request_fields,
)
from raftkit.invariants.recording.field_values import name_in_source
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Life, Place
from raftkit.invariants.recording.log import LEADER, Field
from raftkit.invariants.recording.program import Program, mentions
from raftkit.invariants.recording.records import Site, SiteKind
from raftkit.model import Code, Failure, FieldFact, SourceLine
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import Trait, has_trait, is_overdue, rule_of
from raftkit.trace import Applied, Connected, Disconnected, ServerCrashed, SnapshotApplied

MOST_READ = 2
"""Fields of the shown lines that come before those of the check."""
_LATE_TIMER = ("no_election", "timer_restarted_by_old_leader")
_EARLY_TIMER = ("early_election", "split_votes")
_ROUTINE = "dead|kill|stop|shutdown|running"
"""Each loop of a Raft reads such a flag."""
_RULES_BY_VARIABLES = {
    (Field.ROLE, Field.TERM, Field.VOTE): (paper.ELECTION, paper.ONE_LEADER, paper.MAJORITY_OF_VOTES),
    (Field.TERM, Field.ROLE): (
        paper.TERMS,
        paper.GROWING_TERM,
        paper.SAVED_TERM,
        paper.CONTRACT,
        paper.STEP_DOWN,
    ),
    (Field.VOTE, Field.TERM): (paper.ONE_VOTE,),
    (Field.LOG, Field.VOTE): (paper.UP_TO_DATE,),
    (Field.LOG, Field.BASE): (paper.LOG_MATCHING, paper.KEPT_ENTRIES, paper.CONFLICT, paper.FREED_ENTRIES),
    (Field.NEXT, Field.LOG): (paper.GO_BACK, paper.CATCH_UP),
    (Field.LOG, Field.COMMIT): (paper.REPLICATION, paper.STATE_MACHINE_SAFETY, paper.FOLLOWER_COMMIT),
    (Field.MATCH, Field.COMMIT, Field.LOG): (paper.COMMIT, paper.COMMIT_OWN_TERM),
    (Field.APPLIED, Field.COMMIT, Field.BASE): (paper.ORDER, paper.READ_INDEX),
    (Field.BASE, Field.APPLIED, Field.COMMIT): (paper.SNAPSHOT, paper.AFTER_A_SNAPSHOT),
    (Field.TERM, Field.VOTE, Field.LOG): (paper.PERSISTENCE,),
}
_VARIABLES = {rule.text: variables for variables, rules in _RULES_BY_VARIABLES.items() for rule in rules}
_LAGGING = {
    "next_not_raised": Field.NEXT,
    "refusals_repeat": Field.NEXT,
    "match_not_raised": Field.MATCH,
    "commit_ignored": Field.COMMIT,
    "not_applied": Field.APPLIED,
    "snapshot_not_counted": Field.APPLIED,
    "vote_not_noted": Field.VOTE,
    "vote_not_cleared": Field.VOTE,
    "acted_as_leader": Field.ROLE,
}
"""By cause: the variable that a missing statement should have written or tested. No shown line need read it."""
DEEPEST_CALL = 3
"""As in ``rf.lastTerm()``, which asks ``rf.log.at``, which asks ``rf.log.base``."""


def field_facts(history: History, failure: Failure, step: Place | None) -> tuple[FieldFact, ...]:
    """Return the facts for a failure that has been explained. ``step`` is where the lines of its excerpt ran."""
    if step is None and not history.recording.is_complete:
        return ()  # the fields at the time of the failure are not known
    facts = *islice(unset_request_fields(history), 1), *_last_changes(RecordedFields(history), failure, step)
    # While threads wait for each other, all fields stand still, and none of them says why.
    is_stuck = failure.explanation and failure.explanation.waits
    return tuple(replace(fact, is_background=True) for fact in facts) if is_stuck else facts


def _last_changes(fields: RecordedFields, failure: Failure, step: Place | None) -> Iterator[FieldFact]:
    shown: set[tuple[int, str]] = set()
    for field, is_tied in _fields_in_order(fields, failure, step):
        key = field.life.server, field.path
        if key not in shown and (fact := fields.find_fact(field)):
            shown.add(key)
            # A field that has never changed, or only by a restart, is the usual sign of a missing statement.
            is_unchanged = is_of_constructor(field.life, fields.writes_until(field)[-1])
            yield replace(fact, is_background=not (is_tied or is_unchanged))


def _fields_in_order(
    fields: RecordedFields, failure: Failure, step: Place | None
) -> Iterator[tuple[FieldAt, bool]]:
    """Yield each field, and whether the cause, the standstill or the shown lines tie it to the failure."""
    history = fields.history
    life, position = (step.life, _end_of_turn(step)) if step else _moment_of_failure(history, failure)
    if life is None:
        return
    read = _paths_of_excerpt(fields, failure, life) if step else []
    stalled = [*stalled_fields(history)] if has_trait(failure.kind, Trait.PROGRESS) else []
    # A test has waited in vain, and no index lags behind. So it is a leader that was missing.
    lacks_leader = is_overdue(failure.kind) and not stalled

    cause = failure.explanation.cause if failure.explanation else ""
    is_too_early = cause in _EARLY_TIMER or failure.kind == "EarlyElection"
    if is_too_early:  # it shows in the timer as it was at the step
        yield from ((field, True) for field in timer_fields(fields, life, position, read))
    elif cause in _LATE_TIMER or (lacks_leader and step is None):  # it shows in the timer at the end
        yield from ((field, True) for field in timer_fields(fields, life, END, read))
    if step is None:  # without an excerpt, what stands still is the best lead
        yield from ((field, True) for field in stalled)

    # Where no line is known, the rule of the cause says which fields matter.
    tied = lagging_paths(history, failure) + (
        checked_paths(history, failure) if cause and not failure.code else read
    )
    for field in (*_fields_at_step(fields, failure, step, (life, position), read), *stalled):
        yield field, field.path in tied


def _paths_of_excerpt(fields: RecordedFields, failure: Failure, life: Life) -> list[str]:
    """Return the fields that the shown lines read, and one that a crash may have forgotten."""
    if failure.code is None:
        return []
    read = read_paths(fields.history.program, failure.code, fields.of(life))
    log, base = (fields.history.layout.likely_path(each) for each in (Field.LOG, Field.BASE))
    crashes_in_log = log in read and has_trait(failure.kind, Trait.RAISED)
    if crashes_in_log and base in fields.of(life) and base not in read:
        # The line does not ask where the log begins.
        read.insert(read.index(log) + 1, base)
    return read


def _fields_at_step(
    fields: RecordedFields, failure: Failure, step: Place | None, moment: tuple[Life, int], read: list[str]
) -> Iterator[FieldAt]:
    """Yield the field that the cause misses, two that the shown lines read, those of the check, and then the rest."""
    history, (life, position) = fields.history, moment
    # The list that a crash has read tells even if it has never changed.
    lists = (history.layout.likely_path(variable) for variable in (Field.LOG, Field.NEXT, Field.MATCH))
    crashed_in = set(read).intersection(lists) if has_trait(failure.kind, Trait.RAISED) else set()

    def at_step(paths: list[str]) -> list[FieldAt]:
        found = (FieldAt(life, path, position, _slot_at_hand(history, path, step, failure)) for path in paths)
        telling = (field for field in found if field.path in crashed_in or _is_telling(fields, field))
        return [_before_mark(fields, field, failure.code) for field in telling]

    of_lines, of_check = at_step(read), at_step(checked_paths(history, failure))
    # ``read`` begins with the marked line's field, which the reader will ask about first.
    of_lines[1:] = sorted(of_lines[1:], key=lambda field: field not in of_check)
    # Almost each handler tests the term and the role, or the timer. These come early only if the check is about them.
    usual = {history.layout.likely_path(Field.TERM), history.layout.likely_path(Field.ROLE)}
    if not is_overdue(failure.kind):
        usual |= {path for path in read if is_time(path, fields.of(life)[path][-1])}
    early = [field for field in of_lines if field in of_check or field.path not in usual][:MOST_READ]
    yield from chain(at_step(lagging_paths(history, failure)), early, of_check, of_lines)


def _end_of_turn(step: Place) -> int:
    """Return where a step's thread next waits. A ``lastApplied++`` after the marked line still belongs to the step."""
    later = (
        at
        for at, turn in step.life.turns
        if at > step.position and (turn.thread, turn.at_ns) != (step.thread, step.at_ns)
    )
    born = step.life.born  # a constructor is one step, even if it waits
    return max(next(later, END), born.position if born else 0)


def _moment_of_failure(history: History, failure: Failure) -> tuple[Life | None, int]:
    """Without an excerpt, return the server that the cause or the check names, and the position of the cause."""
    known = failure.explanation
    servers = (known and known.servers) or failure.servers
    if not servers:
        return next(iter(connected_lives(history)), None), END
    lives = [life for life in history.lives if life.server == servers[0]]
    if known and known.cause_line and not is_overdue(failure.kind):
        for mark in (mark for life in lives for mark in life.emitted if mark.line == known.cause_line):
            return mark.life, _end_of_turn(mark)
    return lives[-1] if lives else None, END


def _slot_at_hand(history: History, path: str, step: Place | None, failure: Failure) -> int | None:
    """Of ``nextIndex``, only the element of the follower that the step deals with matters."""
    if step is None or path != history.layout.likely_path(Field.NEXT):
        return None
    slot, state = step.slot_at_hand(), step.state
    if slot is None and has_trait(failure.kind, Trait.RAISED) and state.log:
        # A loop over all followers has crashed before it could send. Show an index that the log does not have.
        for peer, index in (state.next or {}).items():
            if peer != step.server and not state.log.base < index <= state.log.last + 1:
                return peer + step.life.first_id
    return slot


def _is_telling(fields: RecordedFields, field: FieldAt) -> bool:
    """Whether a field tells of this run. ``me`` and ``dead`` do not, but a ``lastApplied`` that stays 0 does."""
    history, writes = fields.history, fields.writes_until(field)
    variable = next((each for each in Field if history.layout.likely_path(each) == field.path), None)
    if not writes or (variable is None and mentions(_ROUTINE, [field.path])):
        return False
    if fields.ever_changes(field.path):
        return True
    if variable is None:
        return is_time(field.path, writes[-1])
    if variable in (Field.BASE, Field.BASE_TERM):
        return bool(history.snapshots)
    return variable in (Field.TERM, Field.VOTE, Field.ROLE) or bool(history.trace.starts)


def _before_mark(fields: RecordedFields, field: FieldAt, code: Code | None) -> FieldAt:
    """The excerpt has the values of the marked line's own write. What it lacks is where the old value came from."""
    writes = fields.writes_until(field)
    if code is None or len(writes) < 2 or not writes[-1].stack or is_of_constructor(field.life, writes[-2]):
        return field
    if writes[-2].turn is writes[-1].turn or writes[-2].stack[:1] == writes[-1].stack[:1]:
        return field  # the change before it is of the same step or the same line, and leads nowhere else
    site = fields.history.program.sites[writes[-1].stack[0]]
    is_marked = (site.file, site.line) == (code.file, code.line)
    return field._replace(position=writes[-2].position) if is_marked else field


def lagging_paths(history: History, failure: Failure) -> list[str]:
    """Return the field that a cause misses a write or a test of, if there is one."""
    cause = failure.explanation.cause if failure.explanation else ""
    return [history.layout.likely_path(_LAGGING[cause])] if cause in _LAGGING else []


def checked_paths(history: History, failure: Failure) -> list[str]:
    """Return the fields that the rule of the cause is about, and then those of the check's rule."""
    rules = (failure.explanation.rule if failure.explanation else "", rule_of(failure.kind).text)
    variables = [variable for rule in rules for variable in _VARIABLES.get(rule, ())]
    if not variables and failure.code is None and rule_of(failure.kind) is paper.SUITE_CHECK:
        # A test's own check, such as "got index 2 but expected 1", is mostly about the log.
        variables = [Field.LOG, Field.COMMIT, Field.TERM]
    paths = map(history.layout.likely_path, variables)
    return [*dict.fromkeys(filter(None, paths))]


def connected_lives(history: History) -> list[Life]:
    """Return the incarnations that run at the end, other than those that the test has disconnected."""
    changes = (each for each in history.events if isinstance(each, Connected | Disconnected | ServerCrashed))
    is_connected = {change.server: type(change) is Connected for change in changes}
    lives = {life.server: life for life in history.lives}
    return [life for server, life in sorted(lives.items()) if is_connected.get(server, True)]


def stalled_fields(history: History) -> Iterator[FieldAt]:
    """Yield the fields at which commands stop on their way from the leader's log to the slowest follower's service."""
    lives = connected_lives(history)
    leaders = [life for life in lives if life.state_at(END).role == LEADER]
    leader = max(leaders, key=lambda life: life.state_at(END).term or 0, default=None)
    follower = min((life for life in lives if life is not leader), key=_progress, default=None)
    if leader is None or follower is None:
        return
    for life, variable in _first_stalled_stage(leader, follower):
        slot = follower.server + life.first_id if variable in (Field.NEXT, Field.MATCH) else None
        yield FieldAt(life, history.layout.likely_path(variable), slot=slot)


def _progress(life: Life) -> tuple[int, int]:
    """Return the last index that a server has applied, and that of its log."""
    applied = (mark.event.index for mark in life.emitted if isinstance(mark.event, Applied | SnapshotApplied))
    return max(applied, default=0), log.last if (log := life.state_at(END).log) else 0


def _first_stalled_stage(leader: Life, follower: Life) -> list[tuple[Life, Field]]:
    ahead, behind = leader.state_at(END), follower.state_at(END)
    if ahead.log is None or behind.log is None or any(ahead.log.lacking_in(behind.log)):
        return [(follower, Field.LOG), (leader, Field.NEXT), (leader, Field.LOG)]
    if (ahead.commit or 0) < ahead.log.last:
        return [(leader, Field.COMMIT), (leader, Field.MATCH), (leader, Field.LOG)]
    if (behind.commit or 0) < ahead.log.last:
        return [(follower, Field.COMMIT), (leader, Field.COMMIT), (follower, Field.LOG)]
    slowest = min(follower, leader, key=_progress)
    return [(slowest, Field.APPLIED), (slowest, Field.COMMIT), (slowest, Field.LOG)]


def read_paths(program: Program, code: Code, paths: Iterable[str]) -> list[str]:
    """Return those of the paths that the shown lines read, also through their callees; the marked line's first."""
    lines = sorted(code.lines, key=lambda line: (line.function != code.function, abs(line.line - code.line)))
    shown = [*filter(None, (_find_statement(program, line) for line in lines))]
    sources = [
        source for site, line in shown for source in _assignments_before(program, site, line, site.syntax)
    ]
    seen: set[str] = set()
    names = [*_fields_of_arguments(program, code)]
    names += [name for each in (*shown, *sources) for name in _names_read(program, *each, seen, DEEPEST_CALL)]
    ranks = {name: rank for rank, name in enumerate(dict.fromkeys(names))}
    return sorted(
        (path for path in paths if name_in_source(path) in ranks),
        key=lambda path: ranks[name_in_source(path)],
    )


def _fields_of_arguments(program: Program, code: Code) -> Iterator[str]:
    """After a crash in ``termAt(prev)``, yield the fields from which the callers have computed that argument."""
    if code.caller is None:
        return
    functions = {line.function for line in code.lines}
    for site, line in filter(None, (_find_statement(program, shown) for shown in code.lines)):
        calls = [
            call for call in site.syntax.all(Form.CALL) if call.callee in functions and call.line == line
        ]
        for argument in (argument for call in calls for argument in call.arguments):
            yield from (node.field for node in program.fields_in(site, argument))
            for source, source_line in _assignments_before(program, site, line, argument):
                yield from _names_read(program, source, source_line, set(), DEEPEST_CALL)


def _find_statement(program: Program, line: SourceLine) -> tuple[Site, int] | None:
    """Return the statement of a line, with the line's own number. The declaration of a constant has none."""
    number = program.site_at(line.file, line.line)
    if number is None or line.line > program.sites[number].last_line:
        return None
    return program.sites[number], line.line


def _keys_at(statement: SyntaxNode, line: int | None) -> set[str]:
    """Return the names in one line of a statement; in all its lines for None."""
    return {node.key for node in statement.walk() if line in (None, node.line)}


def _assignments_before(
    program: Program, site: Site, line: int, within: SyntaxNode
) -> Iterator[tuple[Site, int]]:
    """Yield the lines that give a line its variables, such as ``prev := rf.nextIndex[i] - 1`` for ``rf.log[prev]``."""
    used = _keys_at(within, line).intersection(site.reads)
    for other in (program.sites[number] for number in reversed(program.functions[site.function])):
        if other.file == site.file and other.line < site.line:
            yield from ((other, part.line) for part in other.assigns if part.name in used)


def _names_read(program: Program, site: Site, line: int | None, seen: set[str], depth: int) -> Iterator[str]:
    """Yield the fields in a line of a statement, and those in the functions whose results it uses."""
    if program.only_prints(site):
        return
    fields = (each for each in program.fields_in(site, site.syntax) if line in (None, each.line))
    yield from (each.field for each in fields if each.field in site.reads)
    uses_result = bool(site.assigns) or site.kind is not SiteKind.PLAIN or len(site.calls) > 1
    for function in site.calls if uses_result and depth else ():
        if function in _keys_at(site.syntax, line) and function not in seen:
            seen.add(function)
            for inner in (program.sites[number] for number in program.functions.get(function, ())):
                yield from _names_read(program, inner, None, seen, depth - 1)
