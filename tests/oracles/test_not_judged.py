"""What oracles cannot read they report as not judged, unless the implementation says what its names mean."""

import re
from pathlib import Path

import pytest
from history import History

from raftkit.cluster.network._name_translation import NameTranslator
from raftkit.contract import PAPER_FIELDS, PAPER_METHODS
from raftkit.model import Limits, NotJudged, Result, Verdict
from raftkit.oracles import OF_MEMBERS, ORACLES, UnreadableMessages
from raftkit.oracles.shared.name_hints import likely_keys, likely_method
from raftkit.oracles.shared.unreadable_messages import MessageView
from raftkit.report.checks.unchecked import MOST_TOLD, UncheckedSummary
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import suites_dir
from raftkit.trace import RpcReplied, RpcSent
from raftkit.trace.messages import conflict_hints, field, kind_of

ROOT = Path(__file__).parents[2]
REFERENCE = (ROOT / "impls/reference/raft.py").read_text()
OWN = {
    "request_vote": "ask",
    "append_entries": "tell",
    "candidate_id": "who",
    "vote_granted": "yes",
    "prev_log_index": "before",
    "prev_log_term": "before_term",
    "leader_commit": "sure",
    "success": "fine",
}
"""Names that nobody can guess, by the paper's."""
NEEDS = {"one_vote": (MessageView.BALLOT, MessageView.VOTE), "log_matching": (MessageView.APPEND,)}


def source(*, votes_twice: bool = False, says_what_it_means: bool = False) -> str:
    """The reference implementation in other words."""
    text = REFERENCE
    if votes_twice:
        text, changed = re.subn(r"self\.voted_for in \(None, args\.candidate_id\)", "True", text)
        assert changed == 1
    for papers, own in OWN.items():
        text = re.sub(rf"\b{papers}\b", own, text)
    if says_what_it_means:
        text = text.replace("class Raft:", f"class Raft:\n    rpc_names = { {own: papers for papers, own in OWN.items()}!r}\n", 1)  # fmt: skip
    return text


def run(folder: Path, text: str, test: str = "TestManyElections2A") -> Result:
    """Run without learning, which would find out what these names mean."""
    (folder / "raft.py").write_text(text)
    return run_and_explain(
        RunRequest(
            suite=str(suites_dir() / f"{test[-2:]}.yaml"),
            test=test,
            implementation=str(folder / "raft.py"),
            seed=1,
            limits=Limits(),
        ).under(has_no_lessons=True)
    )


@pytest.mark.parametrize("test", ["TestManyElections2A", "TestPersist12C"])
def test_names_that_are_told_are_read(tmp_path: Path, test: str) -> None:
    result = run(tmp_path, source(says_what_it_means=True), test)
    assert (result.verdict, result.reason, result.not_judged) == (Verdict.PASSED, "", ())


def test_names_that_nobody_knows_are_not_judged(tmp_path: Path) -> None:
    result = run(tmp_path, source(), "TestPersist12C")
    assert result.verdict is Verdict.PASSED
    assert [blind.what for blind in result.not_judged] == [view.value for view in MessageView]
    assert result.not_judged[0].instead == "methods named ask, tell"
    assert result.not_judged[0].methods == ("ask", "tell")
    assert {"elected", "one_vote"} <= set(result.not_judged[1].oracles)


@pytest.mark.slow
def test_what_there_was_not_to_judge_is_not_missed(tmp_path: Path) -> None:
    """Without commands logs stay empty: who has written 2A alone is not told of fields that 2B brings."""
    text = REFERENCE
    for name in ("prev_log_index", "prev_log_term", "entries", "leader_commit", "success"):
        text = re.sub(rf"\b{name}\b", f"my_{name}", text)
    assert run(tmp_path, text).not_judged == ()
    assert len(run(tmp_path, text, "TestBasicAgree2B").not_judged) == 3


def test_all_who_see_no_entries_are_named(tmp_path: Path) -> None:
    """Heartbeats can be read; what they carry cannot."""
    text = re.sub(r"(?s)(class Entry:.*?    )term: int", r"\1epoch: int", REFERENCE, count=1)
    text = text.replace("].term\n", "].epoch\n").replace("entry.term:", "entry.epoch:")
    (blind,) = run(tmp_path, text, "TestBasicAgree2B").not_judged
    assert (blind.instead, blind.missing) == ("an entry in append_entries has epoch, command", ("term",))
    assert {name for name, make in ORACLES.items() if MessageView.APPEND in make().needs} - set(
        OF_MEMBERS
    ) == set(blind.oracles)


@pytest.mark.slow
def test_a_bug_is_seen_once_the_names_are_told(tmp_path: Path) -> None:
    assert "voted twice" not in run(tmp_path, source(votes_twice=True)).reason
    result = run(tmp_path, source(votes_twice=True, says_what_it_means=True))
    assert result.verdict is Verdict.FAILED
    assert "voted twice" in result.reason


def test_every_name_of_the_paper_is_known_to_those_who_read_messages() -> None:
    assert all(kind_of(method) for method in PAPER_METHODS)
    meanings = {name: name for name in PAPER_FIELDS} | {
        "candidate_id": "candidate",
        "vote_granted": "granted",
        "prev_log_index": "prev_index",
        "prev_log_term": "prev_term",
        "leader_commit": "commit",
        "last_included_index": "included_index",
        "last_included_term": "included_term",
    }
    assert conflict_hints({meanings.pop("match_index"): 1}, accepted=True) == (1,)
    assert [field({name: 1}, meaning) for name, meaning in meanings.items()] == [1] * len(meanings)


# -- what is told, and when ------------------------------------------------------


def look(*messages: tuple[str, str, dict[str, object]]) -> tuple[NotJudged, ...]:
    """What is not judged after requests and replies: (``?`` or ``!``, method, message)."""
    sight = UnreadableMessages(NEEDS)
    for call, (kind, method, message) in enumerate(messages):
        sight(RpcSent(0, call, 0, 1, method, 1, message) if kind == "?" else RpcReplied(0, call, 0, 1, method, 1, message))  # fmt: skip
    return sight.not_judged


BALLOT = {"term": 1, "candidate_id": 0}
APPEND = {"term": 1, "prev_log_index": 0, "prev_log_term": 0, "entries": []}


@pytest.mark.parametrize(
    "messages",
    [
        pytest.param([], id="nobody-said-anything"),
        pytest.param([("?", "request_vote", BALLOT), ("!", "request_vote", {"vote_granted": True})], id="one-kind-alone"),
        pytest.param(
            [("?", "ping", {}), ("?", "request_vote", BALLOT), ("!", "request_vote", {"vote_granted": True}),
             ("?", "append_entries", APPEND)],
            id="a-stranger-among-friends",
        ),
        pytest.param(
            [("?", "append_entries", {"term": 1}), ("?", "append_entries", APPEND)], id="a-heartbeat-that-says-less"
        ),
    ],
)  # fmt: skip
def test_what_was_read_or_never_came_is_not_told(messages: list[tuple[str, str, dict[str, object]]]) -> None:
    assert look(*messages) == ()


def test_a_message_without_the_fields_is_told_with_those_that_it_has() -> None:
    blind = look(("?", "request_vote", BALLOT), ("!", "request_vote", {"term": 1, "yes\x1b[31m": True}))
    assert blind == (
        NotJudged(
            what=MessageView.VOTE.value,
            instead="a reply to request_vote has term, yes\x1b[31m",
            oracles=("one_vote",),
            missing=("vote_granted",),
        ),
    )


def test_a_run_tells_it_once_and_harmlessly() -> None:
    blind = (
        NotJudged(what=MessageView.VOTE.value, instead="ask\x1b[31m", oracles=("elected", "one_vote")),
        NotJudged(what=MessageView.APPEND.value, instead="ask\x1b[31m", oracles=("log_matching", "elected")),
    )
    lines = UncheckedSummary([blind, (), blind]).lines()
    assert lines[0] == "3 checks skipped data that raftkit cannot interpret, in 2 of 3 runs"
    assert lines[1] == "  checks  elected, one_vote, log_matching"
    assert lines[3:5] == [f"  wanted  {MessageView.VOTE.value}", f"  wanted  {MessageView.APPEND.value}"]
    assert "\x1b" not in "".join(lines)
    assert UncheckedSummary([()]).lines() == []


def test_another_name_in_every_run_is_told_a_few_times() -> None:
    many = [(NotJudged(what="w", instead=f"methods called m{n}", oracles=("elected",)),) for n in range(1000)]
    assert len(UncheckedSummary(many).lines()) == MOST_TOLD + 3


def test_an_app_is_not_told_to_name_messages_that_are_not_decoded() -> None:
    run = NotJudged(what="w", instead="x", oracles=("elected",), missing=("success",), methods=("bytes",))
    [advice] = [line for line in UncheckedSummary([(run,)]).lines() if line.startswith("  try")]
    assert "`decode`" in advice


def test_messages_that_are_not_understood_get_one_paragraph() -> None:
    seen = {"x": ("ask", "tell"), "y": ("tell", "move"), "Heartbeat has Id": ()}
    runs = [
        (NotJudged(what="w", instead=text, oracles=("elected",), missing=("success",), methods=methods),)
        for text, methods in seen.items()
    ]
    assert UncheckedSummary([*runs, ()]).lines() == [
        "1 check skipped data that raftkit cannot interpret, in 3 of 4 runs",
        "  checks  elected",
        "  seen    methods named ask, tell, move",
        "  seen    Heartbeat has Id",
        "  wanted  w",
        "  try     no name was found for success; to declare one, add this line to the class: "
        'rpc_names = {"your_name": "success"}',
        '  try     if a reply has an enum, name the value that means yes: "your_field:ok": "success"',
    ]


@pytest.mark.parametrize(
    ("language", "line"),
    [("Python", 'to the class: rpc_names = {"your_name": "term"}'), ("Go", "above `type Raft struct`: //raftkit:names YourName=Term")],
)  # fmt: skip
def test_its_author_is_told_what_to_write_and_where(language: str, line: str) -> None:
    blind = NotJudged(what="w", instead="i", oracles=("elected",), missing=("term",), language=language)
    assert UncheckedSummary([(blind,)]).lines()[-1].endswith(line)


def test_what_oracles_need_is_said_by_all_of_them() -> None:
    assert {name for name, make in ORACLES.items() if make().needs} >= {"elected", "one_vote", "log_matching"}


def test_readable_entries_are_not_blamed_for_a_request_without_its_index() -> None:
    sight = UnreadableMessages({"log_matching": (MessageView.APPEND,)})
    history = History().start(0, "a", 1, 1)
    history.send(0, 1, "append_entries", term=1, logs=[{"index": 1, "term": 1, "command": "a"}])
    for event in history.events:
        sight(event)
    (blind,) = sight.not_judged
    assert (blind.instead, blind.missing) == (
        "append_entries has term, logs",
        ("prev_log_index", "prev_log_term"),
    )


def test_the_advised_line_makes_two_replies_with_one_key_readable(tmp_path: Path) -> None:
    text = re.sub(r"\b(vote_granted|success)\b", "result", REFERENCE)
    advice = UncheckedSummary([run(tmp_path, text, "TestBasicAgree2B").not_judged]).lines()[-1]
    line = advice.partition("to the class: ")[2]
    assert line == 'rpc_names = {"vote.result:true": "vote_granted", "append.result:true": "success"}'
    result = run(tmp_path, text.replace("class Raft:", f"class Raft:\n    {line}\n"), "TestRejoin2B")
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ())


@pytest.mark.parametrize("is_rejected", [False, True])
def test_a_declared_flag_may_say_the_opposite(is_rejected: bool) -> None:
    names = NameTranslator()
    names.tell({"append.reject:false": "success"})
    assert names.reply("append_entries", {"term": 1, "reject": is_rejected})["success"] is not is_rejected


@pytest.mark.parametrize(
    ("message", "name", "key"),
    [
        ({"term": 1, "batch": []}, "entries", "batch"),
        ({"term": 1, "rejected": False}, "success", "append.rejected:false"),
        ({"term": 1, "leader": 0, "prv_log_idx": 0}, "prev_log_index", "prv_log_idx"),
        ({"term": 1, "leader_id": 0}, "leader_commit", None),
        ({"kind": "append", "stamp": 1, "sender": []}, "entries", None),  # only an adapter's own keys
        ({"term": 1, "one": True, "other": True}, "success", None),
        ({"term": 1, '"; evil()': True}, "success", None),
    ],
)
def test_a_hint_has_the_real_key_if_only_one_fits(message: dict, name: str, key: str | None) -> None:
    assert likely_keys(message, ("term", name)).get(name) == key


def test_a_hint_has_the_real_method_if_only_one_fits() -> None:
    methods = ["vote_req", "vote_resp", "pre_vote", "replicate", "push_entries"]
    assert likely_method(methods, "request_vote") == {"request_vote": "vote_req"}
    assert likely_method(methods, "append_entries") == {}


@pytest.mark.parametrize(("term", "words"), [("1", "term is a string"), (1.0, "term is a float"), (1, "")])
def test_a_number_of_another_type_is_named(term: object, words: str) -> None:
    sight = UnreadableMessages(NEEDS)
    sight(RpcSent(0, 1, 0, 1, "request_vote", 9, {"term": term}))
    text = "\n".join(UncheckedSummary([sight.not_judged]).lines())
    assert words in text if words else "convert" not in text
