"""Long names and wrapped entries are read, and what stays unread gets a declaration that works when pasted."""

import re
from pathlib import Path

import pytest
import renamed
from renamed import Shape
from styles import Style, write

from raftkit.cluster.network import NameTranslator
from raftkit.model import Limits, Verdict
from raftkit.oracles.shared.name_hints import likely_inner_command, likely_keys
from raftkit.report.checks.unchecked import UncheckedSummary
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import suites_dir
from raftkit.trace.messages import REQUEST_FIELDS, MessageKind, kind_of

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
def test_a_long_name_is_read(method, args, read):
    assert NameTranslator().request(method, args) == (method, read)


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
    assert NameTranslator().request("AppendEntries", args) == ("AppendEntries", args)


@pytest.mark.parametrize(("other", "is_read"), [({"Hint": 3}, True), ({"LogMatched": False}, False)])
def test_a_long_name_counts_only_for_the_sole_flag_of_a_reply(other, is_read):
    reply = NameTranslator().reply("AppendEntries", {"Term": 1, "IsSuccess": True} | other)
    assert ("success" in reply) == is_read


@pytest.mark.parametrize(("key", "is_renamed"), [("CurrTerm", True), ("Term", False)])
def test_the_translator_knows_whether_it_has_renamed_a_term(key, is_renamed):
    names = NameTranslator()
    names.request("RequestVote", {key: 1, "LastEntryIndex": 0})
    assert names.renames_terms == is_renamed


@pytest.mark.parametrize(
    ("args", "own_numbers"),
    [
        ({"CurrTerm": 1, "LastEntryIndex": 1}, {"CurrTerm": 5, "LastEntryIndex": 7}),
        pytest.param({"CurrTerm": 1, "LastLog": {"Index": 1}}, None, id="inside-a-record"),
        pytest.param(
            {"CurrTerm": 1, "LastEntryIndex": 1} | {f"x{n}": 0 for n in range(99)}, None, id="too-many-fields"
        ),
    ],
)
def test_the_numbers_for_a_clone_are_translated_back(args, own_numbers):
    names = NameTranslator()
    names.request("RequestVote", args)
    assert names.own_vote_numbers({"term": 5, "last_log_index": 7}) == own_numbers


@pytest.mark.parametrize(
    ("method", "kind"),
    [
        ("Raft.AppendEntriesHandler", MessageKind.APPEND_ENTRIES),
        ("HandleVoteRequest", MessageKind.REQUEST_VOTE),
        ("AppendEntriesReply", None),
        ("PreVoteRequest", None),
        ("KVServer.AppendLog", None),
    ],
)
def test_long_names_of_methods(method, kind):
    assert kind_of(method) is kind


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


def run(file, *, learns=True):
    suite = str(suites_dir() / "2B.yaml")
    request = RunRequest(suite=suite, test="TestRejoin2B", implementation=str(file), seed=1, limits=Limits())
    return run_and_explain(request.under(has_no_lessons=not learns))


@pytest.mark.slow
@pytest.mark.parametrize(
    "shape",
    [
        pytest.param(Style(nesting="wrapped entries").shape, id="wrapped-entries"),
        pytest.param(Shape(methods={}, entry={"epoch": "term", "command": "command"}), id="own-names"),
    ],
)
def test_the_advised_line_works_when_pasted(tmp_path, shape):
    """Nothing is learned here, as when a bug ends the run that learns names."""
    file = renamed.write(tmp_path, shape)
    lines = UncheckedSummary([run(file, learns=False).not_judged]).lines()
    (declaration,) = [found[0] for line in lines if (found := re.search("rpc_names = .*", line))]
    file.write_text(file.read_text() + f"\nRaft.{declaration}\n")
    result = run(file, learns=False)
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
    result = run(file)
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
    assert run(file).not_judged == ()


@pytest.mark.slow
def test_handlers_with_long_names_are_checked_without_learning(tmp_path):
    text = (Path(__file__).parents[3] / "impls/reference/raft.py").read_text()
    text = re.sub(r"\bappend_entries\b", "append_log_handler", text)
    (tmp_path / "raft.py").write_text(re.sub(r"\brequest_vote\b", "on_vote_request", text))
    result = run(tmp_path / "raft.py", learns=False)
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ())


@pytest.mark.slow
def test_a_term_inside_a_header_is_read_without_learning(tmp_path):
    result = run(write(tmp_path, Style(nesting="header")), learns=False)
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ())
