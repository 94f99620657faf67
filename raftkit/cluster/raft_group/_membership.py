"""The tester's side of changes of members: it asks for them, and reads which configuration each server uses."""

from collections.abc import Callable, Iterable
from random import Random
from typing import Any

import msgspec

from raftkit.cluster.raft_group._liveness import AGREE_WAIT_NS, GroupView, find_leader
from raftkit.errors import RunFailed
from raftkit.model import MS, ChangeRule, Configuration, seconds
from raftkit.oracles.shared.applied_in_order import is_same
from raftkit.trace import ChangeAnswered, ChangeAsked, MembersRead, Started, StateRead

READ_EVERY_NS = 200 * MS
"""Shorter than an election, so that a wrong configuration is seen before it has done harm."""
LOOK_NS = 20 * MS
RETRY_NS = 100 * MS
SWAP_NS = 1_000 * MS
"""How long a server is cut off before it loses its disk, so that its last messages do not speak for the empty one."""
FEWEST_RANDOM_VOTERS = 2
"""A single voter would commit whatever the faults are."""
_MEMBERS = msgspec.msgpack.Decoder(tuple[list[int], list[int], list[int]])
_ACCEPTED = msgspec.msgpack.Decoder(bool)


class Membership:
    """The members of a group in a test that changes them.

    Attributes:
        unfinished: The configurations that may be in force: the last that ``reach`` saw committed, and all that were
            begun since.
    """

    def __init__(self, group: GroupView, first: Configuration) -> None:
        self._group = group
        self._cluster = group.cluster
        self._first = first
        self._reports: dict[int, Configuration] = {}
        self._leader = (-1, -1)  # the latest term in which a server said that it leads, and that server
        self.unfinished = {first}
        self._keeps_leader = False  # the last request was for a leader's own removal, and it refused
        self._hands_over = False  # a leader is asked for a transfer when it refuses that
        self._cluster.trace.subscribe(self._note_leader, StateRead)
        self._cluster.trace.subscribe(self._note_leader, Started)

    @property
    def current(self) -> Configuration:
        """What the latest known leader has reported last."""
        members = self._reports.get(self._leader[1])
        return members if members is not None and members.voters else self._first

    def _note_leader(self, event: Any) -> None:
        if event.leader if type(event) is StateRead else event.accepted:
            self._leader = max(self._leader, (event.term, event.server))

    def watch(self) -> None:
        """Read the configuration of each server again and again, for the oracles. A frozen one delays no other."""
        for server in self._group.quorum.members:
            self._cluster.spawn(self._watch, server, name=f"members of S{server}")

    def _watch(self, server: int) -> None:
        while True:
            self.read(server)
            self._cluster.sleep(READ_EVERY_NS)

    # -- single calls --------------------------------------------------------

    def read(self, server: int) -> Configuration | None:
        """Return the configuration that a server uses; None if it is down or frozen."""
        cluster, asked_ns = self._cluster, self._cluster.now_ns
        answer = cluster.invoke(server, "get_members") if cluster.answers(server) else None
        if answer is None:
            return None
        members = Configuration.of(*_MEMBERS.decode(answer))
        is_new = members != self._reports.get(server, self._first)
        self._reports[server] = members
        cluster.trace.emit(MembersRead(cluster.now_ns, server, members, asked_ns, is_new))
        return members

    def ask(self, server: int, wanted: Configuration) -> bool:
        """Ask a server once for a change, and return whether it has begun it."""
        cluster, state = self._cluster, self._group.get_state(server)
        if state is None or not cluster.answers(server):
            return False
        cluster.trace.emit(ChangeAsked(cluster.now_ns, server, state[0], wanted))
        answer = cluster.invoke(server, "change_members", wanted.voters, wanted.learners)
        is_accepted = answer is not None and _ACCEPTED.decode(answer)
        if answer is not None:
            cluster.trace.emit(ChangeAnswered(cluster.now_ns, server, wanted, is_accepted))
        if is_accepted or answer is None:
            self.unfinished.add(wanted)
            self.read(server)  # so that a failure shows the members of that moment
        return is_accepted

    def ask_at_random(self, server: int, random: Random) -> None:
        """If a server says that it leads, ask it for a random change that its Raft's rule allows."""
        state = self._group.get_state(server)
        members = self.read(server) if state is not None and state[1] else None
        if members is None:
            return
        parts, servers = self._cluster.parts, self._group.quorum.members
        wanted = members = Configuration.of(members.voters, members.learners)
        for other in random.sample(servers, random.randint(1, len(servers))):
            is_voter, is_learner = other in wanted.voters, other in wanted.learners
            if is_voter and len(wanted.voters) <= FEWEST_RANDOM_VOTERS:
                continue
            learns = parts.has_learners and not is_learner and random.random() < 1 / 3
            votes = not is_voter and not learns and (not is_learner or random.random() < 2 / 3)
            wanted = _with_role(wanted, other, votes=votes, learns=learns)
            if parts.changes is ChangeRule.SINGLE:
                break
        if wanted != members:
            self.ask(server, wanted)

    # -- waiting -------------------------------------------------------------

    def reach(self, wanted: Configuration, next_command: Callable[[], Any], within_ns: int) -> None:
        """Change the members by as many steps as the Raft's rule needs, until ``wanted`` is committed.

        Only a committed command shows that. A leader may also need one before it may begin a change.

        Some Rafts, such as NuRaft, never let a leader remove itself: their user transfers the leadership first
        (thesis §4.2.2). A refusal may also be for a moment. So transfers begin only after a step has been refused
        until its time was over.

        Raises:
            RunFailed: ``ChangeNotFinished``, if one step takes longer than ``within_ns``.
        """
        cluster, seen = self._cluster, set[Configuration]()
        deadline_ns, last = cluster.now_ns + within_ns, "no connected server claimed to be the leader"
        while cluster.now_ns < deadline_ns:
            leader = find_leader(self._group)
            members = None if leader is None else self.read(leader)
            if leader is not None and members is not None:
                if members not in seen:
                    seen.add(members)
                    deadline_ns = cluster.now_ns + within_ns
                if not (hindrance := self._advance(leader, members, wanted, next_command())):
                    self.unfinished = {wanted}
                    return
                last = f"the last leader, server {leader}, used {members}, and {hindrance}"
            cluster.sleep(RETRY_NS)
        if self._keeps_leader and cluster.parts.transfers and not self._hands_over:
            self._hands_over = True
            self.reach(wanted, next_command, within_ns)
            return
        raise RunFailed.of(
            "ChangeNotFinished",
            f"the members do not change to {wanted} within {seconds(within_ns)}",
            expected=f"a leader commits each step of the change within {seconds(within_ns)}",
            observed=last,
        )

    def _advance(self, leader: int, members: Configuration, wanted: Configuration, command: Any) -> str:
        """Take the next step at a leader; return what is still missing, or nothing."""
        self._keeps_leader = False
        if members == wanted:
            is_done = self._commit(leader, command) and self.read(leader) == wanted
            return "" if is_done else "committed no command with it"
        hindrance = "did not leave this joint configuration"
        if not members.old_voters:
            is_joint = self._cluster.parts.changes is ChangeRule.JOINT
            has_no_heir = self._hands_over and set(members.voters).isdisjoint(wanted.voters)
            step = wanted if is_joint and not has_no_heir else _next_step(members, wanted, leader)
            is_begun = self.ask(leader, step)
            hindrance = f"{'began' if is_begun else 'refused'} the change to {step}"
            self._keeps_leader = not is_begun and leader in members.voters and leader not in step.voters
            if self._keeps_leader and self._hands_over:
                heirs = [
                    each for each in step.voters if each in members.voters and self._cluster.answers(each)
                ]
                if (heir := next(filter(self._cluster.is_connected, heirs), None)) is not None:
                    self._group.transfer_leadership(leader, heir)
        self._commit(leader, command)
        return hindrance

    def _commit(self, leader: int, command: Any) -> bool:
        """Offer a command to a leader, and return whether that server applies it in time."""
        group, since_ns = self._group, self._cluster.now_ns
        started = group.start(leader, command)
        if started is None or not started[2]:
            return False
        index = started[0]
        while group.last_applied(leader) < index and self._cluster.now_ns < since_ns + AGREE_WAIT_NS:
            self._cluster.sleep(LOOK_NS)
        return is_same(group.logs.applied[leader].get(index), command)

    def why_not_replaceable(self, server: int) -> str:
        """Say why even a correct Raft could lose data if this server came back empty; nothing if it could not."""
        if server in self._first.voters:
            return f"with an empty disk, server {server} would begin as a first voter again"
        if len(self.unfinished) > 1:
            return "a change of members may be under way"
        (members,) = self.unfinished
        if members.voters == (server,):
            return f"server {server} is the only voter"
        for other in set(self._group.quorum.members) - {server, *members.servers}:
            if server in (self.read(other) or members).servers:
                return (
                    f"the removed server {other} could be elected with the vote of the empty server {server}"
                )
        return ""

    def replace_disk(self, server: int, next_command: Callable[[], Any], within_ns: int) -> None:
        """Remove a server, empty its disk once all members know that, and give it its former role again.

        Raises:
            RunFailed: ``ChangeNotFinished`` or ``MembersDiffer``.
        """
        cluster, (before,) = self._cluster, self.unfinished
        without = _with_role(before, server, votes=False, learns=False)
        self.reach(without, next_command, within_ns)
        self.check(without.servers, without, within_ns)
        cluster.disconnect(server)
        cluster.sleep(SWAP_NS)
        cluster.crash(server, wipes=True)
        self._group.logs.applied[server].clear()
        cluster.restart(server)
        cluster.connect(server)
        self.reach(before, next_command, within_ns)

    def check(self, servers: Iterable[int], wanted: Configuration, within_ns: int) -> None:
        """Wait until each of some servers reports a configuration.

        Raises:
            RunFailed: ``MembersDiffer``.
        """
        deadline_ns = self._cluster.now_ns + within_ns
        for server in servers:
            while (members := self.read(server)) != wanted:
                if self._cluster.now_ns >= deadline_ns:
                    raise RunFailed.of(
                        "MembersDiffer",
                        f"server {server} does not use the expected members",
                        expected=f"get_members() returns {wanted}, within {seconds(within_ns)}",
                        observed=f"it returns {members}" if members else "the server is down or frozen",
                        servers=[server],
                    )
                self._cluster.sleep(RETRY_NS)


def _next_step(members: Configuration, wanted: Configuration, leader: int) -> Configuration:
    """Change one server. New voters come first and the leader last, which keeps the group available."""
    differing = (set(members.voters) ^ set(wanted.voters)) | (set(members.learners) ^ set(wanted.learners))
    server = min(differing, key=lambda each: (each not in wanted.voters, each == leader, each))
    return _with_role(members, server, votes=server in wanted.voters, learns=server in wanted.learners)


def _with_role(members: Configuration, server: int, *, votes: bool, learns: bool) -> Configuration:
    voters, learners = set(members.voters) - {server}, set(members.learners) - {server}
    return Configuration.of(
        voters | {server} if votes else voters, learners | {server} if learns else learners
    )
