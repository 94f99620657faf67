"""A Raft that is stuck is shown as a chain of waits."""

import pytest
from watching import edited, watch

from raftkit.model import Failure
from raftkit.worlds.python.recorder import _recorder

pytestmark = pytest.mark.slow

QUEUE = (
    "        self._is_dead = False\n",
    "        self._is_dead = False\n        self._heard = __import__('queue').Queue(1)\n",
)
HANDLER = "    def append_entries(self, args: AppendEntriesArgs) -> AppendEntriesReply:\n"
APPLIER = '        threading.Thread(target=self._run_applier, name="applier", daemon=True).start()\n'
PUT = "                self._apply_ch.put(message)"


def links(failure: Failure) -> list[str]:
    return [f"{link.function} {link.text}" for link in failure.explanation.waits[0].chain]


def test_handlers_that_wait_for_a_reader_that_has_ended_are_one_line(tmp_path):
    raft = edited(
        tmp_path,
        QUEUE,
        (APPLIER, f"{APPLIER}        threading.Thread(target=self._listen).start()\n"),
        (
            HANDLER,
            f"    def _listen(self):\n        self._heard.get()\n\n{HANDLER}        self._heard.put(1)\n",
        ),
    )
    failure = watch(raft, "TestAgree", tmp_path).blamed()
    (waiting,) = failure.explanation.waits
    assert (waiting.is_handler, waiting.text, waiting.count > 1) == (True, "self._heard.put(1)", True)
    assert links(failure)[0].startswith("_listen should read self._heard, but has ended")
    assert all(fact.is_background for fact in failure.fields)


@pytest.mark.parametrize("is_recording_full", [False, True])
def test_the_service_is_a_link_while_it_calls_snapshot(tmp_path, monkeypatch, is_recording_full):
    if is_recording_full:
        monkeypatch.setattr(_recorder, "MOST_RECORDED_BYTES", 5_000)
    loop = f"            for message in messages:\n{PUT}"
    raft = edited(tmp_path, (loop, "    " + loop.replace("\n", "\n    ")))
    run = watch(raft, "2D::TestSnapshotBasic2D", tmp_path)
    assert run.recording.is_complete is not is_recording_full
    assert links(run.blamed()) == [
        "_run_applier holds self._lock, and waits to send on self._apply_ch at",
        "service (calling snapshot) should read self._apply_ch, but waits for self._lock at",
    ]


def test_a_chain_follows_a_call_to_its_handler(tmp_path):
    call, lock = "        reply = self._peers[peer].call(method, args)\n", "        with self._lock:\n"
    raft = edited(
        tmp_path, (call + lock, f"{lock}    {call}"), (HANDLER, f"{HANDLER}        time.sleep(1000)\n")
    )
    waits = watch(raft, "TestAgree", tmp_path).blamed().explanation.waits
    holder, handler = next(each.chain for each in waits if each.chain)
    assert (holder.function, handler.function[2:]) == ("_run_call", "'s append_entries")


def test_idle_threads_are_not_stuck(tmp_path):
    failure = watch(edited(tmp_path, (PUT, "                pass")), "TestAgree", tmp_path).blamed()
    assert failure.explanation.waits == ()


COLLECTOR = """    def _collect(self):
        answers = __import__("queue").Queue()
        threading.Thread(target=self._ask, args=(answers,)).start()
        answers.get()

    def _ask(self, answers):
        if {}:
            answers.put(1)

    def poll(self, args):
        self._never.wait()

"""


@pytest.mark.parametrize(
    ("asking", "doing"),
    [("self._peers[self._others[0]].call('poll', 0)", "waits for a reply"), ("self._is_dead", "has ended")],
)
def test_a_loop_that_waits_for_its_own_requests_is_stuck(tmp_path, asking, doing):
    raft = edited(
        tmp_path,
        (QUEUE[0], f"{QUEUE[0]}        self._never = threading.Event()\n"),
        (HANDLER, COLLECTOR.format(asking) + HANDLER),
        ("target=self._run_ticker", "target=self._collect"),
    )
    waits = watch(raft, "TestAgree", tmp_path).blamed().explanation.waits
    (loop,) = (each for each in waits if each.function == "_collect")
    assert loop.chain[0].text.startswith(f"sends on answers, but {doing}")
