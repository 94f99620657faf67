"""Steps that hand commands to servers, and wait for their agreement."""

import msgspec

from raftkit.errors import RunFailed
from raftkit.suite._field_types import Fielded, GroupSpec, Saved, declared, saves, value
from raftkit.suite._step import Command, Context, Step, StepTrait, step
from raftkit.suite.expressions import (
    COMMAND,
    DURATION,
    GROUPS,
    NUMBER,
    NUMBERS,
    SERVERS,
    TRUTH,
    Binary,
    Expression,
    FunctionCall,
    Name,
    Range,
    Scope,
    Value,
    ValueKind,
    show,
    words,
)
from raftkit.suite.steps._shared import MAX_TIMES, UNLESS, ExcusableStep, check_count, count_of
from raftkit.support.fields_only import fields_only


@fields_only
class Expected(Fielded):
    """What the answer to a command must be."""

    accepted: Expression | None = value(TRUTH, "Whether the server must accept the command.", optional=True)
    index: Expression | None = value(NUMBERS, "The log index that the command must get.", optional=True)

    def words(self, n: int | None) -> str:
        """Say what must be."""
        accepted = self.accepted.constant(n) if self.accepted else None
        parts = []
        if self.accepted:
            constant = {True: "accepted", False: "refused"}
            known = constant[accepted] if isinstance(accepted, bool) else None
            parts.append(known or f"accepted: {self.accepted.words(n)}")
        if self.index:
            parts.append(f"index {self.index.words(n)}")
        return "must be " + ", at ".join(parts) if parts else ""


def allows(allowed: Value, number: int) -> bool:
    """Decide whether a number, a range or a list of numbers allows a number."""
    if isinstance(allowed, Range):
        return (
            isinstance(allowed.low, int)
            and isinstance(allowed.high, int)
            and allowed.low <= number <= allowed.high
        )
    return number in allowed if isinstance(allowed, list | tuple) else number == allowed


class _Answer(msgspec.Struct, frozen=True):
    server: int
    command: Command
    index: int | None
    term: int | None
    accepted: bool


@step("agree", traits=StepTrait.ONLY_FOR_RAFT)
class Agree(Step):
    """Offer a command to the connected servers until one accepts it. Then wait until enough servers have applied it."""

    command: Expression = value(COMMAND, "The command.")
    servers: Expression = value(
        NUMBER,
        "How many servers must apply it: a number, or a list such as `all`.",
    )
    retry: Expression = value(
        TRUTH,
        "If the command is not applied within 2 s, resend it for up to 10 s instead of failing.",
        default="false",
    )
    index: Expression | None = value(NUMBERS, "The log index that the command must get.", optional=True)
    save: Saved | None = saves(ValueKind.NUMBER, "The log index.")

    def run(self, context: Context) -> None:
        command = context.command(self.command)
        servers = context.number(self.servers)
        retry = context.truth(self.retry) or context.run_state.edition.tester.always_retries
        index = context.group.agree(command, servers, retry)
        if self.index is not None and not allows(allowed := context.value(self.index), index):
            raise context.fail(
                "WrongIndex",
                f"command {show(command)} got index {index}",
                expected=f"index {show(allowed)}",
                observed=f"index {index}",
                index=index,
            )
        context.save(self.save, index)

    def words(self, n: int | None) -> str:
        text = f"agree on {command_words(self.command, n)}, applied by {servers_words(self.servers, n)}"
        retry = self.retry.constant(n)
        if retry is not False:
            text += ", with retries" if retry else f"; retry: {self.retry.words(n)}"
        if self.index is not None:
            text += f", at index {self.index.words(n)}"
        return text + _saved(self.save)


@step("submit", main="command", traits=StepTrait.ONLY_FOR_RAFT)
class Submit(Step):
    """Give a command to the leader, and wait until that server has applied it. After a change of leader, send it again.
    Unlike `agree`, this step ends at that very moment, and never fails, so it suits [workloads](perf.md).
    """

    command: Expression = value(COMMAND, "The command.")
    servers: Expression = value(NUMBER, "Also wait until so many servers have applied it.", default="1")
    within: Expression = value(DURATION, "Give up after this time.", default="30s")

    def run(self, context: Context) -> None:
        command = context.command(self.command)
        context.group.submit(command, context.number(self.servers), context.duration(self.within))

    def words(self, n: int | None) -> str:
        appliers = "the leader" if self.servers.constant(n) == 1 else servers_words(self.servers, n)
        return f"submit {command_words(self.command, n)}, and wait until it is applied by {appliers}"


@step("start", traits=StepTrait.ONLY_FOR_RAFT)
class StartStep(ExcusableStep):
    """Call `start()` on servers, without waiting for the commit."""

    server: Expression = value(SERVERS, "Which servers.")
    command: Expression = value(COMMAND, "With `random` or a range, each call gets a new command.")
    times: Expression = value(NUMBER, "Commands per server.", default="1")
    expect: Expected | None = declared(
        GroupSpec(
            doc="What each call must return, such as `{accepted: true, index: 4}`.",
            of=Expected,
        ),
        optional=True,
    )
    only_among: Expression | None = value(
        SERVERS, "Treat a command as accepted only if one of these servers accepted it.", optional=True
    )
    save_index: Saved | None = saves(
        ValueKind.NUMBER,
        "The index from the last server that accepted, or else from the last server called.",
    )
    save_term: Saved | None = saves(
        ValueKind.NUMBER,
        "The term from the same call as `save_index`.",
    )
    save_accepted: Saved | None = saves(
        ValueKind.TRUTH,
        "Whether any server accepted.",
    )
    save_accepted_by: Saved | None = saves(
        ValueKind.SERVER,
        "The last server that accepted, or `none`.",
    )
    unless: str | None = declared(UNLESS, optional=True)

    def check(self, scope: Scope) -> None:
        """Refuse absurd numbers."""
        check_count(self.times, scope, MAX_TIMES)
        Step.check(self, scope)

    def run(self, context: Context) -> None:
        """Ask each server; the last that accepts decides, else the last that answers."""
        deciding: _Answer | None = None
        for server in context.servers(self.server):
            for _ in range(count_of(self.times, context, MAX_TIMES)):
                answer = self._ask(context, server)
                if answer.accepted or deciding is None or not deciding.accepted:
                    deciding = answer
        context.save(self.save_index, deciding.index if deciding else None)
        context.save(self.save_term, deciding.term if deciding else None)
        accepted = deciding is not None and deciding.accepted
        context.save(self.save_accepted, accepted)
        context.save_server(self.save_accepted_by, deciding.server if deciding and accepted else None)
        if self.save_accepted_by:
            context.run_state.acceptor_variables.add(self.save_accepted_by.name)

    def _ask(self, context: Context, server: int) -> _Answer:
        command = context.command(self.command)
        reply = context.group.start(server, command)
        if reply is None:
            answer = _Answer(server, command, None, None, False)
        else:
            answer = _Answer(server, command, *reply)
        if self.expect is not None:
            self._judge(context, self.expect, answer)
        if answer.accepted and self.only_among is not None and server not in context.servers(self.only_among):
            return _Answer(server, command, answer.index, answer.term, False)
        return answer

    def _judge(self, context: Context, expect: Expected, answer: _Answer) -> None:
        said = "is down" if answer.term is None else ("accepted" if answer.accepted else "refused")
        asked = f"start({show(answer.command)}) on server {answer.server}"
        if expect.accepted is not None and (wanted := context.truth(expect.accepted)) is not answer.accepted:
            raise context.fail(
                "StartRefused" if wanted else "StartAccepted",
                f"{asked} was {said}" if answer.term is not None else f"{asked}: it {said}",
                expected="the server leads, and accepts the command"
                if wanted
                else "the server does not lead, and refuses the command",
                observed=said if answer.term is None else f"{said}, in term {answer.term}",
                unless=self.excuse,
                servers=(answer.server,),
            )
        if expect.index is not None and not (
            answer.index is not None and allows(allowed := context.value(expect.index), answer.index)
        ):
            allowed = context.value(expect.index)
            raise context.fail(
                "WrongIndex",
                f"{asked} gave index {answer.index}",
                expected=f"index {show(allowed)}",
                observed=f"index {answer.index}, in term {answer.term}",
                unless=self.excuse,
                servers=(answer.server,),
                index=answer.index,
            )

    def words(self, n: int | None) -> str:
        times = "" if self.times.constant(n) == 1 else f", {self.times.words(n)} times"
        text = f"start {command_words(self.command, n)} on {self.server.words(n)}{times}"
        if self.expect:
            text += f": {self.expect.words(n)}"
        if self.save_accepted_by:
            among = f" among {self.only_among.words(n)}" if self.only_among else ""
            text += f"; the last{among} that accepts is `{self.save_accepted_by.name}`"
        others = [s.name for s in (self.save_index, self.save_term, self.save_accepted) if s]
        return text + (f"; save {', '.join(f'`{name}`' for name in others)}" if others else "")


@step("wait_committed", traits=StepTrait.ONLY_FOR_RAFT)
class WaitCommitted(ExcusableStep):
    """Wait until enough servers have applied the entry at a log index. The test fails after about 30 s."""

    index: Expression = value(NUMBER, "The log index.")
    servers: Expression = value(NUMBER, "How many servers must have applied it.")
    start_term: Expression | None = value(
        NUMBER,
        "If any server is in a later term, stop waiting and save `none`.",
        optional=True,
    )
    command: Expression | None = value(COMMAND, "The expected command.", optional=True)
    save: Saved | None = saves(
        ValueKind.ANY,
        "The applied command.",
    )
    unless: str | None = declared(UNLESS, optional=True)

    def run(self, context: Context) -> None:
        index = context.number(self.index)
        term = None if self.start_term is None else context.number(self.start_term)
        try:
            found = context.group.wait_committed(index, context.number(self.servers), term)
        except RunFailed as error:
            if error.failure.kind == "NotCommitted":
                error.unless = self.excuse
            raise
        if (
            self.command is not None
            and found is not None
            and found != (wanted := context.command(self.command))
        ):
            raise context.fail(
                "WrongCommand",
                f"index {index} has a different command than expected",
                expected=f"command {show(wanted)}",
                observed=f"command {show(found)}",
                unless=self.excuse,
                index=index,
            )
        context.save(self.save, found)

    def words(self, n: int | None) -> str:
        text = f"wait until index {self.index.words(n)} is applied by {servers_words(self.servers, n)}"
        if self.start_term is not None:
            text += f", or a term is past {self.start_term.words(n)}"
        if self.command is not None:
            text += f"; it must be {command_words(self.command, n)}"
        return text + _saved(self.save)


def command_words(command: Expression, n: int | None) -> str:
    """Call a command what it is: drawn, or written out."""
    match command.node:
        case Name(name="random"):
            return "a random command"
        case FunctionCall(function="random_string"):
            return f"a random string of {words(command.node.arguments[0], n)} characters"
        case Binary(operator=".."):
            return f"a random command {command.words(n)}"
    return f"command {command.words(n)}"


def servers_words(servers: Expression, n: int | None) -> str:
    """Say how many servers."""
    if isinstance(servers.node, Name) and servers.node.name in GROUPS:
        return GROUPS[servers.node.name]
    count = servers.constant(n)
    return f"{servers.words(n)} {'server' if count == 1 else 'servers'}"


def _saved(saved: Saved | None) -> str:
    return f"; save `{saved.name}`" if saved else ""
