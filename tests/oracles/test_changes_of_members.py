"""The oracles when members change. Each wrong history has a right one of the same shape."""

from collections.abc import Callable
from typing import Any

import msgspec
import pytest
from history import History, judge

from raftkit.errors import RunFailed
from raftkit.model import ChangeRule, Configuration, InForce, OptionalParts
from raftkit.oracles import CommitSafety, ElectedByMajority, MembersFromLog, OneChangeAtATime, OneVote, Oracle
from raftkit.trace import ChangeAnswered, ChangeAsked, MembersRead, PartsDeclared
from raftkit.trace.messages import configuration_in

APPENDED, APPLIED = InForce.APPENDED, InForce.APPLIED


def change(voters: str, learners: str = "", old: str = "") -> dict[str, list[int]]:
    return {"voters": [*map(int, voters)], "learners": [*map(int, learners)], "old_voters": [*map(int, old)]}


class Changes(History):
    """Five servers. S0 leads term 1 with the voters 0, 1 and 2, and has committed its no-op at index 1."""

    def __init__(self, in_force: InForce = APPENDED) -> None:
        super().__init__(servers=5)
        self.events[0] = msgspec.structs.replace(self.events[0], voters=(0, 1, 2))
        self.add(PartsDeclared(0, OptionalParts(changes=ChangeRule.SINGLE, in_force=in_force)))
        self.vote(0, 1, 1)
        for follower in (1, 2):
            self.append(0, follower, 1, (0, 0), [(1, None)])

    def give(self, followers: str, *commands: Any, after: int = 1, commit: int = 1) -> "Changes":
        """S0 sends entries to some followers; a spare server gets the no-op, too."""
        for follower in map(int, followers):
            entries = [(1, command) for command in commands]
            if follower > 2 and after == 1:
                self.append(0, follower, 1, (0, 0), [(1, None), *entries], commit)
            else:
                self.append(0, follower, 1, (after, 1), entries, commit)
        return self

    def commit(self, index: int) -> "Changes":
        self.send_append(0, 1, 1, (index, 1), [], index)
        return self

    def elect(self, server: int, voters: str, last_index: int) -> "Changes":
        for voter in map(int, voters):
            call = self.send(
                server, voter, "request_vote", term=2, last_log_index=last_index, last_log_term=1
            )
            self.answer(self.reply(self.deliver(call), term=2, vote_granted=True))
        self.leads(server, 2)
        return self

    def overwrite(self, follower: int, *, success: bool = True) -> "Changes":
        self.append(2, follower, 2, (1, 1), [(2, None)], 1, success)
        return self

    def reports(self, server: int, voters: str, *, asked_ns: int | None = None) -> "Changes":
        members = Configuration.of(map(int, voters))
        self.add(MembersRead(self.now, server, members, self.now if asked_ns is None else asked_ns, True))
        return self

    def ask(self, voters: str, *, accepted: bool) -> "Changes":
        members = Configuration.of(map(int, voters))
        self.add(ChangeAsked(self.now, 0, 1, members)).add(ChangeAnswered(self.now, 0, members, accepted))
        return self

    def snapshot(self, index: int, members: Any) -> "Changes":
        self.send(
            0, 4, "install_snapshot", term=1, last_included_index=index, last_included_term=1, members=members
        )
        return self

    def then(self, more: Callable[["Changes"], object]) -> "Changes":
        more(self)
        return self


def new_leader_changes(in_force: InForce, entry: Any, commit: int) -> Changes:
    history = Changes(in_force).elect(1, "2", 1)
    history.append(1, 2, 2, (1, 1), [(2, None)], 1).append(1, 2, 2, (2, 2), [(2, entry)], commit)
    return history


FOUR, JOINT = change("0123"), change("034", old="012")
CASES: dict[str, tuple[Callable[[], Oracle], str, History, History]] = {
    "a-new-voter-raises-the-majority": (
        CommitSafety, "CommittedWithoutMajority",
        Changes().give("1", FOUR).commit(2), Changes().give("13", FOUR).commit(2)),
    "old-voters-commit-a-change-that-is-in-force-when-applied": (
        CommitSafety, "CommittedWithoutMajority",
        Changes(APPLIED).give("3", change("03", old="012")).commit(2), Changes(APPLIED).give("1", FOUR).commit(2)),
    "an-applied-change-holds-for-later-entries": (
        CommitSafety, "CommittedWithoutMajority",
        Changes(APPLIED).give("13", FOUR, "x").apply(0, 1, "x").give("1", "y", after=3).commit(4),
        Changes(APPLIED).give("13", FOUR, "x").give("1", "y", after=3).apply(0, 1, "x").commit(4)),
    "a-learner-does-not-count": (
        CommitSafety, "CommittedWithoutMajority",
        Changes().give("34", change("012", "34")).commit(2), Changes().give("1", change("012", "34")).commit(2)),
    "a-removed-leader-does-not-count": (
        CommitSafety, "CommittedWithoutMajority",
        Changes().give("1", change("12"), "x").apply(0, 1, "x"), Changes().give("12", change("12"), "x").apply(0, 1, "x")),
    "joint-needs-the-old-voters": (
        CommitSafety, "CommittedWithoutMajority",
        Changes().give("34", JOINT).give("3", change("034"), after=2, commit=2),
        Changes().give("13", JOINT).give("3", change("034"), after=2, commit=2)),
    "joint-needs-the-new-voters": (
        CommitSafety, "CommittedWithoutMajority",
        Changes().give("12", JOINT).commit(2), Changes().give("24", JOINT).commit(2)),
    "a-candidate-counts-by-its-own-log": (
        ElectedByMajority, "ElectedWithoutMajority",
        Changes().give("1", FOUR).elect(1, "3", 2), Changes().give("1", FOUR).elect(2, "0", 1)),
    "a-candidate-may-not-have-applied-its-last-change": (
        ElectedByMajority, "ElectedWithoutMajority",
        Changes(APPLIED).give("13", FOUR, "x").apply(1, 1, "x").elect(1, "2", 3),
        Changes(APPLIED).give("13", FOUR, "x").elect(1, "2", 3)),
    "a-log-with-entries-that-were-never-sent-is-unknown": (
        ElectedByMajority, "ElectedWithoutMajority", Changes().elect(0, "3", 1), Changes().elect(0, "3", 2)),
    "only-a-voter-votes-for-itself": (
        OneVote, "VotedTwice",
        Changes().then(lambda it: it.stand(2, 0, 2)).vote(1, 2, 2), Changes().then(lambda it: it.stand(3, 0, 2)).vote(1, 3, 2)),
    "a-change-waits-for-the-previous-one": (
        OneChangeAtATime, "ChangeWhileOpen",
        Changes().give("13", FOUR).give("1", change("01234"), after=2),
        Changes().give("13", FOUR).give("1", change("01234"), after=2, commit=2)),
    "a-repeated-configuration-is-no-change": (
        OneChangeAtATime, "ChangeWhileOpen",
        Changes().give("13", FOUR).give("1", FOUR, change("01234"), after=2),
        Changes().give("13", FOUR).give("1", FOUR, after=2)),
    "a-repeated-configuration-is-not-waited-for": (
        OneChangeAtATime, "ChangeWhileOpen",
        Changes().give("13", FOUR).give("1", FOUR, after=2).give("1", change("01234"), after=3),
        Changes().give("13", FOUR).give("1", FOUR, after=2).give("1", change("01234"), after=3, commit=2)),
    "two-voters-need-a-joint-configuration": (
        OneChangeAtATime, "UnsafeChange", Changes().give("1", change("034")), Changes().give("1", JOINT)),
    "a-joint-configuration-ends-with-one-of-its-sets": (
        OneChangeAtATime, "UnsafeChange",
        Changes().give("1", JOINT).give("1", change("03"), after=2, commit=2),
        Changes().give("1", JOINT).give("1", change("034"), after=2, commit=2)),
    "a-new-leader-commits-first": (
        OneChangeAtATime, "ChangeBeforeCommit", new_leader_changes(APPENDED, FOUR, 1), new_leader_changes(APPENDED, FOUR, 2)),
    "but-not-if-changes-are-in-force-when-applied": (
        OneChangeAtATime, "ChangeBeforeCommit", new_leader_changes(APPENDED, FOUR, 1), new_leader_changes(APPLIED, FOUR, 1)),
    "nor-before-a-joint-change": (
        OneChangeAtATime, "ChangeBeforeCommit", new_leader_changes(APPENDED, FOUR, 1), new_leader_changes(APPENDED, JOINT, 1)),
    "an-appended-change-is-in-force": (
        MembersFromLog, "WrongMembers",
        Changes().give("1", FOUR).reports(1, "012"), Changes(APPLIED).give("1", FOUR).reports(1, "012")),
    "an-uncommitted-change-is-not-applied": (
        MembersFromLog, "WrongMembers",
        Changes(APPLIED).give("1", FOUR).reports(1, "0123"), Changes(APPLIED).give("1", FOUR).commit(2).reports(1, "0123")),
    "a-later-change-shows-that-the-one-before-is-committed": (
        MembersFromLog, "WrongMembers",
        Changes(APPLIED).give("1", FOUR).append(0, 1, 2, (2, 1), [(1, "x")]).then(lambda it: it.reports(1, "0123")),
        Changes(APPLIED).give("1", FOUR).append(0, 1, 2, (2, 1), [(1, change("013"))]).then(lambda it: it.reports(1, "0123"))),
    "an-overwritten-change-is-gone": (
        MembersFromLog, "WrongMembers",
        Changes().give("1", FOUR).overwrite(1).reports(1, "0123"), Changes().give("1", FOUR).overwrite(1).reports(1, "012")),
    "an-answer-may-be-older-than-the-last-request": (
        MembersFromLog, "WrongMembers",
        Changes().give("1", FOUR).reports(1, "012"), Changes().give("1", FOUR).reports(1, "012", asked_ns=0)),
    "a-refusal-may-delete-a-conflicting-change": (
        MembersFromLog, "WrongMembers",
        Changes().give("1", FOUR).restart(1).then(lambda it: it.reports(1, "012")),
        Changes().give("1", FOUR).overwrite(1, success=False).reports(1, "012")),
    "a-leader-may-not-have-sent-its-change-yet": (
        MembersFromLog, "WrongMembers",
        Changes().ask("01", accepted=False).reports(0, "01"), Changes().ask("01", accepted=True).reports(0, "01")),
    "only-a-spare-server-may-know-no-members": (
        MembersFromLog, "WrongMembers", Changes().give("3", FOUR).reports(3, ""), Changes().reports(3, "")),
    "a-snapshot-has-the-members-at-its-index": (
        MembersFromLog, "WrongMembersInSnapshot",
        Changes().give("1", FOUR).snapshot(1, FOUR), Changes().give("1", FOUR).snapshot(2, FOUR)),
}  # fmt: skip


@pytest.mark.parametrize("name", CASES)
def test_the_wrong_history_fails_and_the_right_one_passes(name: str) -> None:
    make, kind, wrong, right = CASES[name]
    judge(make(), right)
    with pytest.raises(RunFailed) as caught:
        judge(make(), wrong)
    assert caught.value.failure.kind == kind


@pytest.mark.parametrize(
    ("command", "members"),
    [
        ({"Voters": [2, 0], "Learners": None}, Configuration((0, 2))),
        ({"voters": [0], "learners": [1, 2], "oldVoters": [0, 1]}, Configuration((0,), (2,), (0, 1))),
        ({"voters": []}, None),
        ({"voters": ["a"]}, None),
        ({"voters": 3}, None),
        ({"voters": [0], "learners": [[1]]}, None),
        ("voters", None),
    ],
)
def test_only_a_record_with_numbers_of_voters_is_a_configuration(command: Any, members: Any) -> None:
    assert configuration_in(command) == members
