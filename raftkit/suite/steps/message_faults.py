"""Steps that do something to messages: drop, delay and duplicate those that they are aimed at."""

from dataclasses import replace

from raftkit.cluster.faults import RPCS, Delay, Drop, Duplicate, Fault, MessageFilter, around_server, between
from raftkit.suite._field_types import WordSpec, declared, value
from raftkit.suite._step import Context, Step, step
from raftkit.suite.expressions import (
    CHANCE,
    DURATIONS,
    MAYBE_SERVERS,
    NUMBER,
    TRUTH,
    Duration,
    Expression,
    Percentage,
    Range,
    Scope,
)
from raftkit.suite.steps._shared import FaultStep, check_ends, share_of
from raftkit.support.fields_only import fields_only

CLERK = "clerk"
OTHER = "other"


@fields_only
class AimedStep(FaultStep):
    """A fault of messages, and which they are: those that meet every condition that is given."""

    rpc: str | None = declared(
        WordSpec(
            doc="Only this RPC, whatever the implementation calls it. `other` means all other RPCs between "
            "servers. With `clerk` (RPCs from clerks), `from` and `to` name only the server's end.",
            words=(*RPCS, OTHER, CLERK),
        ),
        optional=True,
    )
    reply: Expression | None = value(
        TRUTH,
        "Only replies (`true`) or only requests (`false`).",
        optional=True,
    )
    from_: Expression | None = value(MAYBE_SERVERS, "Only messages from these servers.", optional=True)
    to: Expression | None = value(MAYBE_SERVERS, "Only messages to these servers.", optional=True)
    around: Expression | None = value(MAYBE_SERVERS, "Only messages from or to these servers.", optional=True)
    term: Expression | None = value(
        NUMBER,
        "Only requests of this term, and their replies.",
        optional=True,
    )
    chance: Expression | None = value(
        CHANCE,
        "Only this random share of the messages.",
        optional=True,
    )
    count: Expression | None = value(NUMBER, "Only the first `count` messages.", optional=True)
    nth: Expression | None = value(
        NUMBER,
        "Only the `nth` message after the fault begins.",
        optional=True,
    )

    @property
    def assumes_pushed_entries(self) -> bool:
        """Whether it is aimed at a leader's RPC, or tells requests from replies on certain links."""
        if self.rpc is not None:
            return self.rpc not in ("request_vote", OTHER, CLERK)
        return self.reply is not None and (self.from_ or self.to or self.around) is not None

    @property
    def is_aimed_at_install_snapshot(self) -> bool:
        """Whether it has an effect only on that RPC."""
        return self.rpc == "install_snapshot"

    def check(self, scope: Scope) -> None:
        """Refuse two ways to say where, links that are none, and a chance that is none."""
        Step.check(self, scope)
        check_ends(self.from_, self.to, scope.n)
        if self.chance is not None:
            share_of(self.chance, scope.n)
        if self.nth is not None and self.nth.constant(scope.n) in (0, -1):
            raise self.nth.place.error("the first message is number 1")
        if self.around is not None and (self.from_ is not None or self.to is not None):
            raise self.around.place.error(
                "`around` already means every link of a server: remove `from` and `to`"
            )

    def make(self, context: Context) -> Fault | None:
        """Make the fault; None if it would affect no link."""
        aim = self._aim(context)
        return None if aim.links == frozenset() else self.strike(context, aim)

    def strike(self, context: Context, aim: MessageFilter) -> Fault:
        """Make the fault of what it is aimed at."""
        raise NotImplementedError

    def _aim(self, context: Context) -> MessageFilter:
        chance = None if self.chance is None else context.value(self.chance)
        return MessageFilter(
            links=self._links(context),
            rpc=RPCS.get(self.rpc or ""),
            is_other=self.rpc == OTHER,
            of_clerks=True if self.rpc == CLERK else None,
            is_reply=None if self.reply is None else context.truth(self.reply),
            term=None if self.term is None else context.number(self.term),
            chance=float(chance.share) if isinstance(chance, Percentage) else 1.0,
            count=None if self.count is None else context.number(self.count),
            nth=None if self.nth is None else context.number(self.nth),
        )

    def _links(self, context: Context) -> frozenset[tuple[int, int]] | None:
        clerks = context.run_state.clerks
        n = context.n + (clerks.count + 1 if clerks is not None and self.rpc == CLERK else 0)
        if self.around is not None:
            return frozenset().union(*(around_server(each, n) for each in context.servers(self.around)))
        if self.from_ is None and self.to is None:
            return None
        left = range(n) if self.from_ is None else context.servers(self.from_)
        return between(left, range(n) if self.to is None else context.servers(self.to))

    def struck(self, n: int | None) -> str:
        """Name the messages."""
        reply = None if self.reply is None else self.reply.constant(n)
        kind = "messages" if reply is None else "replies" if reply is True else "requests"
        words = [f"{self.rpc} {kind}" if self.rpc else kind]
        for word, what in (
            ("of term", self.term),
            ("from", self.from_),
            ("to", self.to),
            ("from and to", self.around),
        ):
            if what is not None:
                words.append(f"{word} {what.words(n)}")
        share = "" if self.chance is None else f"{self.chance.words(n)} of "
        first = "" if self.count is None else f"the first {self.count.words(n)} of "
        nth = "" if self.nth is None else f"number {self.nth.words(n)} of "
        return f"{first}{nth}{share}{' '.join(words)}"


@step("drop")
class DropMessages(AimedStep):
    """Lose messages. Their RPCs fail within 26 ms."""

    def strike(self, context: Context, aim: MessageFilter) -> Fault:
        return Drop(text=self.what(context.n), aim=aim)

    def what(self, n: int | None) -> str:
        return f"drop {self.struck(n)}"


@step("delay")
class DelayMessages(AimedStep):
    """Delay messages. Later messages can overtake them."""

    by: Expression = value(DURATIONS, "How much later each message arrives.")
    spread: str = declared(
        WordSpec(
            doc="With `even`, all delays in the range are equally likely. With `long_tail` and a range of 0 to "
            "100 ms, half of the delays are below 6 ms, and a tenth are above 65 ms.",
            words=("even", "long_tail"),
            default="even",
        )
    )
    times_out: Expression = value(
        TRUTH,
        "Delay only requests, and fail their RPCs within 26 ms. The requests still arrive.",
        default="false",
    )

    def strike(self, context: Context, aim: MessageFilter) -> Fault:
        low_ns, high_ns = ends_ns(self.by, context)
        times_out = context.truth(self.times_out)
        return Delay(
            text=self.what(context.n),
            aim=replace(aim, is_reply=False) if times_out else aim,
            times_out=times_out,
            low_ns=low_ns,
            high_ns=high_ns,
            long_tail=self.spread == "long_tail",
        )

    def what(self, n: int | None) -> str:
        tail = ", mostly short" if self.spread == "long_tail" else ""
        tail += "" if self.times_out.constant(n) is False else "; their calls fail at once"
        return f"delay {self.struck(n)} by {self.by.words(n)}{tail}"


@step("duplicate")
class DuplicateRequests(AimedStep):
    """Deliver requests twice; the caller gets the first reply. Clerks' requests are exempt, because a duplicate Put
    could make a correct clerk return the wrong error.
    """

    reply: Expression | None = value(TRUTH, "Omit it: only requests are duplicated.", optional=True)
    after: Expression = value(DURATIONS, "The duplicate's delay.", default="0ms..50ms")

    def check(self, scope: Scope) -> None:
        """Refuse replies: a caller takes one answer, whatever a network does."""
        AimedStep.check(self, scope)
        if self.rpc == CLERK:
            raise self.place.error(
                "requests of clerks cannot be duplicated",
                advice="drop: {rpc: clerk, reply: true} repeats them",
            )
        if self.reply is not None:
            raise self.reply.place.error(
                "only requests can be duplicated: a caller uses only the first reply"
            )

    def strike(self, context: Context, aim: MessageFilter) -> Fault:
        low_ns, high_ns = ends_ns(self.after, context)
        requests = replace(aim, is_reply=False, of_clerks=False)
        return Duplicate(text=self.what(context.n), aim=requests, low_ns=low_ns, high_ns=high_ns)

    def what(self, n: int | None) -> str:
        return f"duplicate {self.struck(n).replace('messages', 'requests')} after {self.after.words(n)}"


def ends_ns(expression: Expression, context: Context) -> tuple[int, int]:
    """Evaluate a duration or a range of them: the shortest and the longest, in nanoseconds."""
    value = context.value(expression)
    low, high = (value.low, value.high) if isinstance(value, Range) else (value, value)
    assert isinstance(low, Duration)
    assert isinstance(high, Duration)
    return low.ns, high.ns
