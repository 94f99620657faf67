"""Long names and wrapped entries are read, and what stays unread gets a declaration that works when pasted."""

import re

import pytest
import renamed
from renamed import Shape
from styles import Style, write

from raftkit.cluster.network import NameTranslator
from raftkit.model import SCHEDULE, Limits, RunMode, Verdict
from raftkit.oracles.shared.name_hints import likely_inner_command, likely_keys
from raftkit.report.checks.unchecked import UncheckedSummary
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import suites_dir
from raftkit.trace.messages import REQUEST_FIELDS, MessageKind

APPEND = REQUEST_FIELDS[MessageKind.APPEND_ENTRIES]


@pytest.mark.parametrize(
    ("method", "args", "read"),
    [
        ("AppendEntries", {"PreviousEntryIndex": 3}, {"prev_log_index": 3}),
        ("AppendEntries", {"PrevLog": {"Index": 3, "Term": 2}}, {"prev_log_index": 3, "prev_log_term": 2}),
        ("AppendEntries", {"leaders_committed_idx": 3}, {"leader_commit": 3}),
        ("RequestVote", {"CurrTerm": 2, "LastSlotIndex": 3}, {"term": 2, "last_log_index": 3}),
        ("InstallSnapshot", {"LastIncludeIndex": 9}, {"last_included_index": 9}),
    ],
)
def test_a_long_name_is_read_but_not_in_a_recorded_run(method, args, read):
    assert NameTranslator(schedule=SCHEDULE).request(method, args) == (method, read)
    assert NameTranslator(schedule=8).request(method, args) == (method, args)


@pytest.mark.parametrize(
    "args",
    [
        pytest.param({"LastEntryIndex": 3}, id="of-another-message"),
        pytest.param({"PreviousEntryIndex": "3"}, id="another-type"),
        pytest.param({"PreviousEntryIndex": 3, "PrecedingIndex": 4}, id="two-fit"),
        pytest.param({"PrevLogIndex": 3, "PreviousEntryIndex": 4}, id="known-already"),
        pytest.param({"LeaderCommitTerm": 3, "Snapshot": {"Term": 2}}, id="another-meaning"),
    ],
)
def test_a_doubtful_name_is_left_alone(args):
    assert NameTranslator(schedule=SCHEDULE).request("AppendEntries", args) == ("AppendEntries", args)


@pytest.mark.parametrize(("other", "is_read"), [({"Hint": 3}, True), ({"LogMatched": False}, False)])
def test_a_long_name_counts_only_for_the_sole_flag_of_a_reply(other, is_read):
    reply = NameTranslator(schedule=SCHEDULE).reply("AppendEntries", {"Term": 1, "IsSuccess": True} | other)
    assert ("success" in reply) == is_read


@pytest.mark.parametrize(("key", "is_renamed"), [("CurrTerm", True), ("Term", False)])
def test_the_translator_knows_whether_it_has_renamed_a_term(key, is_renamed):
    names = NameTranslator(schedule=SCHEDULE)
    names.request("RequestVote", {key: 1, "LastEntryIndex": 0})
    assert names.renames_terms == is_renamed


@pytest.mark.parametrize(
    ("method", "title"),
    [
        ("Raft.AppendEntriesHandler", "append_entries"),
        ("HandleVoteRequest", "request_vote"),
        ("AppendEntriesReply", "AppendEntriesReply"),
        ("PreVoteRequest", "PreVoteRequest"),
        ("KVServer.AppendLog", "KVServer.AppendLog"),
    ],
)
def test_long_names_of_methods(method, title):
    assert NameTranslator(schedule=SCHEDULE).title(method, {}) == title


@pytest.mark.parametrize(
    ("message", "expected"),
    [
        ({"term": 1, "entries": {"items": [], "first": 0}}, {"entries": "entries.items"}),
        ({"head": {"term": 1}}, {"term": "head.term"}),
        (
            {"epoch": 1, "boss": 0, "behind": 0, "when": 0, "news": [], "sure": 0},
            dict(zip(APPEND, ["epoch", "behind", "when", "news", "sure"], strict=True)),
        ),
        pytest.param(
            {"a": 1, "b": 0, "c": 0, "d": 0, "news": [], "term": 0}, {"entries": "news"}, id="other-order"
        ),
    ],
)
def test_hints_for_a_request(message, expected):
    assert likely_keys(message, APPEND) == expected


@pytest.mark.parametrize(
    ("value", "expected"),
    [(1, {"success": "append.Result:1"}), ("ok", {"success": "append.Result:ok"}), ("stale", {})],
)
def test_hints_for_an_enum(value, expected):
    assert likely_keys({"Id": 2, "Result": value, "Term": 1}, ("term", "success")) == expected


def test_a_command_inside_a_record_can_be_declared():
    hint = likely_inner_command("Command", {"Operation": 101, "Index": 1}, 101)
    names = NameTranslator()
    names.tell({own: name for name, own in hint.items()})
    _, args = names.request(
        "AppendEntries", {"Entries": [{"Term": 1, "Command": {"Operation": 101, "Index": 1}}]}
    )
    assert args["Entries"][0]["command"] == 101


def run(file, schedule):
    suite, mode = str(suites_dir() / "2B.yaml"), RunMode(schedule=schedule)
    request = RunRequest(
        suite=suite, test="TestRejoin2B", implementation=str(file), seed=1, limits=Limits(), mode=mode
    )
    return run_and_explain(request)


@pytest.mark.slow
@pytest.mark.parametrize(
    "shape",
    [
        pytest.param(Style(nesting="wrapped entries").shape, id="wrapped-entries"),
        pytest.param(Style(nesting="header").shape, id="header"),
        pytest.param(Shape(methods={}, entry={"epoch": "term", "command": "command"}), id="own-names"),
    ],
)
def test_the_advised_line_works_when_pasted(tmp_path, shape):
    """Schedule 1 learns nothing, as when a bug ends the run that learns names."""
    file = renamed.write(tmp_path, shape)
    lines = UncheckedSummary([run(file, schedule=1).not_judged]).lines()
    (declaration,) = [found[0] for line in lines if (found := re.search("rpc_names = .*", line))]
    file.write_text(file.read_text() + f"\nRaft.{declaration}\n")
    result = run(file, schedule=1)
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ())


PLACEHOLDER = """
_pack, _unpack = pack, unpack


def pack(shape, message):
    packed = _pack(shape, message)
    return [{"term": message.prev_log_term, "command": 700001}, *packed] if shape == "entries" else packed


def unpack(shape, value, fields):
    return _unpack(shape, value[1:] if shape == "entries" else value, fields)
"""


@pytest.mark.slow
def test_a_record_whose_list_begins_with_a_placeholder_is_named_and_not_misread(tmp_path):
    file = write(tmp_path, Style(nesting="wrapped entries"))
    file.write_text(file.read_text() + PLACEHOLDER)
    result = run(file, SCHEDULE)
    assert result.verdict is Verdict.PASSED, result.reason
    assert ("entries is a record, not a list",) in [skipped.wrong_types for skipped in result.not_judged]
    assert not any(skipped.likely_names for skipped in result.not_judged)


ASKS_TWICE = """
_request_vote = Plain.request_vote


def refuse_the_first_request(self, args):
    with self._lock:
        is_new = args.term > self.current_term
        self._observe_term(args.term)
    return RequestVoteReply(args.term, False) if is_new else _request_vote(self, args)


Plain.request_vote = refuse_the_first_request
Raft.request_vote = handler("request_vote")
"""


@pytest.mark.slow
def test_the_vote_is_learned_although_each_winner_was_refused_first(tmp_path):
    file = renamed.write(tmp_path, Shape(methods={}))
    file.write_text(file.read_text() + ASKS_TWICE)
    assert run(file, SCHEDULE).not_judged == ()
    assert [skipped.missing for skipped in run(file, 8).not_judged] == [("vote_granted",)]
