"""A function that is not written yet is named as such. One that is written and wrong is not."""

import ast

import pytest
from watching import REFERENCE, edited, go_lab, marked, watch

from raftkit.explain.unwritten import REQUIREMENTS
from raftkit.model import CodeBasis


def emptied(folder, function, body="pass", *edits):
    """Write the reference with another body for one method."""
    path = edited(folder, *edits)
    lines = path.read_text().splitlines()
    (node,) = (n for n in ast.walk(ast.parse(path.read_text())) if getattr(n, "name", "") == function)
    lines[node.body[0].lineno - 1 : node.end_lineno] = [f"        {body}"]
    path.write_text("\n".join(lines))
    return path


CASES = {
    "no_request": None,
    "no_vote": ("request_vote", "return RequestVoteReply(0, False)", "TestAgree"),
    "no_state": ("get_state", "return 0, False", "2A::TestInitialElection2A"),
    "no_heartbeat": (
        "_send_entries",
        "pass",
        "TestAgree",
        ("_send_entries", "_send_heartbeat"),
    ),
    "no_start": ("start", "return -1, -1, True", "TestAgree"),
    "no_entries": (
        "_send_entries",
        'self._call(peer, "append_entries", AppendEntriesArgs(self.current_term, self._me, 0, 0, [], 0), print)',
        "TestAgree",
    ),
    "no_apply": ("_run_applier", "pass", "TestAgree"),
    "no_save": ("_save", "pass", "TestRestart"),
    "no_restore": ("_restore", "pass", "TestRestart"),
    "no_snapshot": ("snapshot", "pass", "2D::TestSnapshotBasic2D"),
    "no_install": None,
}
"""The method, its new body, a test, and other edits."""


def test_every_requirement_has_a_case():
    assert list(CASES) == [requirement.name for requirement in REQUIREMENTS]


@pytest.mark.slow
@pytest.mark.parametrize("requirement", [name for name, case in CASES.items() if case])
def test_the_function_that_is_due_is_named(requirement, tmp_path):
    function, body, test, *edits = CASES[requirement]
    function = dict(edits).get(function, function)
    failure = watch(emptied(tmp_path, function, body, *edits), test, tmp_path).blamed()
    assert (failure.explanation.cause, failure.code.basis) == (requirement, CodeBasis.UNWRITTEN)
    assert failure.code.function == function
    assert marked(failure).startswith(f"def {function}(")
    assert failure.advice


@pytest.mark.slow
def test_a_raft_that_sends_nothing_is_led_to_its_ticker(tmp_path):
    """The skeleton, without its comments."""
    source = ast.unparse(ast.parse((REFERENCE.parents[1] / "skeleton/raft.py").read_text()))
    (tmp_path / "raft.py").write_text(source)
    failure = watch(tmp_path / "raft.py", "TestAgree", tmp_path).blamed()
    assert (failure.explanation.cause, failure.code.function) == ("no_request", "_run_ticker")


@pytest.mark.slow
def test_a_leader_without_install_snapshot_is_told_so(tmp_path):
    lines = REFERENCE.read_text().splitlines()
    sends = [
        line.strip() for line in lines if "InstallSnapshotArgs(self" in line or '"install_snapshot"' in line
    ]
    failure = watch(edited(tmp_path, *((line, "pass") for line in sends)), "TestSnapshot", tmp_path).blamed()
    assert (failure.explanation.cause, failure.code.function) == ("no_install", "_send_entries")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "test"),
    [
        (
            "if snapshot is None:",
            "if snapshot is not None:\n            pass\n        elif False:",
            "TestRestart",
        ),
        ("if self.log.base_index < index <=", "if index < self.log.base_index <=", "2D::TestSnapshotBasic2D"),
        ("self.last_applied < self.commit_index", "self.last_applied > self.commit_index", "TestAgree"),
    ],
    ids=["save", "snapshot", "apply"],
)
def test_a_function_that_is_written_and_has_no_effect_is_not_called_unwritten(old, new, test, tmp_path):
    path = edited(
        tmp_path,
        (old, new),
        ("self._persister.save_state_and_snapshot(data, snapshot)", "pass") if "None" in old else (new, new),
    )
    assert watch(path, test, tmp_path).blamed().code.basis in (CodeBasis.RULE, CodeBasis.PATH)


@pytest.mark.slow
def test_a_violation_before_the_missing_function_is_due_is_reported_by_itself(tmp_path):
    """Nothing is saved either, but no server has restarted."""
    clears = (
        "self.role = FOLLOWER  # a candidate",
        "self.role, self.voted_for = FOLLOWER, None  # a candidate",
    )
    failure = watch(emptied(tmp_path, "_save", "pass", clears), "2A::TestManyElections2A", tmp_path).blamed()
    assert failure.explanation.cause == "vote_cleared"


@pytest.mark.slow
def test_a_vacuous_test_has_the_missing_snapshot_as_its_cause(tmp_path):
    failure = watch(emptied(tmp_path, "snapshot"), "2D::TestSnapshotAllCrash2D", tmp_path).result.failure
    assert (failure.kind, failure.explanation.cause) == ("Vacuous", "no_snapshot")


@pytest.mark.nightly
def test_a_go_function_that_is_never_started_is_named(tmp_path):
    failure = watch(go_lab(tmp_path, ("\tgo rf.applier(applyCh)\n", "")), "TestAgree", tmp_path).blamed()
    assert (failure.code.basis, failure.code.headline) == (CodeBasis.UNWRITTEN, "nothing calls applier")


@pytest.mark.slow
def test_a_function_that_only_answers_a_question_is_not_due(tmp_path):
    asks = "    def heartbeat_is_due(self):\n        return self._is_dead\n\n    def start("
    edits = [
        ("_send_entries", "_send_heartbeat"),
        ("    def start(", asks),
        ("self.role != LEADER:", "self.heartbeat_is_due() or self.role != LEADER:"),
    ]
    failure = watch(emptied(tmp_path, "_send_heartbeat", "pass", *edits), "TestAgree", tmp_path).blamed()
    assert failure.code.function == "_send_heartbeat"


@pytest.mark.slow
def test_an_applier_that_passes_messages_on_and_gets_none_is_not_called_unwritten(tmp_path):
    """As in the skeletons, before the leader handles replies."""
    path = emptied(tmp_path, "_run_applier", "for message in (): self._apply_ch.put(message)")
    code = watch(path, "TestAgree", tmp_path).blamed().code
    assert (code.function, code.basis) != ("_run_applier", CodeBasis.UNWRITTEN)


@pytest.mark.slow
def test_a_raft_that_commits_without_its_match_index_is_not_told_to_set_it(tmp_path):
    raft = edited(
        tmp_path,
        ("self.match_index[peer] = max(self.match_index[peer], index)", "copies = 1"),
        (
            "self._advance_commit_index()\n        self._send",
            "if copies > 1:\n            self._commit(index)\n        self._send",
        ),
        ("self.match_index[peer]", "0"),
    )
    failure = watch(raft, "TestOneCommand", tmp_path).blamed()
    assert failure.explanation.cause == "majority_ignored"
    assert failure.code.basis is not CodeBasis.UNWRITTEN


UNSAVED_VOTE = (
    "self.voted_for = args.candidate_id\n                self._save()",
    "self.voted_for = args.candidate_id",
)


@pytest.mark.slow
def test_a_loader_that_returns_the_state_is_written(tmp_path):
    """Its caller throws the result away, so nothing is restored. The loader is still not to blame."""
    body = "return msgspec.msgpack.decode(self._persister.read_raft_state() or b'0')"
    failure = watch(emptied(tmp_path, "_restore", body), "TestRestart", tmp_path).blamed()
    assert failure.explanation.cause == "not_restored"
    assert failure.code is None or failure.code.basis is not CodeBasis.UNWRITTEN


@pytest.mark.slow
def test_a_start_that_hands_its_command_to_another_thread_is_written(tmp_path):
    body = "__import__('queue').Queue().put(command); return -1, 0, False"
    failure = watch(emptied(tmp_path, "start", body), "TestAgree", tmp_path).blamed()
    assert failure.code is None or failure.code.basis is not CodeBasis.UNWRITTEN


@pytest.mark.slow
def test_an_empty_loader_is_not_blamed_if_other_code_restores(tmp_path):
    edits = [
        ("_restore", "_recover"),
        ("    def start(", "    def load(self):\n        pass\n\n    def start("),
    ]
    failure = watch(edited(tmp_path, *edits, UNSAVED_VOTE), "2C::TestPersist12C", tmp_path).blamed()
    assert failure.code.function == "request_vote"
    assert failure.code.basis is not CodeBasis.UNWRITTEN


@pytest.mark.slow
def test_a_to_do_of_the_skeleton_is_found_under_other_names(tmp_path):
    def marked_line(name, source):
        (folder := tmp_path / name).mkdir()
        (folder / "raft.py").write_text(source)
        return marked(watch(folder / "raft.py", "TestAgree", folder).blamed())

    skeleton = (REFERENCE.parents[1] / "skeleton/raft.py").read_text()
    assert marked_line("self", skeleton).startswith("# To do")
    assert marked_line("this", skeleton.replace("self", "this")) == marked_line("again", skeleton)


@pytest.mark.slow
def test_entries_that_another_function_sends_are_not_called_unwritten(tmp_path):
    """In this run the leader sends only heartbeats, from a function of their own."""
    heartbeat = """    def _send_heartbeat(self, peer):
        if self.current_term > 50:
            self._ship(peer)
        self._call(peer, "append_entries", AppendEntriesArgs(self.current_term, self._me, 0, 0, [], 0), print)

    def _ship(self, peer):
        self._send_entries(peer)

    def _on_appended("""
    path = edited(
        tmp_path, ("self._send_entries(", "self._send_heartbeat("), ("    def _on_appended(", heartbeat)
    )
    failure = watch(path, "TestAgree", tmp_path).blamed()
    assert failure.explanation.is_hint
    assert failure.code is None or failure.code.basis is not CodeBasis.UNWRITTEN
