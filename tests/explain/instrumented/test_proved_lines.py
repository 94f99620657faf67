"""A cause leads to the failure, and ``>`` stands only at a line that the run proves."""

import pytest
from watching import REFERENCE, accusations, edited, go_lab, hint_of, hinted_line, marked, watch

from raftkit.invariants.rules import applying
from raftkit.model import CodeBasis
from raftkit.report.failure.source_listing import listing
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

KEEPS_A_CONFLICT = (" or self.log.term_at(index) != entry.term:", " or entry.term < 0:")
COUNTS_THE_LENGTH = (
    ("self._me, last, self.log.term_at(last))", "self._me, last + 1, self.log.term_at(last))"),
    ("self.log.last_index), self.log.last_index)", "self.log.last_index), self.log.last_index + 1)"),
)
WITHOUT_A_LOG = (
    ("    last_log_index: int\n    last_log_term: int\n", ""),
    ("self._me, last, self.log.term_at(last))", "self._me)"),
    ("(args.last_log_term, args.last_log_index) >= ours", "True"),
)
"""As in part A, where RequestVote says nothing of the log."""


def blamed(folder, test, *edits, seed=1):
    return watch(edited(folder, *edits), test, folder, seed).blamed()


def marks(failure):
    return [row.mark for row in listing(failure.code) if row.mark != " "]


def shown(failure):
    return [line.text.strip() for line in failure.code.lines]


def test_a_wrong_field_that_misleads_no_receiver_is_only_also_seen(tmp_path):
    failure = blamed(tmp_path, "TestOldLeader", KEEPS_A_CONFLICT, *COUNTS_THE_LENGTH)
    assert (failure.explanation.cause, failure.code.function) == ("entries_not_stored", "_store")
    assert any("RequestVote" in text for text in failure.explanation.also_seen)


def test_the_same_field_is_the_cause_where_it_changes_the_answer(tmp_path):
    short = ("self._me, last, self.log.term_at(last))", "self._me, 0, self.log.term_at(last))")
    failure = blamed(tmp_path, "TestRestart", short)
    assert (failure.explanation.cause, failure.code.function) == ("wrong_request", "_request_votes")


def test_the_condition_that_skips_an_entry_is_marked_and_not_the_end_of_its_loop(tmp_path):
    failure = blamed(tmp_path, "TestOldLeader", KEEPS_A_CONFLICT)
    assert (marked(failure), marks(failure)) == ("if index > self.log.last_index or entry.term < 0:", [">"])


def test_a_stale_tail_is_blamed_on_the_write_after_which_terms_decrease(tmp_path):
    overwrite = "self.log.entries[index - 1 : prev + len(entries)] = entries[index - prev - 1 :]"
    edits = (
        ("self.log.truncate(index)\n", "pass\n"),
        ("self.log.append(entries[index - prev - 1 :])", overwrite),
    )
    failure = blamed(tmp_path, "TestStaleTail", *edits)
    assert (failure.explanation.cause, marked(failure)) == ("entries_not_stored", overwrite)


def test_the_only_condition_that_reads_the_rules_inputs_is_marked(tmp_path):
    failure = blamed(
        tmp_path,
        "2A::TestManyElections2A",
        ("self.voted_for in (None, args.candidate_id)", "self.voted_for != -7"),
    )
    assert (failure.explanation.cause, marks(failure)) == ("voted_twice", [">"])
    assert marked(failure).startswith("is_free =")


def test_a_missing_test_marks_the_reply_and_blames_none_of_the_correct_ones(tmp_path):
    failure = blamed(
        tmp_path, "2A::TestManyElections2A", (" and self.voted_for in (None, args.candidate_id)", "")
    )
    assert (failure.code.led_by, failure.code.function, marks(failure)) == (None, "request_vote", [">"])
    assert marked(failure) == "return RequestVoteReply(self.current_term, is_granted)"
    assert "is_free = args.term == self.current_term" in shown(failure)


def test_an_index_that_creeps_is_named_with_its_rate_and_its_line(tmp_path):
    creeps = "self.next_index[peer] = prev"
    edits = (
        ("self._send_from(peer, reply.conflict_index)", creeps),
        ("self.next_index[peer] = last + 1", "pass"),
    )
    raises = (
        "        self._advance_commit_index()\n        self._send",
        "        self.next_index[peer] = index + 1\n        self._advance_commit_index()\n        self._send",
    )
    failure = blamed(tmp_path, "TestFarBehind", *edits, raises)
    assert (failure.explanation.cause, marked(failure)) == ("too_slow", creeps)
    assert "by one at a time, 9 times a second" in failure.explanation.broken_by


def test_a_leader_that_stops_sending_shows_where_its_thread_waits(tmp_path):
    waits = "if self.log.last_index: self._applier_wakes.wait(60) and self._ticker_wakes.wait(60)"
    sends = "                        self._send_entries(peer)\n"
    failure = blamed(
        tmp_path,
        "TestOldLeader",
        (sends + "                elif", f"{sends}                    {waits}\n                elif"),
    )
    assert (failure.explanation.cause, failure.code.basis) == ("silent_leader", CodeBasis.WAIT)
    assert (marked(failure), marks(failure)) == (waits, ["!"])


def test_an_applier_that_is_not_woken_shows_its_wait(tmp_path):
    failure = blamed(
        tmp_path,
        "TestAgree",
        ("self.commit_index = index\n        self._applier_wakes.notify()", "self.commit_index = index"),
    )
    assert (failure.code.basis, marked(failure)) == (CodeBasis.WAIT, "self._applier_wakes.wait()")


def test_a_task_that_cancels_itself_is_marked_at_the_cancel(tmp_path):
    """The winner goes on in the task that has counted the last vote, which it has just cancelled."""
    source = (REFERENCE.parents[1] / "reference_asyncio/raft.py").read_text()
    leads = """
                if self.role == LEADER:
                    await asyncio.sleep(0)
                    for follower in self._followers:
                        if follower.number != self._me:
                            self._begin(self._lead(follower), "leader")"""
    for old, new in (
        ("self._count_vote(peer)", "self._count_vote(peer)" + leads),
        ('self._begin(self._lead(follower), f"leader of S{follower.number}")', "pass"),
    ):
        assert source.count(old) == 1
        source = source.replace(old, new)
    (tmp_path / "raft.py").write_text(source)
    failure = watch(tmp_path / "raft.py", "TestAgree", tmp_path).blamed()
    assert (failure.explanation.cause, marked(failure)) == ("silent_leader", "task.cancel()")
    assert "cancelled its own task" in failure.explanation.broken_by


def test_a_snapshot_that_overtakes_entries_is_marked_where_it_is_sent(tmp_path):
    """The applier of S2 is slow with its first entry, and meanwhile the handler sends a snapshot itself."""
    sends = "self._apply_ch.put(ApplyMsg(False, None, 0, True, data, term, index))"
    hands_over = "self._snapshot_to_apply = ApplyMsg(False, None, 0, True, data, term, index)"
    loop = "            for message in messages:\n"
    failure = blamed(
        tmp_path,
        "TestSlowFollower",
        (hands_over, f"self.last_applied = index\n        {sends}"),
        (loop, loop + "                time.sleep(4 * (message.command == 77 and self._me == 2))\n"),
    )
    assert (failure.explanation.cause, marked(failure)) == ("applied_again", sends)
    assert "A snapshot moved the service of S2 to index 9" in hint_of(failure)


def test_an_empty_helper_on_the_way_is_named(tmp_path):
    draws = "        self._election_at = time.monotonic() + random.uniform(*ELECTION_TIMEOUT_SECONDS)\n"
    failure = blamed(
        tmp_path,
        "2B::TestCount2B",
        (draws, ""),
        ("        self._restore()\n", "        self._restore()\n        self._election_at = 0\n"),
        ("wait(rest if", "wait(0.01 if"),
    )
    assert (failure.code.basis, failure.code.function) == (CodeBasis.UNWRITTEN, "_postpone_election")
    assert failure.explanation.broken_by.endswith("calls _postpone_election, which is empty")
    assert (failure.explanation.is_proved, failure.code.headline) == (False, "")


def test_a_helper_that_returns_a_constant_is_named(tmp_path):
    helper = "    def _is_complete(self, args):\n        return True\n\n    def request_vote("
    edits = (
        ("    def request_vote(", helper),
        ("(args.last_log_term, args.last_log_index) >= ours", "self._is_complete(args)"),
    )
    failure = blamed(tmp_path, "TestShortStorm", *edits)
    assert hint_of(failure).endswith("calls _is_complete, which always returns True")
    assert failure.explanation.is_proved


def test_a_get_state_that_never_says_leader_is_marked_without_a_log(tmp_path):
    never = (
        "return self.current_term, self.role == LEADER",
        "is_leader = False\n            return self.current_term, is_leader",
    )
    failure = blamed(tmp_path, "2A::TestInitialElection2A", never, *WITHOUT_A_LOG)
    assert (failure.explanation.cause, failure.code.function) == ("wrong_answer", "get_state")


def test_a_vote_has_its_line_without_a_log(tmp_path):
    failure = blamed(
        tmp_path, "2A::TestManyElections2A", ("self.voted_for = args.candidate_id", "pass"), *WITHOUT_A_LOG
    )
    assert (failure.explanation.cause, failure.code.function) == ("vote_not_noted", "request_vote")


def test_a_term_that_is_sent_and_never_stored_is_blamed_on_the_request(tmp_path):
    """The messages suggest that the term has fallen. The field has never had it."""
    failure = blamed(
        tmp_path,
        "2A::TestReElection2A",
        ("RequestVoteArgs(self.current_term, self._me", "RequestVoteArgs(self.current_term + 1, self._me"),
    )
    assert ("but its current_term is" in hint_of(failure), failure.code.function) == (True, "_request_votes")


def test_a_log_that_is_cut_past_last_applied_is_named_beside_the_crash(tmp_path):
    takes = "first, self.last_applied = self.last_applied + 1, self.commit_index"
    failure = blamed(
        tmp_path,
        "TestSnapshot",
        ("            self.last_applied = message.snapshot_index\n", ""),
        (takes, f"assert self.last_applied >= self.log.base_index\n        {takes}"),
    )
    assert (failure.explanation.cause, failure.code.function) == ("out_of_range", "_messages_to_apply")
    assert hinted_line(failure).startswith("self.log = Log(index, term)")


def test_an_entry_that_a_leader_appends_by_itself_is_marked(tmp_path):
    no_op = "self.log.append([Entry(self.current_term, None)])"
    failure = blamed(
        tmp_path, "TestAgree", ("self.role = LEADER\n", f"self.role = LEADER\n            {no_op}\n")
    )
    assert (failure.kind, marked(failure)) == ("UnknownCommand", no_op)


@pytest.mark.nightly
def test_a_read_that_a_helper_refuses_is_marked_at_its_return(tmp_path):
    source = (impls_dir() / "complete/raft.py").read_text()
    helper = "    def read_index(self):\n        return self._read()\n\n    def _read(self) -> int | None:"
    source = source.replace("    def read_index(self) -> int | None:", helper)
    (tmp_path / "raft.py").write_text(
        source.replace("if not self._confirm_leadership():", "if self._confirm_leadership():")
    )
    failure = watch(tmp_path / "raft.py", "reads::TestReadWithoutWrites", tmp_path).blamed()
    assert (failure.code.function, marked(failure)) == ("_read", "return None")


@pytest.mark.nightly
def test_a_go_heartbeat_that_waits_for_all_replies_shows_the_wait(tmp_path):
    lab = go_lab(
        tmp_path,
        ("\tlastApplied int\n", "\tlastApplied int\n\tcalls sync.WaitGroup\n"),
        (
            "go rf.sendEntries(peer, rf.entriesArgs(peer))",
            "args := rf.entriesArgs(peer); rf.calls.Add(1); go func() { rf.sendEntries(peer, args); rf.calls.Done() }()",
        ),
        ("\t\ttime.Sleep(tick)", "\t\trf.calls.Wait()\n\t\ttime.Sleep(tick)"),
    )
    failure = watch(lab, "2B::TestFailAgree2B", tmp_path).blamed()
    assert (failure.code.basis, marked(failure)) == (CodeBasis.WAIT, "rf.calls.Wait()")


def test_a_wait_whose_condition_reads_no_variable_of_raft_is_not_a_broken_rule(tmp_path):
    waits = "while not (self._is_dead or self._snapshot_to_apply or self.last_applied < self.commit_index):"
    failure = blamed(tmp_path, "TestAgree", (waits, "while not self._is_dead:"))
    assert (failure.code.basis, marks(failure)) == (CodeBasis.WAIT, ["!"])


def test_an_empty_log_that_ends_at_minus_one_is_not_outdated(tmp_path):
    edits = (
        ("self._me, last, self.log.term_at(last))", "self._me, last or -1, self.log.term_at(last))"),
        ("self.log.last_index), self.log.last_index)", "self.log.last_index), self.log.last_index or -1)"),
    )
    run = watch(edited(tmp_path, *edits), "TestAgree", tmp_path)
    assert not [text for text in accusations(run.history()) if text.startswith("VOTED_FOR_OUTDATED_LOG")]


def test_a_guard_that_would_have_said_yes_too_is_not_blamed(tmp_path):
    helper = """    def _is_free(self, args):
        if self.voted_for is None:
            return True
        return True

    def request_vote("""
    edits = (
        ("    def request_vote(", helper),
        ("self.voted_for in (None, args.candidate_id)", "self._is_free(args)"),
    )
    failure = blamed(tmp_path, "2A::TestManyElections2A", *edits)
    assert (failure.explanation.cause, failure.code.led_by) == ("voted_twice", None)


@pytest.mark.parametrize(
    "crashes", ["self.log.entries[len(self.log.entries)]", "1 // self.log.entries[-1].term"]
)
def test_a_crash_is_no_witness_for_an_entry_with_a_wrong_term(tmp_path, crashes):
    appends = "self.log.append([Entry(self.current_term, command)])"
    failure = blamed(tmp_path, "TestAgree", (appends, f"self.log.append([Entry(0, command)]); {crashes}"))
    assert failure.explanation.cause == "exception"
    assert any("term 0" in text for text in failure.explanation.hints)


def test_empty_heartbeats_beside_refused_entries_withhold_nothing(tmp_path):
    beats = "self._send_entries(peer)\n                elif"
    empty = "AppendEntriesArgs(self.current_term, self._me, 0, 0, [], 0)"
    sends = f"threading.Thread(target=self._peers[peer].call, args=('append_entries', {empty})).start()"
    head = "    def append_entries(self, args: AppendEntriesArgs) -> AppendEntriesReply:\n"
    refuses = "        if args.entries:\n            time.sleep(0.05)\n            return AppendEntriesReply(args.term, False, 1)\n"
    lab = edited(tmp_path, (beats, f"{sends}; {beats}"), (head, head + refuses))
    history = watch(lab, "TestAgree", tmp_path).history()
    outcomes = {(call.is_heartbeat, call.is_accepted) for call in history.trace.appends}
    assert {(True, True), (False, False)} <= outcomes  # heartbeats are accepted, and entries are refused
    assert "NOT_SENT" not in {text.partition(":")[0] for text in accusations(history)}


def test_a_vote_that_is_cleared_before_the_reply_is_not_called_unset(tmp_path):
    vote = "self.voted_for = args.candidate_id"
    failure = blamed(tmp_path, "2A::TestManyElections2A", (vote, f"{vote}; self.voted_for = None"))
    assert failure.explanation.cause == "vote_cleared"


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("if newCommit > self.commitIndex:", "if newCommit < self.commitIndex:"),
        ("newCommit = min(args.LeaderCommit,", "newCommit = min(args.LeaderCommit - 1,"),
    ],
    ids=["test", "number"],
)
def test_a_number_is_marked_only_if_it_would_not_have_raised_the_commit_index(old, new, tmp_path):
    source = (impls_dir().parent / "bench/ordinary_raft.py").read_text()
    (tmp_path / "raft.py").write_text(source.replace(old, new))
    assert marked(watch(tmp_path / "raft.py", "TestAgree", tmp_path).blamed()).startswith(new)


@pytest.mark.parametrize(
    ("ahead", "is_accused"), [("n", False), ("0", True)], ids=["committed", "uncommitted"]
)
def test_a_leader_may_apply_just_before_it_sets_its_commit_index(ahead, is_accused, tmp_path):
    source = (impls_dir().parent / "bench/ordinary_raft.py").read_text()
    first = f"""while self.lastApplied < {ahead}:
                    self.lastApplied += 1
                    e = self.log[self.lastApplied - base]
                    self.applyCh.put(ApplyMsg(command_valid=True, command=e.Command, command_index=e.Index))
                self.commitIndex = n\n"""
    source = source.replace("self.commitIndex = n\n", first)
    if is_accused:
        source = source.replace(
            "self.lastApplied < self.commitIndex", "self.lastApplied < self.log[-1].Index"
        )
        source = source.replace("self.applyCond.wait()", "self.applyCond.wait(0.01)")
    (tmp_path / "raft.py").write_text(source)
    findings = applying.wrong_applies(watch(tmp_path / "raft.py", "TestOldLeader", tmp_path).history())
    assert any("but its commitIndex" in each.text for each in findings) == is_accused


def polling_applier(*lines: str) -> tuple[str, str]:
    """Replace the applier by one that runs these lines to fill the list ``due``, and then sends what is in it."""
    turn = ("time.sleep(0.05)", *lines, "for message in due:", "    self._apply_ch.put(message)")
    source = REFERENCE.read_text()
    old = source[source.index("def _run_applier") : source.index("    def _messages_to_apply")]
    return old, "def _run_applier(self):\n        while not self._is_dead:\n" + "".join(
        f"{'':12}{line}\n" for line in turn
    )


@pytest.mark.parametrize("fill", ["due = self._messages_to_apply()", "due.extend(self._messages_to_apply())"])
def test_the_guard_that_keeps_a_list_empty_is_marked_and_not_the_loop_over_it(tmp_path, fill):
    guard = "if self.last_applied < self.commit_index < 2:"
    raft = edited(tmp_path, polling_applier("due = []", guard, f"    {fill}"))
    assert marked(watch(raft, "TestAgree", tmp_path).blamed()) == guard


def test_a_loop_over_an_empty_list_is_no_proved_mistake(tmp_path):
    raft = edited(
        tmp_path, polling_applier("due = self._messages_to_apply() if self.commit_index < 2 else []")
    )
    assert watch(raft, "TestAgree", tmp_path).blamed().code.basis is not CodeBasis.RULE
