"""Rafts with plain sockets, and what the faults of a test do to connections and datagrams."""

from pathlib import Path

import pytest
from app_runs import AGREE, printed, run_steps, write_adapter
from socket_rafts import BUGS, NETWORKS, socket_raft

from raftkit.errors import ContractError
from raftkit.model import Verdict
from raftkit.trace import RpcSent, read_trace

pytestmark = pytest.mark.slow
FAULTS = (
    AGREE,
    "disconnect: 0",
    "sleep: 1s",
    "connect: 0",
    "restart: 1",
    "connect: 1",
    AGREE.replace("101", "102"),
)


@pytest.mark.nightly
@pytest.mark.parametrize("network", NETWORKS)
def test_a_correct_raft_passes_every_check_and_repeats(child, tmp_path, network):
    first, second = (run_steps(child, socket_raft(tmp_path, network), *FAULTS) for _ in range(2))
    assert first.verdict is Verdict.PASSED, first.failure
    assert (first.not_judged, first.warnings, first.remarks) == ((), (), ())
    assert first.trace_digest == second.trace_digest
    methods = {each.method for each in read_trace(Path(first.trace_file)) if type(each) is RpcSent}
    assert methods == {"request_vote", "append_entries"}


@pytest.mark.parametrize("mode", [{"isolate": True, "apart": True}, {"race": True}])
@pytest.mark.sandbox
def test_connections_work_in_other_modes(child, tmp_path, mode):
    result = run_steps(child, socket_raft(tmp_path, "tcp"), *FAULTS, **mode)
    assert result.verdict is Verdict.PASSED, result.failure


@pytest.mark.parametrize("network", ["streams", "udp"])
def test_the_oracles_read_the_messages(child, tmp_path, network):
    result = run_steps(child, socket_raft(tmp_path, network, BUGS["commits_alone"]), AGREE)
    assert result.failure.kind == "CommittedWithoutMajority"


@pytest.mark.parametrize(("network", "mark"), [("tcp", "is_response"), ("udp", "back")])
def test_a_reply_may_repeat_its_request(child, tmp_path, network, mark):
    echo = f"""
def handle(self, message, usual=Node.handle):
    if message.get({mark!r}):
        return usual(self, message | dict(type="vote_reply" if "vote_granted" in message else "append_reply"))
    return message | usual(self, message) | dict(type=message["type"], {mark}=True)
Node.handle = handle
def main(me: int"""
    result = run_steps(child, socket_raft(tmp_path, network, {"def main(me: int": echo}), AGREE, "sleep: 1s")
    assert result.verdict is Verdict.PASSED, result.failure


def test_a_free_port_is_not_in_use(child, tmp_path):
    bind = "own.bind(addresses[me])"
    more = "; (kept := socket.socket()).bind(('', 0)); [socket.socket().bind(('', 0)) for _ in range(0 if me else 6000)]"
    assert (
        run_steps(child, socket_raft(tmp_path, "udp", {bind: bind + more}), AGREE).verdict is Verdict.PASSED
    )


def test_another_format_needs_decode(child, tmp_path):
    as_repr = {
        "json.dumps(message)": "repr(message)",
        "json.dumps(reply)": "repr(reply)",
        "json.loads(data)": "eval(data)",
    }
    blind = run_steps(child, socket_raft(tmp_path, "udp", as_repr), AGREE)
    assert blind.verdict is Verdict.PASSED
    assert blind.not_judged
    assert any("`decode`" in each for each in blind.warnings)
    write_adapter(tmp_path, "def decode(self, data): return __import__('ast').literal_eval(data.decode())")
    seeing = run_steps(child, tmp_path, AGREE)
    assert (seeing.verdict, seeing.not_judged, seeing.warnings) == (Verdict.PASSED, (), ())


def test_a_command_that_fits_no_datagram_leaves_its_test_out(child, tmp_path):
    write_adapter(
        socket_raft(tmp_path, "udp"), "def submit(self, word, usual=submit): usual(self, word * 9999)"
    )
    assert run_steps(child, tmp_path, AGREE).verdict is Verdict.NOT_APPLICABLE


@pytest.mark.nightly
def test_elections_need_no_log(child, tmp_path):
    socket_raft(tmp_path, "udp", {"self.commit_index": "self.safe", "vote_granted": "yes"})
    result = run_steps(child, tmp_path, "check_one_leader")
    assert result.verdict is Verdict.PASSED
    assert "commit index = (not read)" in result.app_variables
    with pytest.raises(ContractError, match="does not find the app's commit index"):
        run_steps(child, tmp_path, AGREE)


COUNTING = """\
import json, socket, sys, time
term, role, me, kind = 0, "follower", int(sys.argv[1]), socket.KIND
log, commit_index = [], 0
own = listener = socket.socket(type=kind)
own.bind(("", 5000 + me))
if kind == socket.SOCK_STREAM:
    own.listen()
    own = own.accept()[0] if me else own
while me:
    print(json.loads(own.recv(999) or sys.exit())["number"])
for attempt in range(2):
    try:
        client = socket.socket(type=kind)
        client.connect(("localhost", 5001))
        for number in range(100):
            time.sleep(0.01)
            client.send(json.dumps({"number": number}).encode())
        print(client.recv(1))
    except OSError as error:
        print(type(error).__name__)
"""


def counted(child, folder, kind, *steps, **mode):
    (folder / "node.py").write_text(COUNTING.replace("KIND", kind))
    write_adapter(folder, "saves = True")
    result = run_steps(child, folder, *steps, servers=2, **mode)
    return printed(result, 0), [*map(int, printed(result, 1))]


WEATHER = (
    "network: unreliable",
    "duplicate: {}",
    "sleep: 500ms",
    "disconnect: 1",
    "sleep: 1s",
    "connect: 1",
    "sleep: 2s",
)


def test_a_connection_keeps_each_message_and_their_order_until_a_crash(child, tmp_path):
    errors, numbers = counted(child, tmp_path, "SOCK_STREAM", *WEATHER, "crash: 1", "sleep: 1s")
    assert numbers == list(range(100))
    assert errors == ["b''", "ConnectionRefusedError"]


def test_datagrams_are_lost_late_and_repeated(child, tmp_path):
    _, numbers = counted(child, tmp_path, "SOCK_DGRAM", *WEATHER)
    assert numbers != sorted(numbers)
    assert len(set(numbers)) < min(100, len(numbers))


@pytest.mark.parametrize(("call", "named"), [
    ("socket.socket(socket.AF_UNIX)", "AF_UNIX"),
    ("os.set_blocking(own.fileno(), False)", "os.set_blocking"),
    ("(two := socket.socket(type=own.type)).setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1); two.bind(addresses[me])", "one port"),
    ("own.dup()", "socket.dup"),
    ("own.recv(1, socket.MSG_OOB)", "MSG_OOB"),
    ("own.sendto(b'', ('127.255.255.255', 5001))", "broadcast"),
    ("select.epoll().register(own, 1 << 31)", "EPOLLET"),
    ("select.select([5], [], [])", "a file or a pipe"),
])  # fmt: skip
def test_a_call_that_is_not_simulated_is_named_even_if_the_app_catches_everything(
    child, tmp_path, call, named
):
    bind = "own.bind(addresses[me])"
    socket_raft(tmp_path, "udp", {bind: f"{bind}\n    with suppress(Exception): {call}"})
    with pytest.raises(ContractError, match=named):
        run_steps(child, tmp_path, AGREE)
