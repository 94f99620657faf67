"""raftkit reads the state of sound apps of many styles."""

import pytest
from app_runs import AGREE, changed_example, run_steps

from raftkit.model import Verdict

pytestmark = pytest.mark.slow

NEW_LEADER = [
    AGREE,
    "check_one_leader: {save: old}",
    "disconnect: old",
    AGREE.replace("all", "2"),
    "connect: old",
]
STEP_DOWN = '            self.current_term, self.voted_for, self.role = term, None, "follower"\n'
STYLES = {
    "numbers as roles": ({'"follower"': "FOLLOWER", '"candidate"': "2", '"leader"': "LEADER", "CALL_SECONDS =": "LEADER, FOLLOWER = 0, 1\nCALL_SECONDS ="}, ""),
    "a role with another name": ({"self.role": "self.job"}, ""),
    "a getter": ({"current_term": "epoch"}, "def term(self): return self.find('Node').epoch"),
    "a second list called log": ({"CALL_SECONDS =": "log = []\nCALL_SECONDS ="}, ""),
    "a lock of multiprocessing": ({"threading.Lock()": "__import__('multiprocessing').Lock()"}, ""),
    "a private number in a box": ({"self.current_term": "self.__term.value", "self.me = me": "self.me, self.__term = me, __import__('types').SimpleNamespace()"}, ""),
    "host names": ({"port(addresses[me])": "port('[::]:80')"}, "def address(self, i): return f'node{i}:80'"),
    "a module": ({}, "def argv(self): return ['python', '-m', 'node', self.me, *map(self.address, self.servers)]"),
    "threads that end with their calls": ({"except grpc.RpcError:": "except KeyError:"}, ""),
    "a busy main thread": ({"    node.run()": "    threading.Thread(target=node.run).start()\n    while True: pass"}, ""),
    "a prompt and a signal handler": ({"    node.run()": "    import signal; signal.signal(2, print)\n    threading.Thread(target=node.run).start()\n    input()"}, ""),
    "a dashboard": ({"    node.run()": "    grpc.insecure_channel('board:1').unary_unary('/a/b').future(b'').add_done_callback(id)\n    node.run()"}, "unreachable = ['board:1']"),
    "a client that waits for the commit": ({"            return pb.ClientReply(accepted=True)": "            index = len(self.log) - 1\n        while self.commit_index < index: time.sleep(0.05)\n        return pb.ClientReply()"}, ""),
    "a sleep between term and role": ({STEP_DOWN: f"            self.current_term = term\n            time.sleep(0.1 * (self.role == 'leader'))\n{STEP_DOWN}"}, ""),
    "a commit index that is too high during a save": ({"            self.advance_commit()\n            self.deadline": "            self.commit_index += 9\n            for _ in range(20): self.save()\n            self.commit_index -= 9\n            self.deadline"}, ""),
}  # fmt: skip


@pytest.mark.nightly
@pytest.mark.parametrize("style", STYLES)
def test_a_sound_app_passes(child, tmp_path, style):
    changed_example(tmp_path, "with_grpc", *STYLES[style])
    ask_often = ["start: {server: old, command: 5}", "sleep: 20ms"] * 15
    result = run_steps(child, tmp_path, *NEW_LEADER, *ask_often, "restart: old", "connect: old", AGREE)
    assert result.verdict is Verdict.PASSED, result.failure
    assert result.commits >= 3
    assert not result.not_judged
    assert len(result.warnings) == (style == "a busy main thread")


def test_a_request_that_hangs_holds_up_no_later_term(child, tmp_path):
    """The only server stands again after it has left its first client waiting for ever."""
    accept = '        with self.lock:\n            if self.role != "leader":'
    hang = "        if self.current_term == 1:\n            time.sleep(3); self.role = 'follower'; time.sleep(999)\n"
    result = run_steps(
        child, changed_example(tmp_path, "with_grpc", {accept: hang + accept}), AGREE, servers=1
    )
    assert result.verdict is Verdict.PASSED


def test_the_result_names_what_was_read(child, tmp_path):
    result = run_steps(child, changed_example(tmp_path, "with_grpc", *STYLES["a getter"]), AGREE)
    assert result.app_variables == (
        "term = the adapter's term(), role = Node.role, log = Node.log, commit index = Node.commit_index"
    )
