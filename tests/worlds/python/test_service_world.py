"""A key/value server and a clerk in the Python world: what is seen of them, and each way to break the contract."""

import textwrap
from zlib import crc32

import msgspec
import pytest

from raftkit.errors import ContractError
from raftkit.support.processes import frames
from raftkit.worlds.messages import (
    Answer,
    ApplyMessage,
    ApplySeen,
    CreateServer,
    DeliverRequest,
    Invoke,
    Role,
    RpcReply,
    RpcRequest,
    SaveDone,
    SnapshotSeen,
    StartSeen,
)
from raftkit.worlds.python import check_implementation
from raftkit.worlds.sandbox._messages import Advanced
from raftkit.worlds.sandbox._output_validation import InvalidOutput, OutputValidator

pack = msgspec.msgpack.encode
SECOND = 1_000_000_000
RAFT = """
import json, threading
from raftkit.contract import ApplyMsg
class Raft:
    def __init__(self, peers, me, persister, apply_ch): self.apply_ch, self.index = apply_ch, 0
    def get_state(self): return 2, True
    def kill(self): print("raft killed")
    def snapshot(self, index, snapshot): pass
    def commit(self, command):
        self.index += 1
        return ApplyMsg(True, json.loads(json.dumps(command)), self.index)
    def start(self, command):
        threading.Thread(target=self.apply_ch.put, args=(self.commit(command),)).start()
        return self.index, 2, True
"""
ASYNC_START = """
async def start(self, command):
    import asyncio
    self.task = asyncio.create_task(self.apply_ch.put_async(self.commit(command)))
    return self.index, 2, True
"""
SERVICE = """
import dataclasses, enum, threading, time, typing, uuid, msgspec
class Kind(enum.Enum): PUT = "put"
class Pair(typing.NamedTuple): key: str; value: bytes
class Struct(msgspec.Struct, kw_only=True): kind: Kind
class Plain:
    def __eq__(self, other): return type(other) is Plain
@dataclasses.dataclass(frozen=True)
class Op: key: str; more: typing.Any = None
class Clerk:
    def __init__(self, servers): self.servers = servers
    def get(self, key): return self.servers[0].call("ask", key)
    def put(self, key, value):
        while self.servers[0].call("ask", key) is None: pass
    def append(self, key, value): self.servers[0].call(key, value)
class KVServer:
    def __init__(self, raft, apply_ch, persister, max_raft_state):
        self.raft, self.apply_ch, self.persister, self.lock = raft, apply_ch, persister, threading.Lock()
    def kill(self): pass
    def ask(self, key):
        self.raft.start(Op(key))
        message = self.apply_ch.get()
        self.raft.snapshot(message.command_index, b"state")
        return message.command.key.upper()
"""


def with_methods(text, methods):
    return text + textwrap.indent(textwrap.dedent(methods), "    ")


@pytest.fixture
def service(tmp_path, hand_for):
    """One server, and a clerk as machine 1. The arguments are further methods of the two classes."""

    def make(kv="", raft=""):
        (tmp_path / "raft.py").write_text(with_methods(RAFT, raft))
        (tmp_path / "kv.py").write_text(with_methods(SERVICE, kv))
        world = hand_for(tmp_path / "kv.py")
        world.world.send(CreateServer(1, 0, 1, 1, b"", b"", role=Role.KV_SERVER))
        world.world.send(CreateServer(2, 1, 1, 1, b"", b"", role=Role.CLERK, peers=(0,)))
        world.run()
        return world

    return make


def call(world, method, *args):
    world.world.send(Invoke(world.call(), 1, method, pack(args)))
    return world.carry(world.run())


@pytest.mark.parametrize("raft", ["", ASYNC_START], ids=["threads", "asyncio"])
def test_the_world_sees_what_passes_between_service_and_raft(service, raft):
    request, started, applied, snapshot, reply, answer = call(service(raft=raft), "get", "a")
    command = pack('{"@":"kv:Op","key":"a","more":null}')
    assert (type(request), type(reply)) == (RpcRequest, RpcReply)
    assert started == StartSeen(0, 1, command, 1, 2, True)
    assert applied == ApplySeen(0, 1, 1, command)
    assert snapshot == SnapshotSeen(0, 1, 1, 5, crc32(b"state"))
    assert answer.value == pack("A")


@pytest.mark.parametrize(
    "command",
    [
        "None",
        "'12'",
        "('put', [1.5, 2**80, True], {'a': ()})",
        "{'@': 'tuple'}",
        "{1: {2}}",
        "Op('\\ud800', Op('b', Kind.PUT))",
        "[Pair('k', b'\\xff'), Struct(kind=Kind.PUT), Plain(), uuid.UUID(int=5)]",
    ],
)
def test_a_command_comes_back_equal_from_a_raft_that_keeps_only_json(service, command):
    world = service(f"""
        def ask(self, key):
            sent = {command}
            self.raft.start(sent)
            got = self.apply_ch.get().command
            return str(got == sent and type(got) is type(sent))
    """)
    assert call(world, "get", "a")[-1].value == pack("True")


def test_a_raft_may_put_in_its_constructor_and_add_commands_of_its_own(service):
    raft = "def __init__(self, peers, me, persister, apply_ch): apply_ch.put(ApplyMsg(True, 'no-op', 1))"
    world = service("def ask(self, key): return self.apply_ch.get().command", raft)
    assert call(world, "get", "a")[-1].value == pack("no-op")


@pytest.mark.parametrize(
    ("body", "raft", "said"),
    [
        ("pass", "", "server 0: the handler ask returned nothing"),
        ("return 5", "", "clerk 0: get() returned 5"),
        ("1 / 0", "", "server 0 raised ZeroDivisionError: division by zero in ask from C0"),
        ("while True: pass", "", "server 0: ask from C0 loops without ever waiting"),
        ("self.raft.start(Op('a', self.lock))", "", "command.more (Lock) cannot be sent"),
        ("self.raft.log", "", "a service uses only start, get_state and snapshot"),
        ("self.raft.snapshot(1, 'text')", "", "raft.snapshot takes an index and bytes, not 1 and str"),
        ("self.persister.save_raft_state(b'')", "", "the service saves with the persister"),
        ("self.raft.start(1)", "def start(self, command): return 1", "start() returned 1"),
        ("self.raft.start(1)", "async def start(self, command): 1 / 0", "ZeroDivisionError"),
        ("self.raft.snapshot(1, b'')", "del snapshot", "there is no method snapshot"),
    ],
)
def test_a_breach_is_reported_once(service, body, raft, said):
    world = service(f"def ask(self, key):\n    {body}", raft)
    call(world, "get", "a")
    world.run(for_ns=60 * SECOND)
    (raised,) = world.raised()
    assert said in raised.summary


def test_a_clerk_reaches_no_handler_of_the_raft(service):
    world = service()
    call(world, "append", "commit", "x")
    assert "clerk 0: call('commit', ...): there is no RPC handler 'commit'" in world.raised()[0].summary
    assert world.raised()[0].details == "public methods: ask"


def test_a_deadlock_is_followed_through_the_channel(service):
    kv = """
        def ask(self, key):
            with self.lock:
                threading.Thread(target=self.apply, name="kv applier").start()
                for _ in range(3): self.raft.start(1); time.sleep(0.1)
        def apply(self):
            while self.apply_ch.get():
                with self.lock: pass
    """
    raft = """
        lock = threading.Lock()
        def start(self, command):
            with self.lock: threading.Thread(target=self.apply, name="raft applier").start()
            return 1, 2, True
        def apply(self):
            with self.lock: self.apply_ch.put(self.commit("1"))
    """
    world = service(kv, raft)
    call(world, "get", "a")
    world.run(for_ns=2 * SECOND)
    names = {thread.name for thread in world.world.deadlock(certain=True)}
    assert names == {"ask from C0", "kv applier", "raft applier"}


@pytest.mark.parametrize("half", ["kv", "raft"])
def test_a_crash_kills_both_halves(service, half):
    world = service(**{half: f"def kill(self): raise KeyError('{half}')"})
    assert f"KeyError: '{half}' in kill()" in world.kill(0)[0].summary
    assert world.kill(1) == []


@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ("class Clerk:", "class Client:  # Clerk", "kv has no class Clerk"),
        ("def put(", "def Put(", "Clerk has no method put; should Put be called put?"),
        ("raft, apply_ch, persister, max_raft_state):", "peers, me):", "cannot call KVServer.__init__"),
        ("def kill(", "def stop(", "KVServer has no method kill"),
        ("def ask(", "async def ask(", "KVServer.ask is async"),
        ("import dataclasses,", "import nothing_like_it,", "kv.py cannot be imported"),
    ],
)
def test_a_service_out_of_shape_is_refused_before_any_test(tmp_path, old, new, said):
    (tmp_path / "kv.py").write_text(SERVICE)
    check_implementation(str(tmp_path))
    (tmp_path / "kv.py").write_text(SERVICE.replace(old, new))
    with pytest.raises(ContractError, match=said):
        check_implementation(str(tmp_path))


def test_the_raft_below_is_checked_too(tmp_path):
    (tmp_path / "kv.py").write_text(SERVICE)
    (tmp_path / "raft.py").write_text(RAFT.replace("def kill", "def end"))
    with pytest.raises(ContractError, match="Raft has no method kill"):
        check_implementation(str(tmp_path / "kv.py"))


def validate(output):
    validator = OutputValidator()
    validator.sent(CreateServer(1, 0, 1, 2, b"", b"", role=Role.KV_SERVER))
    validator.sent(CreateServer(2, 1, 1, 2, b"", b""))
    validator.sent(CreateServer(3, 2, 1, 2, b"", b"", role=Role.CLERK))
    validator.sent(Invoke(4, 2, "get", b""))
    validator.sent(DeliverRequest(5, 2, 0, "ask", b""))
    validator.check(frames.FrameReader(Advanced).feed(frames.encode(Advanced(0, 0, [output]))), 0, 0)


@pytest.mark.parametrize(
    ("true", "false"),
    [
        (StartSeen(0, 1, b"", 1, 1, True), StartSeen(0, 1, b"", 1 << 63, 1, True)),
        (StartSeen(0, 1, b"", -1, 1, False), StartSeen(2, 1, b"", 1, 1, True)),
        (ApplySeen(0, 1, 1, b""), ApplySeen(1, 1, 1, b"")),
        (ApplySeen(0, 1, 1, None, 5, 1), ApplySeen(0, 1, 1, None, -5, 1)),
        (SnapshotSeen(0, 1, 1, 5, 0), SnapshotSeen(0, 2, 1, 5, 0)),
        (ApplyMessage(1, 1, 1, b""), ApplyMessage(0, 1, 1, b"")),
        (SaveDone(0, 1, b"", None), SaveDone(2, 1, b"", None)),
        (RpcRequest(1, 2, 1, 0, "ask", b"", b""), RpcRequest(1, 0, 1, 2, "ask", b"", b"")),
        (Answer(4, 2, pack("value")), Answer(4, 2, pack(5))),
        (Answer(4, 2, pack(["value", 1, "OK"])), Answer(4, 2, pack(["value", -1, "OK"]))),
    ],
)
def test_an_isolated_service_is_not_believed(true, false):
    validate(true)
    with pytest.raises((frames.MalformedFrame, InvalidOutput)):
        validate(false)
