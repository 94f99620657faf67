"""A missing await, a blocking call, an error in a TaskGroup and a check before an await each lead to their line."""

from pathlib import Path

import pytest
from watching import marked, watch

from raftkit.model import SECOND, CodeBasis, Failure, Limits
from raftkit.report.failure.short_failure import Detail, cause_and_code
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

SOURCE = (impls_dir() / "reference_asyncio" / "raft.py").read_text()
SEND = 'await self._peers[follower.number].call_async("append_entries", args)'
ASK = 'await self._peers[peer].call_async("request_vote", args)'
APPEND = "self.log.append([Entry(self.current_term, command)])"
NEVER_APPLIES = ("await apply_ch.put_async(", "id(")


def failure_of(folder: Path, test: str, *edits: tuple[str, str], methods: str = "") -> Failure:
    text = SOURCE.replace("import random", "import queue, random, time")
    for old, new in edits:
        assert old in text
        text = text.replace(old, new)
    (folder / "raft.py").write_text(text + methods)
    return watch(folder / "raft.py", test, folder, limits=Limits(test_ns=15 * SECOND)).blamed()


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("old", "new", "line"),
    [
        ("await apply_ch.put_async(", "apply_ch.put_async(", "apply_ch.put_async("),
        (
            'asyncio.create_task(self._apply(apply_ch), name="applier")',
            "None; self._apply(apply_ch)",
            "self._apply(",
        ),
        ("def _stand_for_election", "async def _stand_for_election", "self._stand_for_election()"),
        ("def _count_vote", "async def _count_vote", "self._count_vote("),
        ("def _save", "async def _save", "self._save()"),
    ],
)
def test_a_missing_await_is_the_cause_of_the_missing_step(tmp_path, old, new, line):
    failure = failure_of(tmp_path, "TestRestart", (old, new))
    assert failure.explanation.cause == "never_awaited", failure.explanation.broken_by
    assert line in marked(failure)


def test_a_coroutine_that_is_taken_for_its_result_gets_advice(tmp_path):
    failure = failure_of(tmp_path, "TestAgree", (ASK, ASK.removeprefix("await ")))
    assert (failure.kind, "`await`" in failure.advice) == ("AttributeError", True)


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("statement", "words"), [("asyncio.sleep(0)", ["never awaited"]), ("time.sleep(0.001)", [])]
)
def test_a_harmless_mistake_is_not_blamed_for_another_bug(tmp_path, statement, words):
    failure = failure_of(tmp_path, "TestAgree", NEVER_APPLIES, (APPEND, f"{statement}; {APPEND}"))
    assert failure.explanation.cause not in ("never_awaited", "event_loop_blocked")
    assert all(word in text for word, text in zip(words, failure.explanation.also_seen, strict=True))


@pytest.mark.parametrize(
    ("old", "new", "remedy"),
    [
        (SEND, 'self._peers[follower.number].call("append_entries", args)', "call_async"),
        (ASK, 'self._peers[peer].call("request_vote", args)', "call_async"),
        ("await follower.wakes.wait()", "time.sleep(0.1)", "asyncio.sleep"),
        ("await self._to_apply.get()", "queue.Queue().get()", "to_thread"),
    ],
)
def test_a_blocking_call_is_marked_instead_of_the_tasks_that_it_holds_up(tmp_path, old, new, remedy):
    failure = failure_of(tmp_path, "TestOldLeader", (old, new))
    assert failure.explanation.cause == "event_loop_blocked", (failure.summary, failure.explanation.broken_by)
    assert (new in marked(failure), remedy in failure.advice, failure.explanation.waits) == (True, True, ())
    assert remedy in "".join(cause_and_code(failure, "", 2, 80, Detail(has_advice=False)))


def test_an_error_in_nested_task_groups_is_shown_at_its_line(tmp_path):
    methods = """
    async def _nest(self, depth):
        async with asyncio.TaskGroup() as group:
            group.create_task(self._nest(depth - 1) if depth else self._divide(0))
    async def _divide(self, count):
        return 1 / count
    """
    failure = failure_of(tmp_path, "TestAgree", (APPEND, "await self._nest(1)"), methods=methods)
    exception = failure.any_evidence.exception
    assert (exception.message, exception.values) == ("ZeroDivisionError: division by zero", "count = 0")
    assert (failure.kind, marked(failure), failure.advice) == ("ExceptionGroup", "return 1 / count", "")


@pytest.mark.parametrize("wait", ["asyncio.sleep(3 * (command == 7))", "self._nap(command)"])
def test_a_check_that_goes_stale_in_a_callee_is_to_be_repeated_there(tmp_path, wait):
    methods = f"""
    async def _take(self, command):
        await {wait}
        {APPEND}
        return self.log.last_index, self.current_term, True
    async def _nap(self, command):
        await asyncio.sleep(3 * (command == 7))
    """
    failure = failure_of(
        tmp_path, "TestDeposedInStart", (APPEND, "return await self._take(command)"), methods=methods
    )
    assert (failure.code.basis, marked(failure)) == (CodeBasis.STALE, APPEND)


def test_a_candidate_that_waits_in_a_callee_is_to_check_there_before_it_leads(tmp_path):
    count = "    def _count_vote(self, voter: int) -> None:\n"
    failure = failure_of(
        tmp_path,
        "TestAgree",
        ("self._count_vote(self._me)", "self._votes.add(self._me)"),
        ("self._count_vote(peer)", "await self._count_vote(peer)"),
        ("if reply.vote_granted:", "if reply.vote_granted and self.role == CANDIDATE:"),
        (count, count.replace("def", "async def") + "        await asyncio.sleep(1)\n"),
        ("            task.cancel()", '            "request_vote" in task.get_name() or task.cancel()'),
    )
    assert (failure.code.basis, failure.code.function) == (CodeBasis.STALE, "_count_vote")
