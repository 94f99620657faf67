"""What a run must show before a test of an app is skipped, or its user is asked. No app runs here."""

from contextlib import nullcontext
from types import SimpleNamespace
from unittest.mock import Mock, call

import pytest
from msgspec.structs import replace

from raftkit.cluster._app_facts import AppFacts, Saving
from raftkit.errors import ContractError, RunFailed
from raftkit.model import SECOND, Failure, Verdict
from raftkit.runner.instruments.app import CompactionCheck
from raftkit.trace import RpcReplied, RpcSent, Started, Trace
from raftkit.worlds.messages import AppCompacted, AppEntryLost, AppLogCut, AppStarted, SetUpMistake

FIRST = AppStarted(
    0, 1, "", 0, seeks_saved_state=False, term=0, log_length=0, reads_own_file=False, reads_commands=False
)
AGAIN = replace(FIRST, incarnation=2)
CUT = AppLogCut(server=1, incarnation=1, length=2)


def facts_of(*outputs, trace=None):
    facts = AppFacts(trace or Mock(), lambda: 0)
    for output in outputs:
        facts.takers[type(output)](output)
    return facts


@pytest.mark.parametrize(
    ("starts", "saving"),
    [
        pytest.param([FIRST], Saving.UNCLEAR, id="no-restart"),
        pytest.param([FIRST, AGAIN], Saving.NO, id="comes-back-empty"),
        pytest.param([FIRST, replace(AGAIN, reads_own_file=True)], Saving.NO, id="reads-only-its-output"),
        pytest.param([FIRST, replace(AGAIN, term=1)], Saving.NO, id="has-heard-the-term"),
        pytest.param([FIRST, replace(AGAIN, term=1, reads_own_file=True)], Saving.YES, id="term"),
        pytest.param([FIRST, replace(AGAIN, log_length=1, seeks_saved_state=True)], Saving.YES, id="log"),
        pytest.param([replace(FIRST, seeks_saved_state=True), AGAIN], Saving.UNCLEAR, id="looks-in-vain"),
        pytest.param([FIRST, replace(AGAIN, reads_commands=True)], Saving.UNCLEAR, id="reads-in-vain"),
    ],
)
def test_what_restarts_show(starts, saving):
    facts = facts_of(*starts)
    facts.saving = facts.shown_saving
    assert (facts.saving, facts.saves) == (saving, saving is not Saving.NO)


@pytest.mark.parametrize("seeks", [False, True])
def test_an_app_seems_to_save_if_it_seeks_a_file(seeks):
    assert facts_of(replace(FIRST, seeks_saved_state=seeks)).saves is seeks


@pytest.mark.parametrize(
    ("restarts", "has_loaded"),
    [
        ([], False),
        ([replace(AGAIN, log_length=1)], False),
        ([replace(AGAIN, term=1, reads_own_file=True)], False),
        ([replace(AGAIN, log_length=1, reads_own_file=True)], True),
        ([replace(AGAIN, log_length=1, seeks_saved_state=True)], True),
    ],
)
def test_only_a_log_from_a_file_shows_a_late_load(restarts, has_loaded):
    assert facts_of(FIRST, *restarts).has_loaded_log is has_loaded


@pytest.mark.parametrize(
    ("outputs", "kind", "question"),
    [
        ([], "NoLeader", ""),
        ([AGAIN], "NoLeader", "save"),
        ([replace(AGAIN, term=1, reads_own_file=True)], "NoLeader", ""),
        ([CUT], "NoLeader", "compacts"),
        ([CUT], "VotedTwice", ""),
        ([CUT, replace(CUT, length=None)], "NoLeader", ""),
    ],
)
def test_the_user_is_asked_only_what_the_failure_depends_on(outputs, kind, question):
    facts = facts_of(FIRST, *outputs)
    facts.saving = Saving.UNCLEAR
    with pytest.raises(ContractError, match=question) if question else nullcontext():
        facts.refuse_if_in_doubt(Verdict.FAILED, Failure(kind=kind, summary=""))


@pytest.mark.parametrize(
    ("saving", "verdict", "failure"),
    [
        (Saving.YES, Verdict.FAILED, Failure(kind="NoLeader", summary="")),
        (Saving.UNCLEAR, Verdict.PASSED, None),
    ],
)
def test_a_declaration_or_a_pass_leaves_no_question_about_saving(saving, verdict, failure):
    facts = facts_of(FIRST, AGAIN)
    facts.saving = saving
    facts.refuse_if_in_doubt(verdict, failure)


@pytest.mark.parametrize(
    ("accepted", "kind", "is_asked"),
    [(False, "NoLeader", True), (True, "NoLeader", False), (False, "VotedTwice", False)],
)
def test_a_doubt_about_the_set_up_ends_with_an_accepted_command_or_an_unsafe_step(accepted, kind, is_asked):
    trace = Trace()
    facts = facts_of(FIRST, SetUpMistake(0, 1, False, "no command arrives", "", "", ""), trace=trace)
    trace.emit(Started(0, 0, 1, 1, 1, accepted))
    with pytest.raises(ContractError, match="no command arrives") if is_asked else nullcontext():
        facts.refuse_if_in_doubt(Verdict.FAILED, Failure(kind=kind, summary=""))


@pytest.mark.parametrize(
    ("saving", "restarts", "kind", "verdict"),
    [
        (Saving.LOADS_LATE, [AGAIN], "TestLimitExceeded", Verdict.NOT_APPLICABLE),
        (Saving.LOADS_LATE, [AGAIN], "NoLeader", Verdict.FAILED),
        (Saving.LOADS_LATE, [], "TestLimitExceeded", Verdict.FAILED),
        (Saving.YES, [AGAIN], "TestLimitExceeded", Verdict.FAILED),
    ],
)
def test_waiting_for_late_loads_excuses_only_the_time_limit(saving, restarts, kind, verdict):
    facts = facts_of(FIRST, *restarts)
    facts.saving = saving
    assert facts.unless_delayed(Verdict.FAILED, Failure(kind=kind, summary=""))[0] is verdict


@pytest.mark.parametrize(
    ("output", "verdict"),
    [
        (AppEntryLost(server=0, incarnation=1, position=1, command=""), Verdict.FAILED),
        (AppCompacted(server=0, incarnation=1), Verdict.NOT_APPLICABLE),
    ],
)
def test_a_lost_entry_or_a_compaction_leaves_no_question_about_another_log(output, verdict):
    facts = facts_of(FIRST, CUT)
    with pytest.raises(RunFailed) as end:
        facts.takers[type(output)](output)
    assert (end.value.verdict, facts.cut_logs) == (verdict, {})


def test_a_cut_before_any_server_is_up_is_ignored():
    assert not facts_of(CUT).cut_logs


def request(index=3, term=1, **fields):
    usual = {"sent_ns": SECOND, "is_snapshot": False, "is_accepted": True}
    return SimpleNamespace(**usual | {"append": SimpleNamespace(prev_index=index, prev_term=term)} | fields)


SENT, SENT_BY_OTHER = (RpcSent(SECOND, 1, source, 2, "Append", 0, {}) for source in (1, 0))
REPLIED = Mock(RpcReplied, call=1, target=1)


@pytest.mark.parametrize(
    ("event", "known", "has_compacted"),
    [
        pytest.param(SENT, request(), True, id="counts-more-than-it-has"),
        pytest.param(SENT, request(index=2), False, id="counts-what-it-has"),
        pytest.param(SENT, request(term=0), False, id="lacks-the-term"),
        pytest.param(SENT, request(sent_ns=1), False, id="made-before-the-cut"),
        pytest.param(SENT, request(is_snapshot=True, append=None), True, id="snapshot"),
        pytest.param(SENT_BY_OTHER, request(is_snapshot=True, append=None), False, id="snapshot-of-another"),
        pytest.param(REPLIED, request(), True, id="accepts"),
        pytest.param(REPLIED, request(is_accepted=False), False, id="refuses"),
        pytest.param(REPLIED, None, False, id="forgotten-call"),
    ],
)
def test_which_messages_confirm_a_compaction(event, known, has_compacted):
    cluster = Mock(app=facts_of(FIRST, CUT))
    CompactionCheck(cluster, SimpleNamespace(calls={0: request(index=0), 1: known}))
    hear = cluster.trace.subscribe.call_args.args[0]
    hear(replace(SENT_BY_OTHER, call=0))
    with pytest.raises(RunFailed, match="has compacted") if has_compacted else nullcontext():
        hear(event)


def test_the_lowest_index_of_all_requests_shows_how_the_app_counts():
    cluster = Mock(app=facts_of(FIRST, CUT))
    calls = {0: request(index=0), 2: request(index=-1), 1: request(index=2)}
    CompactionCheck(cluster, SimpleNamespace(calls=calls))
    hear = cluster.trace.subscribe.call_args.args[0]
    hear(replace(SENT_BY_OTHER, call=0))
    hear(replace(SENT_BY_OTHER, call=2))
    with pytest.raises(RunFailed, match="has compacted"):
        hear(SENT)


def test_only_a_crashed_server_with_a_cut_log_is_restarted_to_show_why():
    cluster = Mock(app=facts_of(FIRST, CUT, replace(CUT, server=2)), n=3, is_alive=lambda server: server == 2)
    with CompactionCheck(cluster, Mock()).deciding(Mock()):
        pass
    assert cluster.restart.mock_calls == [call(1)]
    assert cluster.connect.mock_calls == [call(0), call(1), call(2)]
