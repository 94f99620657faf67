"""Steps that change the members, and check which configuration servers use. Their tests have the key ``voters``."""

from raftkit.cluster.raft_group import Membership
from raftkit.model import Configuration
from raftkit.suite._field_types import Saved, saves, value
from raftkit.suite._step import Context, Step, StepTrait, step
from raftkit.suite.expressions import (
    COMMAND,
    DURATION,
    MAYBE_SERVER,
    MAYBE_SERVERS,
    SERVER,
    SERVERS,
    Expression,
    ValueKind,
)
from raftkit.suite.steps.checks import refuse_faults
from raftkit.support.fields_only import fields_only


class MembersStep(Step):
    """A step of this file. The loader refuses it in a test without ``voters``."""

    def membership(self, context: Context) -> Membership:
        """Return the group's members."""
        assert context.group.membership is not None
        return context.group.membership


@fields_only
class ConfigurationStep(MembersStep):
    """A step that names a configuration."""

    voters: Expression = value(SERVERS, "The voters.")
    learners: Expression | None = value(SERVERS, "Non-voting members. Default: none.", optional=True)

    @property
    def needs(self) -> tuple[str, ...]:
        return () if self.learners is None else ("learners",)

    def configuration(self, context: Context) -> Configuration:
        """Evaluate the voters and the learners."""
        voters = context.servers(self.voters)
        learners = [] if self.learners is None else context.servers(self.learners)
        if not voters:
            raise self.voters.place.error("a configuration needs at least one voter")
        if both := set(voters) & set(learners):
            raise self.place.error(f"server {min(both)} cannot be a voter and a learner")
        return Configuration.of(voters, learners)

    def members_words(self, n: int | None) -> str:
        """Name the voters and the learners."""
        learners = "" if self.learners is None else f" and learners {self.learners.words(n)}"
        return f"voters {self.voters.words(n)}{learners}"


@step("change_members")
class ChangeMembers(ConfigurationStep):
    """Change the membership, one server at a time if the Raft requires it, and wait for the commit. The step retries
    after refusals and elections, and commits a command after each request. A leader that refuses to remove itself
    for all of `within` is asked to transfer leadership first.
    """

    within: Expression = value(DURATION, "Limit per change.", default="20s")
    command: Expression = value(COMMAND, "The command.", default="random")

    def run(self, context: Context) -> None:
        wanted, within_ns = self.configuration(context), context.duration(self.within)
        self.membership(context).reach(wanted, lambda: context.command(self.command), within_ns)

    def words(self, n: int | None) -> str:
        return f"change the members to {self.members_words(n)}"


@step("ask_change")
class AskChange(ConfigurationStep):
    """Call `change_members()` once, without waiting for the commit."""

    server: Expression = value(MAYBE_SERVER, "Which server.")
    save_accepted: Saved | None = saves(ValueKind.TRUTH, "Whether the server began the change.")

    def run(self, context: Context) -> None:
        server, wanted = context.maybe_server(self.server), self.configuration(context)
        context.save(self.save_accepted, server is not None and self.membership(context).ask(server, wanted))

    def words(self, n: int | None) -> str:
        return f"ask {self.server.words(n)} for {self.members_words(n)}"


@step("ask_random_change", main="server")
class AskRandomChange(MembersStep):
    """Ask each leader for a random membership change of a kind that it supports, without waiting. At least two voters
    remain.
    """

    server: Expression = value(
        MAYBE_SERVERS, "The servers among which to look for leaders.", default="each_alive"
    )

    def run(self, context: Context) -> None:
        for server in context.servers(self.server):
            self.membership(context).ask_at_random(server, context.rng)

    def words(self, n: int | None) -> str:
        return f"ask the leaders among {self.server.words(n)} for a random change of members"


@step("replace_disk", main="server", traits=StepTrait.NEEDS_PERSISTER)
class ReplaceDisk(MembersStep):
    """Remove a member, restart it with an empty disk, and add it again. All faults must have ended, the last change
    must come from `change_members`, and the server must not be an initial voter.
    """

    server: Expression = value(SERVER, "Which server.")
    within: Expression = value(DURATION, "Limit per change.", default="20s")
    command: Expression = value(COMMAND, "Committed after each change.", default="random")

    def run(self, context: Context) -> None:
        refuse_faults(self, context)
        membership, server = self.membership(context), context.server(self.server)
        if reason := membership.why_not_replaceable(server):
            raise self.place.error(
                f"this disk cannot be replaced safely: {reason}",
                advice="choose a server that is not among the test's `voters`, after change_members: {voters: all}",
            )
        membership.replace_disk(server, lambda: context.command(self.command), context.duration(self.within))

    def words(self, n: int | None) -> str:
        return f"remove {self.server.words(n)}, empty its disk, and add it again"


@step("check_members")
class CheckMembers(ConfigurationStep):
    """Wait until servers report this configuration."""

    servers: Expression | None = value(
        SERVERS, "Which servers to ask. Default: all voters and learners.", optional=True
    )
    within: Expression = value(DURATION, "How long.", default="10s")

    def run(self, context: Context) -> None:
        wanted = self.configuration(context)
        servers = wanted.servers if self.servers is None else context.servers(self.servers)
        self.membership(context).check(servers, wanted, context.duration(self.within))

    def words(self, n: int | None) -> str:
        servers = "the members" if self.servers is None else self.servers.words(n)
        return f"check that {servers} use {self.members_words(n)}"
