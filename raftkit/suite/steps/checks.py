"""Steps that look at the cluster and fail the test when it is not as it must be."""

from raftkit.model import BehaviourWarning, Quorum
from raftkit.suite._field_types import Saved, TextSpec, declared, saves, value
from raftkit.suite._step import Context, Step, StepTrait, step
from raftkit.suite.expressions import COMMAND, DURATION, NUMBER, SERVERS, TRUTH, Expression, ValueKind, show
from raftkit.suite.steps._shared import UNLESS, ExcusableStep
from raftkit.suite.steps.commands import servers_words


@step("check_one_leader")
class CheckOneLeader(Step):
    """Wait for a connected leader. The test fails if there is none within about 5 s, or if two servers lead in the same
    term.
    """

    save: Saved | None = saves(ValueKind.SERVER, "Receives the leader.")

    def run(self, context: Context) -> None:
        context.save_server(self.save, context.group.check_one_leader())

    def words(self, n: int | None) -> str:
        return "check that there is one leader" + (f": `{self.save.name}`" if self.save else "")


@step("check_no_leader", traits=StepTrait.ONLY_CHECKS)
class CheckNoLeader(Step):
    """Check that no connected server claims leadership."""

    def run(self, context: Context) -> None:
        context.group.check_no_leader()

    def words(self, n: int | None) -> str:
        return "check that no connected server leads"


@step("check_terms")
class CheckTerms(Step):
    """Check that all connected servers are in the same term."""

    at_least: Expression = value(NUMBER, "The lowest allowed term.", default="0")
    save: Saved | None = saves(ValueKind.NUMBER, "Receives the term.")

    def run(self, context: Context) -> None:
        term, least = context.group.check_terms(), context.number(self.at_least)
        edition = context.run_state.edition
        if (term, least) == (0, 1) and (edition.tester.allows_term_zero or edition.is_app):
            context.run_state.on_warning(
                BehaviourWarning(
                    kind="LeaderInTermZero",
                    summary="the first leader has term 0",
                    expected="a term of at least 1 (Raft, Figure 2)",
                    observed="the tests of this lab's edition allow this; from 2020 on, it is an error",
                    advice="the first term with a leader should have been at least 1, and was 0",
                    at_ns=context.cluster.now_ns,
                )
            )
        elif term < least:
            raise context.fail(
                "TermTooLow",
                f"the servers agree on term {term}",
                expected=f"a term of at least {least}",
                observed=f"term {term}",
            )
        context.save(self.save, term)
        if self.save:
            context.run_state.term_variables.add(self.save.name)

    def words(self, n: int | None) -> str:
        least = "" if self.at_least.constant(n) == 0 else f", at least {self.at_least.words(n)}"
        return f"check that all servers are in the same term{least}" + (
            f": `{self.save.name}`" if self.save else ""
        )


@step("check_not_committed", main="index", traits=StepTrait.ONLY_CHECKS)
class CheckNotCommitted(ExcusableStep):
    """Check that no server has applied an entry at a log index."""

    index: Expression = value(NUMBER, "The log index.")
    unless: str | None = declared(UNLESS, optional=True)

    def run(self, context: Context) -> None:
        index = context.number(self.index)
        count, command = context.group.committed(index)
        if count > 0:
            raise context.fail(
                "CommittedTooEarly",
                f"index {index} is committed, but must not be",
                expected="no server has applied an entry at this index",
                observed=f"{count} of {context.n} servers applied command {show(command)}",
                unless=self.excuse,
                index=index,
            )

    def words(self, n: int | None) -> str:
        return f"check that no server has committed index {self.index.words(n)}"


@step("check_committed", traits=StepTrait.ONLY_CHECKS | StepTrait.ONLY_FOR_RAFT)
class CheckCommitted(Step):
    """Check that enough servers have already applied the entry at a log index."""

    index: Expression = value(NUMBER, "The log index.")
    servers: Expression = value(NUMBER, "How many servers must have applied it.", default="majority")
    command: Expression | None = value(COMMAND, "The expected command.", optional=True)

    def run(self, context: Context) -> None:
        index, servers = context.number(self.index), context.number(self.servers)
        count, found = context.group.committed(index)
        wanted = found if self.command is None else context.command(self.command)
        if not context.group.is_applied_by(index, servers) or found != wanted:
            raise context.fail(
                "NotCommitted",
                f"too few servers have applied the expected entry at index {index}",
                expected=f"at least {servers} servers applied "
                + (f"command {show(wanted)}" if self.command else "the entry"),
                observed=f"{count} servers applied command {show(found)}"
                if count
                else "no server applied an entry at this index",
                index=index,
            )

    def words(self, n: int | None) -> str:
        command = f" with command {self.command.words(n)}" if self.command else ""
        return (
            f"check that index {self.index.words(n)} is applied by {servers_words(self.servers, n)}{command}"
        )


def refuse_faults(check: Step, context: Context) -> None:
    """Refuse a check that is only for a cluster without faults."""
    troubles = context.cluster.troubles() + context.nemesis.troubles()
    if troubles:
        raise check.place.error(
            f"there are still faults: {', '.join(troubles)}",
            advice="before this step, add what is missing: heal; restart: crashed; connect: all; "
            "network: {condition: reliable, long_reordering: false}",
        )


@step("check_liveness", main="within", traits=StepTrait.ONLY_FOR_RAFT)
class CheckLiveness(Step):
    """After all faults have ended, check that the cluster elects a leader and commits a command, and that all servers
    catch up.
    """

    within: Expression = value(
        DURATION,
        "The limit for the election and the commit, doubled if elections are still going on. Catching up may "
        "take 7 s more, the longest time for an RPC to fail.",
        default="5s",
    )
    command: Expression = value(COMMAND, "The command.", default="random")

    def run(self, context: Context) -> None:
        """Refuse a cluster that still has faults, then run the check."""
        refuse_faults(self, context)
        context.group.check_liveness(context.command(self.command), context.duration(self.within))

    def words(self, n: int | None) -> str:
        return f"check that within {self.within.words(n)} a server leads, commands commit, and all servers catch up"


@step("check_majority", main="servers", traits=StepTrait.ONLY_FOR_RAFT)
class CheckMajority(Step):
    """Check that a majority elects a leader and commits a command, even if cut off from the others."""

    servers: Expression = value(
        SERVERS,
        "The majority, with no cut links inside. With membership changes, it must be a majority of the last "
        "completed configuration and of each one proposed since.",
    )
    within: Expression = value(
        DURATION,
        "The time limit, multiplied by six if elections are still going on.",
        default="10s",
    )
    command: Expression = value(COMMAND, "The command.", default="random")

    def run(self, context: Context) -> None:
        """Refuse servers that are not a fully connected majority, then run the check."""
        hears = _hears(context)
        servers = sorted(set(context.servers(self.servers)))
        are_linked = all(set(servers) <= set(hears[each]) for each in servers)
        membership = context.group.membership
        quorums = membership.unfinished if membership else [Quorum.of_size(context.n)]
        if not (are_linked and all(quorum.is_majority(servers) for quorum in quorums)):
            raise self.place.error(
                "the servers of this step must be a majority of running servers that reach each other",
                advice="choose more than half of the servers, and do not cut the links between them",
            )
        command, within_ns = context.command(self.command), context.duration(self.within)
        context.group.check_majority(servers, hears, command, within_ns)

    def words(self, n: int | None) -> str:
        return f"check that {self.servers.words(n)} have a leader that commits a command within {self.within.words(n)}"


def _hears(context: Context) -> dict[int, list[int]]:
    """Map each server to the servers that it can reach in both directions, itself included."""
    cluster, cut = context.cluster, context.nemesis.cut_links()
    all_servers = range(context.n)
    up = {server for server in all_servers if cluster.is_alive(server) and cluster.is_connected(server)}
    return {
        one: [
            other
            for other in all_servers
            if other == one or ({one, other} <= up and not cut & {(one, other), (other, one)})
        ]
        for one in all_servers
    }


@step("check", main="that", traits=StepTrait.ONLY_CHECKS)
class CheckStep(ExcusableStep):
    """Check that a condition holds."""

    that: Expression = value(TRUTH, "The condition.")
    text: str | None = declared(TextSpec(doc="The failure message."), optional=True)
    unless: str | None = declared(UNLESS, optional=True)

    def run(self, context: Context) -> None:
        if not context.truth(self.that):
            raise context.fail(
                "CheckFailed",
                self.text or f"`{self.that}` does not hold",
                variant=self.text or str(self.that),
                expected=str(self.that),
                observed=context.observed(self.that),
                unless=self.excuse,
                evidence=context.evidence(self.that),
            )

    def words(self, n: int | None) -> str:
        return f"check that {self.that.words(n)}"


@step("warn", traits=StepTrait.ONLY_CHECKS)
class Warn(Step):
    """If a condition holds, show a warning. Unlike `remark`, this step never fails the test, even with
    `--fail-on-warnings`.
    """

    when: Expression = value(TRUTH, "The condition.")
    text: str = declared(TextSpec(doc="The warning."))

    def run(self, context: Context) -> None:
        if context.truth(self.when):
            context.cluster.warn(f"{self.text} ({context.observed(self.when)})")

    def words(self, n: int | None) -> str:
        return f"warn when {self.when.words(n)}: {self.text}"


@step("remark", traits=StepTrait.ONLY_CHECKS)
class BehaviourWarningStep(Step):
    """If a condition holds, warn about legal but poor behaviour. This fails the test only with `--fail-on-warnings`."""

    when: Expression = value(TRUTH, "The condition.")
    text: str = declared(TextSpec(doc="The warning."))
    advice: str | None = declared(TextSpec(doc="What to change."), optional=True)

    def run(self, context: Context) -> None:
        if context.truth(self.when):
            context.run_state.on_warning(
                BehaviourWarning(
                    kind="CheckFailed",
                    summary=self.text,
                    expected="",
                    observed=context.observed(self.when),
                    advice=self.advice
                    or "Raft allows this: change it only if your users need something else",
                    at_ns=context.cluster.now_ns,
                    evidence=context.evidence(self.when),
                )
            )

    def words(self, n: int | None) -> str:
        return f"warn when {self.when.words(n)}: {self.text}"
