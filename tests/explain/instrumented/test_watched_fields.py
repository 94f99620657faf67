"""Figure 2's variables are found however a Raft keeps them, and what is not found leads to no statement."""

from pathlib import Path
from typing import Any

import pytest
from watching import accusations, edited, watch

from raftkit.invariants.recording.history import APPEND, VOTE, History
from raftkit.invariants.recording.log import CANDIDATE, FOLLOWER, LEADER, Field
from raftkit.model import Verdict
from raftkit.trace import ServerCreated, SnapshotTaken, Started, StateRead

pytestmark = pytest.mark.slow

Edit = tuple[str, str]

RAFT = "class Raft:\n"
CONSTRUCTOR = "        self._is_dead = False\n"
END = "data, term, index)\n        self._commit(index)\n"
ROLES = 'FOLLOWER, CANDIDATE, LEADER = "follower", "candidate", "leader"'
NO_TERM = ("current_term", "era")
MINORITY_WINS = ("2 * len(self._votes) >", "4 * len(self._votes) >")

LOG_METHODS = """
    @property
    def last_index(self):
        return self.base_index + len(self.entries) - self.extra

    def position(self, index):
        return index - self.base_index - 1 + self.extra

    def term_at(self, index):
        return self.base_term if index == self.base_index else self.entries[self.position(index)].term

    def between(self, first, last):
        return self.entries[self.position(first) : self.position(last) + 1]

    def truncate(self, index):
        del self.entries[self.position(index) :]

    def compacted(self, index):
        return Log(index, self.term_at(index), self.between(index + 1, self.last_index))

    @property
    def encoded(self):
        return self.entries[self.extra :]
"""
LOG_WITH_BASE = """
class Log:
    def __init__(self, base_index=0, base_term=0, entries=()):
        self.base_index, self.base_term, self.extra = base_index, base_term, int({has_dummy})
        self.entries = [Entry(base_term, None)] * self.extra + list(entries)

    def append(self, entries):
        self.entries += entries
"""
LOG_WITH_OFFSET = """
class Log:
    def __init__(self, base_index=0, base_term=0, entries=()):
        self.base_term, self.extra = base_term, int({has_dummy})
        self.offset = base_index + 1 - self.extra
        self.entries = [Entry(base_term, None)] * self.extra + list(entries)

    base_index = property(lambda self: self.offset - 1 + self.extra)

    def append(self, entries):
        self.entries += entries
"""
LOG_WITH_INDEXES = """
class Log:
    def __init__(self, base_index=0, base_term=0, entries=()):
        self.extra = int({has_dummy})
        self.entries = [Entry(base_term, None, base_index)] * self.extra + list(entries)

    base_index = property(lambda self: self.extra and self.entries[0].index)
    base_term = property(lambda self: self.extra and self.entries[0].term)

    def append(self, entries):
        for entry in entries:
            self.entries.append(Entry(entry.term, entry.command, self.last_index + 1))
"""
LOGS = {"base": LOG_WITH_BASE, "offset": LOG_WITH_OFFSET, "indexes": LOG_WITH_INDEXES}
"""What tells where a log begins: the snapshot's last index, the index of position 0, or the entries themselves."""
DUMMIES = {"always": "True", "never": "False", "before": "base_index == 0", "after": "base_index > 0"}
"""When position 0 is a dummy: also only before the first snapshot, or only after it."""

PACKED_REPLIES = """
@dataclass
class Packed:
    payload: bytes

def unpacked(method, reply):
    kind = RequestVoteReply if method == "request_vote" else AppendEntriesReply
    return msgspec.msgpack.decode(reply.payload, type=kind)

class Raft(Plain):
    def request_vote(self, args: RequestVoteArgs) -> Packed:
        return Packed(msgspec.msgpack.encode(super().request_vote(args)))

    def append_entries(self, args: AppendEntriesArgs) -> Packed:
        return Packed(msgspec.msgpack.encode(super().append_entries(args)))
"""
QUEUE = """
class Raft(Plain):
    def __init__(self, *args, **kwargs):
        self.queue = []
        super().__init__(*args, **kwargs)

    def start(self, command):
        if self.role != LEADER:
            return -1, self.current_term, False
        self.queue.append(Entry(self.current_term, command))
        threading.Timer(0.001, lambda: Plain.start(self, self.queue.pop().command)).start()
        return self.log.last_index + 1, self.current_term, True
"""


def with_class(source: str) -> Edit:
    """It replaces a class of the same name."""
    return RAFT, f"{source}\n{RAFT}"


def with_statement(statement: str) -> Edit:
    return CONSTRUCTOR, f"{CONSTRUCTOR}        {statement}\n"


def history_of(folder: Path, test: str, *edits: Edit) -> History:
    """The edits leave the reference correct, so no rule may object."""
    run = watch(edited(folder, *edits), test, folder)
    assert run.result.verdict is Verdict.PASSED
    history = run.history()
    assert accusations(history) == []
    return history


def check_logs(history: History) -> None:
    """Each known log begins at 0 or after a snapshot, and has each command where ``start`` has said."""
    snapshots = {each.index for each in history.events if type(each) is SnapshotTaken}
    logs = [*(life.first.log for life in history.lives), *(each.after.log for each in history.changes)]
    assert {log.base for log in logs if log} == {0, *snapshots} != {0}
    started = [each for each in history.emitted if type(each.event) is Started and each.event.accepted]
    assert {each.state.log.base for each in started} == {0, *snapshots}
    for each in started:
        log = each.state.log
        assert (log.last, log.term_at(log.last)) == (each.event.index, each.event.term)


def log_case(name: str, dummy: str) -> Any:
    marks = [] if dummy == "always" else [pytest.mark.slow]
    return pytest.param(LOGS[name].format(has_dummy=DUMMIES[dummy]), id=f"{name}-{dummy}", marks=marks)


@pytest.mark.nightly
@pytest.mark.parametrize(
    "log",
    [
        log_case("base", "always"),
        log_case("base", "never"),
        log_case("base", "before"),
        log_case("base", "after"),
        log_case("offset", "before"),
        log_case("offset", "after"),
        log_case("indexes", "always"),
        log_case("indexes", "after"),
    ],
)
def test_a_log_is_read_in_rafts_own_numbering(log: str, tmp_path: Path) -> None:
    edits = [("    command: Any\n", "    command: Any\n    index: int = 0\n")] if "].index" in log else []
    check_logs(history_of(tmp_path, "TestSnapshot", with_class(log + LOG_METHODS), *edits))


def test_fields_are_found_in_nested_objects_and_in_an_object_for_each_peer(tmp_path: Path) -> None:
    history = history_of(
        tmp_path,
        "TestAgree",
        with_class("class Part:\n    pass\n"),
        with_class("@dataclass\nclass Progress:\n    next: int\n    match: int\n"),
        with_statement("self.node = Part(); self.node.durable = Part()"),
        ("self.current_term", "self.node.durable.term"),
        ("self.voted_for", "self.node.durable.vote"),
        ("self.commit_index", "self.node.committed"),
        ("self.next_index = [self.log.last_index + 1] * len(self._peers)", "first = self.log.last_index + 1"),
        (
            "self.match_index = [0] * len(self._peers)",
            "self.progress = [Progress(first, 0) for _ in self._peers]",
        ),
        ("self.next_index[peer]", "self.progress[peer].next"),
        ("self.match_index[peer]", "self.progress[peer].match"),
    )
    paths = history.layout.paths
    assert [paths[each] for each in (Field.TERM, Field.VOTE, Field.COMMIT, Field.NEXT, Field.MATCH)] == [
        "node.durable.term",
        "node.durable.vote",
        "node.committed",
        "progress[].next",
        "progress[].match",
    ]
    leader = next(each for each in reversed(history.changes) if each.after.role == LEADER)
    followers = {0, 1, 2} - {leader.writes[0].server}
    assert {(leader.after.next[peer], leader.after.match[peer]) for peer in followers} == {(4, 3)}


@pytest.mark.parametrize(
    "edits",
    [
        pytest.param([(ROLES, "FOLLOWER, CANDIDATE, LEADER = 2, 0, 1")], id="constants"),
        pytest.param([(ROLES, ""), ("FOLLOWER", "2"), ("CANDIDATE", "0"), ("LEADER", "1")], id="literals"),
    ],
)
def test_roles_may_be_numbers(edits: list[Edit], tmp_path: Path) -> None:
    history = history_of(tmp_path, "TestAgree", *edits)
    assert {each.state.role for each in history.emitted if type(each.event) is ServerCreated} == {FOLLOWER}
    requests = [each for each in history.emitted if each.sent]
    assert requests[0].state.role == CANDIDATE
    assert {each.state.role for each in requests if each.sent.kind is APPEND} == {LEADER}
    answers = [each for each in history.emitted if type(each.event) is StateRead]
    assert {(each.event.leader, each.state.role) for each in answers} == {(True, LEADER), (False, FOLLOWER)}


def test_the_trace_decides_between_fields_whose_names_fit(tmp_path: Path) -> None:
    decoys = "self.term, self.vote, self.commit, self.state, self.next = 99, 99, -9, 'up', [99] * 3"
    paths = history_of(tmp_path, "TestAgree", with_statement(decoys)).layout.paths
    assert [paths[each] for each in (Field.TERM, Field.VOTE, Field.COMMIT, Field.ROLE, Field.NEXT)] == [
        "current_term",
        "voted_for",
        "commit_index",
        "role",
        "next_index",
    ]


@pytest.mark.parametrize(
    "decoy",
    [
        pytest.param("self.commit_errors = -9", id="too-low"),
        pytest.param("self.commit_timeout_ms = 500", id="too-high"),
    ],
)
def test_the_only_field_whose_name_fits_is_not_used_if_it_contradicts_the_trace(
    decoy: str, tmp_path: Path
) -> None:
    history = history_of(tmp_path, "TestAgree", ("commit_index", "agreed"), with_statement(decoy))
    assert Field.COMMIT not in history.layout.paths


def test_a_field_that_does_not_follow_the_applied_entries_is_not_used(tmp_path: Path) -> None:
    edits = ("last_applied", "given"), with_statement("self.apply_errors = 0")
    assert Field.APPLIED not in history_of(tmp_path, "TestSnapshot", *edits).layout.paths
    assert history_of(tmp_path, "TestSnapshot", edits[1]).layout.paths[Field.APPLIED] == "last_applied"


def test_a_lowered_last_applied_is_no_fault_if_the_service_goes_on_in_order(tmp_path: Path) -> None:
    """Some Rafts keep it as a position in the log, which a snapshot moves."""
    old = "        first, self.last_applied = "
    lowered = (
        "        if self.last_applied == 3: self.last_applied = 0; time.sleep(0.001); self.last_applied = 3\n"
    )
    history = history_of(tmp_path, "TestSnapshot", (old, lowered + old))
    assert any(
        each.new == 0 and each.old == 3 for life in history.lives for each in life.writes[Field.APPLIED]
    )


def test_without_a_term_nothing_is_blamed(tmp_path: Path) -> None:
    run = watch(
        edited(tmp_path, NO_TERM, with_statement("self.term = 99"), MINORITY_WINS), "TestOldLeader", tmp_path
    )
    assert Field.TERM not in run.history().layout.paths
    failure = run.blamed()
    assert (failure.explanation, failure.code) == (run.result.failure.explanation, None)


def test_replies_that_cannot_be_read_lead_to_no_statement(tmp_path: Path) -> None:
    """A leader whose votes cannot be read must not look like one without votes."""
    history = history_of(
        tmp_path,
        "TestOldLeader",
        ("class Raft:", "class Plain:"),
        ("call(method, args)", "call(method, args)\n        reply = reply and unpacked(method, reply)"),
        (END, END + PACKED_REPLIES),
    )
    assert set(history.layout.paths) == set(Field)
    assert list(history.replies(VOTE, APPEND)) == []


def test_a_log_that_begins_at_zero_is_not_read_as_one_that_begins_at_one(tmp_path: Path) -> None:
    history = history_of(
        tmp_path,
        "TestAgree",
        (
            "self._me, prev, prev_term, entries, self.commit_index)",
            "self._me, prev - 1, prev_term, entries, self.commit_index - 1)",
        ),
        ("args.prev_log_index", "(args.prev_log_index + 1)"),
        ("args.leader_commit", "(args.leader_commit + 1)"),
    )
    assert (Field.LOG in history.layout.paths, Field.TERM in history.layout.paths) == (False, True)


def test_a_commit_index_that_names_the_next_entry_is_not_read(tmp_path: Path) -> None:
    history = history_of(
        tmp_path,
        "TestAgree",
        ("self.commit_index", "(self.commit_index - 1)"),
        ("(self.commit_index - 1) = index", "self.commit_index = index + 1"),
        ("(self.commit_index - 1) = self.last_applied =", "self.commit_index = 1; self.last_applied ="),
    )
    assert set(history.layout.paths) == set(Field) - {Field.COMMIT}


def test_without_role_and_votes_a_server_that_takes_commands_leads(tmp_path: Path) -> None:
    history = history_of(
        tmp_path,
        "TestAgree",
        ("self.role", "self.job"),
        ('"follower", "candidate", "leader"', '"f", "c", "l"'),
        ("class Raft:", "class Plain:"),
        ("call(method, args)", "call(method, args)\n        reply = reply and unpacked(method, reply)"),
        (END, END + PACKED_REPLIES),
    )
    taken = [place for place in history.emitted if type(place.event) is Started]
    assert Field.ROLE not in history.layout.paths
    assert any(place.event.accepted for place in taken)
    assert all(history.leads(place) == place.event.accepted for place in taken)


def test_a_queue_of_new_commands_is_not_the_log(tmp_path: Path) -> None:
    """Only the queue has the command when ``start`` returns."""
    history = history_of(tmp_path, "TestOneCommand", ("class Raft:", "class Plain:"), (END, END + QUEUE))
    assert history.layout.paths[Field.LOG] == "log.entries"
