"""Finds a field of a request that its sender has not set, such as the ``Term`` of a heartbeat.

Replies are left out: a handler rightly leaves most of their fields at zero.
"""

from collections import defaultdict
from collections.abc import Iterator

from raftkit.course.syntax_tree import Form, SyntaxNode
from raftkit.invariants.recording.execution import Execution
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import TraceMark
from raftkit.invariants.recording.program import Program, mentions
from raftkit.invariants.recording.records import Site
from raftkit.model import FieldFact
from raftkit.trace import RpcSent
from raftkit.trace.messages import normalize_name

MOST_SENDERS = 20
"""Statements that send requests. A Raft has about five."""
LOG_WORDS = "log|index|commit|prev|includ"

_SentRequest = tuple[TraceMark, dict[str, object]]


def unset_request_fields(history: History) -> Iterator[FieldFact]:
    """Yield a fact for each statement that builds a request, and leaves a number at 0 which the receiver reads."""
    by_sender: dict[tuple[str, tuple[int, ...]], list[_SentRequest]] = defaultdict(list)
    for mark in history.emitted:
        if type(mark.event) is RpcSent and mark.call and isinstance(mark.event.args, dict):
            by_sender[mark.event.method, mark.stack].append((mark, mark.event.args))
    methods = {method for method, _ in by_sender}
    for (method, _), sent in [*by_sender.items()][:MOST_SENDERS]:
        zeros = [name for name in _always_zero(sent) if _matters(history, name, methods - {method})]
        if zeros and (fact := _find_unset(history, sent[-1][0], method, zeros)):
            yield fact


def _always_zero(sent: list[_SentRequest]) -> list[str]:
    """Return the numbers that are 0 in each of these requests. A flag that is always false is none."""
    numbers = (name for name, value in sent[-1][1].items() if type(name) is str and type(value) is int)
    return [name for name in numbers if all(args.get(name) == 0 for _, args in sent)]


def _matters(history: History, name: str, other_handlers: set[str]) -> bool:
    """Whether a wrong 0 can do harm. ``LeaderId`` is seldom used, and without commands, 0 is right for the log."""
    if not mentions("term|candidate|" + LOG_WORDS, [name]):
        return False
    if mentions(LOG_WORDS, [name]) and not history.trace.starts:
        return False
    # The `args.LeaderCommit` that AppendEntries reads is not a RequestVote's field of the same name.
    sites = (site for site in history.program.sites if site.function not in other_handlers)
    return any(name in site.reads and not history.program.only_prints(site) for site in sites)


def _find_unset(history: History, sent: TraceMark, method: str, zeros: list[str]) -> FieldFact | None:
    """Follow the sender back to where it built the request. Say nothing if it was built by another thread."""
    program = history.program
    earlier = Execution(history.recording, sent.life).recent(sent, sent.thread)
    way = [*(program.sites[number] for number in sent.stack), *(statement.site for statement in earlier)]
    built_at = next((at for at, site in enumerate(way) if _builds_request(program, site, method)), None)
    if built_at is None:
        return None
    builder = way[built_at]
    unset = _left_out(program, zeros, builder, functions={site.function for site in way[: built_at + 1]})
    if not unset:
        return None
    requests = (each.args for each in history.trace.all(RpcSent) if each.method == method)
    is_set_elsewhere = any(isinstance(args, dict) and args.get(unset[0]) for args in requests)
    return FieldFact(
        name=f"{method}.{unset[0]}",
        text="0, not set here" if is_set_elsewhere else "0, never set",
        file=builder.file,
        line=builder.line,
        function=builder.function,
    )


def _left_out(program: Program, names: list[str], builder: Site, functions: set[str]) -> list[str]:
    """Return the fields that get a value neither from a request's builder, nor in the functions on the way from it."""
    given = {part.name for part in builder.assigns}
    # A statement counts even if it did not run: `if prev > 0 { args.PrevLogTerm = ... }` means the 0.
    sites = [program.sites[number] for function in functions for number in program.functions[function]]
    return [name for name in names if name not in given and not any(_sets(site, name) for site in sites)]


def _builds_request(program: Program, site: Site, method: str) -> bool:
    """Whether a statement makes a value of the type of a handler's first parameter, or else of its usual name."""
    declared = [name for name in program.message_types(method)[:1] if name]
    wanted = {normalize_name(name) for name in declared or (f"{method}Args", f"{method}Request")}
    return any(
        normalize_name(node.callee or node.name) in wanted and not _unpacks(node)
        for node in site.syntax.all(Form.BUILD, Form.CALL)
    )


def _unpacks(call: SyntaxNode) -> bool:
    """Whether a call is like ``Args(**fields)``, of which the source does not tell what it sets."""
    return any(
        each.form is Form.OPERATOR and each.name == "*" and len(each.parts) == 1 for each in call.arguments
    )


def _sets(site: Site, name: str) -> bool:
    """Whether a statement may be ``args.Term = ...`` or ``fill(&args.Term)``. A literal, as of an entry, is not."""
    addresses = (node.first for node in site.syntax.all(Form.OPERATOR) if node.name == "&")
    targets = (target for target, _ in site.syntax.assigned())
    return any(each.container.field == name for each in (*addresses, *targets))
