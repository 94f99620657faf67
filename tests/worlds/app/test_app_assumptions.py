"""What raftkit assumes about an app is declared, or confirmed by the run. Otherwise it asks."""

from contextlib import closing

import pytest
from app_runs import AGREE, changed_example, run_steps

from raftkit.errors import ContractError
from raftkit.model import NO_SAVING, NO_SNAPSHOTS, OTHER_SIZE
from raftkit.report.reported_result import faster_rows
from raftkit.runner.child.client import RunnerClient
from raftkit.trace import RpcSent, read_trace

PASSES, LOST = "passes", "CommittedEntryLost"
ASKS_SAVES, ASKS_COMPACTS, ASKS_ROLE = "saves = True", "compacts = False", "def is_leader(self)"
THREE_COMMANDS = [AGREE.replace("101", command) for command in "123"]
ACCEPT = "            return pb.AppendReply(term=self.current_term, success=True)"


@pytest.fixture
def ending(child, tmp_path):
    """Run a changed example, and return the kind of its failure, or the line for which raftkit asks."""

    def run(changes, adapter, steps, **mode):
        try:
            result = run_steps(
                child, changed_example(tmp_path, "with_grpc", changes, adapter), *steps, **mode
            )
        except ContractError as error:
            return next(
                (line for line in (ASKS_SAVES, ASKS_COMPACTS, ASKS_ROLE) if line in error.advice), str(error)
            )
        return result.failure.kind if result.failure else PASSES

    return run


def table(cases):
    return pytest.mark.parametrize(("changes", "adapter", "expected"), cases.values(), ids=cases)


# -- saving

NEVER_LOADS = {"os.path.exists(self.file)": "False"}
NEVER_SAVES = {"def save(self) -> None:": "def save(self):\n        return"}
IN_A_FOLDER = {
    'f"node{me}.json"': '"data/state"',
    "if os.path.exists(self.file):": "if not os.path.exists('data'):\n            os.mkdir('data'); self.save()\n        else:",
}  # fmt: skip
LOAD = "self.current_term, self.voted_for, self.log = json.load"
RESTARTS = [AGREE, "restart: all", AGREE.replace("101", "102")]


@pytest.mark.slow
@table({
    "no disk": (NEVER_LOADS | NEVER_SAVES, "", NO_SAVING),
    "files that are only output": (NEVER_LOADS, "", NO_SAVING),
    "many prints": (NEVER_LOADS | {"self.me = me": "self.me = me; print(7_000 * '\\n')"}, "", NO_SAVING),
    "a file without state": (NEVER_LOADS | {"self.me = me": "self.me = me; open('starts', 'a').close(); open('starts').close()"}, "", NO_SAVING),
    "a look at a package's version": (NEVER_LOADS | {"import json": "import json, importlib.metadata as m; m.version('grpcio')"}, "", NO_SAVING),
    "declared, and never loaded": (NEVER_LOADS, "saves = True", "ElectionSafetyViolated"),
    "declared to be missing": ({}, "saves = False", NO_SAVING),
    "loaded if a folder exists": (IN_A_FOLDER, "", PASSES),
    "only the log is loaded": (IN_A_FOLDER | {LOAD: "_, _, self.log = json.load"}, "", "VotedTwice"),
    "only the term is loaded": (IN_A_FOLDER | {LOAD: "self.current_term, self.voted_for, _ = json.load"}, "", "LeaderCompletenessViolated"),
    "read and dropped": (IN_A_FOLDER | {LOAD: "json.load"}, "", ASKS_SAVES),
    "sought and never written": (NEVER_SAVES, "", ASKS_SAVES),
    "a failure before any restart": (NEVER_SAVES | {"[-self.majority]": "[-1]"}, "", "CommittedWithoutMajority"),
    "another size": ({}, "cluster_size = 5", OTHER_SIZE),
})  # fmt: skip
def test_restarts_are_left_out_only_if_nothing_is_saved(ending, changes, adapter, expected):
    assert ending(changes, adapter, RESTARTS) == expected


def later(code):
    return NEVER_LOADS | {"    node.run()": f"    time.sleep(0.3)\n    if os.path.exists(node.file): {code}\n    node.run()"}  # fmt: skip


LOADS_LATE = later("node.current_term, node.voted_for, node.log = json.load(open(node.file))")


@pytest.mark.slow
@table({
    "sound": (LOADS_LATE, "", PASSES),
    "sound and declared": (LOADS_LATE, "saves = True", PASSES),
    "the term is forgotten": (later("_, _, node.log = json.load(open(node.file))"), "", "VotedTwice"),
    "output is read again after an election": (later("open(node.file).read(); node.current_term += 1"), "", NO_SAVING),
})  # fmt: skip
def test_a_restart_waits_for_a_late_load(ending, changes, adapter, expected):
    assert (
        ending(
            changes,
            adapter,
            [AGREE, "restart: 0", "connect: 0", "check_one_leader", "restart: all", RESTARTS[-1]],
        )
        == expected
    )


@pytest.mark.slow
@table({
    "writes": (NEVER_LOADS, "", True),
    "writes only at its start": (NEVER_LOADS | NEVER_SAVES | {"self.me = me": "self.me = me; open('pid', 'w').close()"}, "", False),
    "declared": (NEVER_LOADS, "saves = False", False),
})  # fmt: skip
def test_files_that_are_never_loaded_get_a_warning(child, tmp_path, changes, adapter, expected):
    result = run_steps(child, changed_example(tmp_path, "with_grpc", changes, adapter), *RESTARTS)
    assert result.failure.kind == NO_SAVING
    assert any(ASKS_SAVES in each for each in result.warnings) == expected


@pytest.mark.slow
def test_a_pass_needs_no_question(ending):
    assert ending(NEVER_SAVES, "", ["restart: 0", "sleep: 10ms"]) == PASSES


@pytest.mark.slow
def test_the_first_test_of_a_process_ends_like_the_second(tmp_path):
    changed_example(tmp_path, "with_grpc", NEVER_LOADS | NEVER_SAVES)
    with closing(RunnerClient()) as fresh:
        first, second = (run_steps(fresh, tmp_path, *RESTARTS) for _ in range(2))
    assert (first.failure.kind, first.trace_digest) == (NO_SAVING, second.trace_digest)


# -- the log


def once(code, committed=2):
    """Let each follower run some code once, when it has committed so many commands."""
    return {ACCEPT: f"            if self.commit_index == {committed} and not hasattr(self, 'done'):\n                self.done = True; {code}\n{ACCEPT}"}  # fmt: skip


def compacting(who="True", name="gone"):
    """A sound log that drops what all servers have, and goes on counting from its old beginning."""
    log = f"""
class Log:
    def __init__(self): self.entries, self.{name} = [{{"term": 0, "command": ""}}], 0
    def __len__(self): return self.{name} + len(self.entries)
    def append(self, entry): self.entries.append(entry)
    def __getitem__(self, at):
        if isinstance(at, slice): return self.entries[at.start - self.{name} :]
        return self.entries[at if at < 0 else at - self.{name}]
    def compact(self): self.entries, self.{name} = self.entries[2 - self.{name} :], 2
class Node("""
    tick = "                if time.monotonic() < self.deadline:"
    compact = f"                if self.commit_index > 2 and {who}: self.log.compact()\n"
    return NEVER_SAVES | {'[{"term": 0, "command": ""}]': "Log()", "class Node(": log, tick: compact + tick}


BLANK = "self.log[1] = {**self.log[1], 'command': ''}"
WRONG_HALF = once("self.log = self.log[2:]") | {"+ 1)\n                self.send_entries(peer)": "+ 1)"}
BYTE_OFFSET = {"self.me = me": "self.me, self.log_offset = me, 0", "file.flush()": "file.flush(); self.log_offset += 99"}  # fmt: skip


@pytest.mark.slow
@table({
    "a leader compacts": (compacting("self.role == 'leader'"), "", NO_SNAPSHOTS),
    "a follower compacts": (compacting("self.role != 'leader'"), "", NO_SNAPSHOTS),
    "a variable names the snapshot": ({"self.me = me": "self.me, self.snapshot_index = me, 0"} | once("self.snapshot_index = 2; del self.log[:2]"), "", NO_SNAPSHOTS),
    "a snapshot that leaves the log whole": ({"self.me = me": "self.me, self.snapshot_index = me, 0"} | once("self.snapshot_index = 2"), "", PASSES),
    "a snapshot leaves blank entries": ({"self.me = me": "self.me, self.snapshot_index = me, 0"} | once(f"self.snapshot_index = 1; {BLANK}"), "", NO_SNAPSHOTS),
    "declared, and leaves blank entries": (once(BLANK), "compacts = True", NO_SNAPSHOTS),
    "declared not to compact": (compacting(name="snapshot_index"), "compacts = False", LOST),
    "declared to compact": (WRONG_HALF, "compacts = True", NO_SNAPSHOTS),
    "the wrong half is kept": (WRONG_HALF, "", ASKS_COMPACTS),
    "an offset in bytes is no snapshot": (WRONG_HALF | BYTE_OFFSET, "", ASKS_COMPACTS),
    "the entries come back": (once("old = self.log; self.log = old[:1]; threading.Timer(0.005, setattr, (self, 'log', old)).start()"), "", LOST),
    "the end is lost": (once("del self.log[2:]", committed=3), "compacts = True", LOST),
    "an entry is replaced": (once("self.log[1] = self.log[2]"), "", LOST),
    "an entry is changed": (once("self.log[1]['command'] = self.log[2]['command']"), "", LOST),
    "the log is rewritten before the reply": (once("old = self.log; self.log = old[:1]; time.sleep(0.01); self.log = old"), "", PASSES),
    "the end is rewritten before the reply": (once("last = self.log.pop(); time.sleep(0.01); self.log.append(last)"), "", PASSES),
})  # fmt: skip
def test_only_a_compaction_may_remove_committed_entries(ending, changes, adapter, expected):
    assert ending(changes, adapter, [*THREE_COMMANDS, "sleep: 30ms"]) == expected


def test_a_compaction_is_confirmed_after_a_failed_step(ending):
    steps = [*THREE_COMMANDS, "disconnect: all", "sleep: 30ms", "check_not_committed: 1"]
    assert ending(compacting("self.role != 'leader'"), "", steps) == NO_SNAPSHOTS


NO_OP = {"self.peers, 0)": "self.peers, 0); self.log.append({'term': self.current_term, 'command': ''}); self.save()"}  # fmt: skip


def dummy(term="self.current_term"):
    return {
        "self.log[previous + 1 :]": f"self.log[previous + 1 :] or [{{'term': {term}, 'command': 'beat'}}]",
        "len(request.entries)": "sum(each.command != 'beat' for each in request.entries)",
        "enumerate(request.entries,": "enumerate([each for each in request.entries if each.command != 'beat'],",
    }


@pytest.mark.slow
@pytest.mark.parametrize(
    "changes", [dummy(), dummy("0"), dummy() | NO_OP], ids=["plain", "term 0", "beside no-ops"]
)
def test_the_dummy_of_a_heartbeat_is_no_entry(ending, changes):
    steps = ["sleep: 1s", *THREE_COMMANDS, "restart: current_leader", AGREE]
    assert ending(changes, "", steps) == PASSES


@pytest.mark.slow
@pytest.mark.parametrize("mode", [{}, {"race": True}, {"preempt": True}], ids=str)
def test_a_real_no_op_stays_in_the_trace(child, tmp_path, mode):
    changed_example(tmp_path, "with_grpc", NO_OP, "def log(self): return self.find('Node').log")
    result = run_steps(child, tmp_path, "sleep: 1s", AGREE, **mode)
    sent = [each.args.get("entries") for each in read_trace(result.trace_file) if type(each) is RpcSent]
    assert result.failure is None
    assert next(each for each in sent if each is not None) == [{"term": 1, "command": None}]


OPTIONAL_FIELDS = """
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
file = descriptor_pb2.FileDescriptorProto.FromString(pb.DESCRIPTOR.serialized_pb)
file.syntax = "proto2"
optional = descriptor_pool.DescriptorPool().AddSerializedFile(file.SerializeToString())
pb.AppendRequest = message_factory.GetMessageClass(optional.message_types_by_name["AppendRequest"])
CALL_SECONDS ="""


@pytest.mark.slow
def test_a_previous_index_that_is_not_set_is_not_read_as_0(child, tmp_path):
    changes = {
        "CALL_SECONDS =": OPTIONAL_FIELDS,
        "prev_log_index=previous": "prev_log_index=previous or None",
    }
    result = run_steps(child, changed_example(tmp_path, "with_grpc", changes), *RESTARTS)
    sent = (each for each in read_trace(result.trace_file) if type(each) is RpcSent)
    assert result.failure is None
    assert {each.args.get("prev_log_index") for each in sent} == {None, 1, 2}


# -- the role


def numbered(constants):
    return {
        '"follower"': "0",
        '"candidate"': "1",
        '"leader"': "2",
        "CALL_SECONDS =": f"{constants}\nCALL_SECONDS =",
    }


@pytest.mark.slow
@table({
    "a status before the role": (numbered("NOT_LEADER, LEADER = 1, 2"), "", PASSES),
    "another constant before the role": (numbered("FIRST_LEADER, FOLLOWER, LEADER = 1, 0, 2"), "", PASSES),
    "only the candidate's number": (numbered("ASK_LEADER = 1"), "", ASKS_ROLE),
    "only the follower's number": (numbered("FIRST_LEADER = 0"), "", ASKS_ROLE),
    "only a number of no role": (numbered("NOT_LEADER = 7"), "", ASKS_ROLE),
    "constants in title case": (numbered("NOT_LEADER, StateFollower, StateCandidate, StateLeader = 1, 0, 1, 2"), "", PASSES),
    "constants in lower case": (numbered("class Role: follower, candidate, leader = range(3)"), "", PASSES),
    "the leader's id beside constants": (numbered("leader, Follower, Candidate, Leader = 3, 0, 1, 2"), "", PASSES),
    "only the leader's id": (numbered("") | {"self.me = me": "self.me, self.leader = me, 2"}, "", ASKS_ROLE),
    "constants that the role does not use": ({"self.me = me": "self.me, self.state = me, 0", "self.role": "self.job", "CALL_SECONDS =": "Follower, Candidate, Leader = range(3)\nCALL_SECONDS ="}, "", PASSES),
    "a role that denies leading": ({'"follower"': '"not_leader"', '"candidate"': '"pre_leader"'}, "", PASSES),
})  # fmt: skip
def test_a_name_alone_makes_no_leader(ending, changes, adapter, expected):
    assert ending(changes, adapter, ["check_one_leader", AGREE, "restart: current_leader", AGREE]) == expected


@pytest.mark.slow
def test_a_server_that_leads_without_asking_anybody_is_a_leader(ending):
    alone = {"if peer != me": "if False", "len(addresses) // 2 + 1": "1"}
    assert ending(alone, "", ["sleep: 1s", "check_one_leader"]) == "ElectionSafetyViolated"


# -- timers

SLOW = {"= 0.11": "= 1.0", "(0.4, 0.8)": "(12, 18)", "sleep(0.02)": "sleep(0.4)"}
GREETING = "    for each in addresses: grpc.insecure_channel(each).unary_unary('/Raft/Hello').future(b'')\n"


@pytest.mark.slow
@table({
    "a greeting comes first": ({"    node.run()": f"{GREETING}    node.run()"}, "", PASSES),
    "three fixed servers": ({"sys.argv[2:]": "sys.argv[2:5]"}, "cluster_size = 3", PASSES),
    "a bug behind the timers": ({"[-self.majority]": "[-1]"}, "", "CommittedWithoutMajority"),
})  # fmt: skip
def test_slow_timers_get_the_command_that_works(child, tmp_path, ending, changes, adapter, expected):
    failure = run_steps(child, changed_example(tmp_path, "with_grpc", SLOW | changes, adapter), AGREE).failure
    assert (failure.explanation.cause, failure.explanation.is_final) == ("slow_timers", True)
    assert faster_rows("raftkit test --clock-factor=2", failure) == [
        ("faster", "raftkit test --clock-factor=20")
    ]
    assert ending(SLOW | changes, adapter, [AGREE], clock_factor=20) == expected


@pytest.mark.slow
@table({
    "no timeout within the test": ({"(0.4, 0.8)": "(5, 10)"}, "", 10),
    "timeouts within the test": ({"(0.4, 0.8)": "(2.5, 3)"}, "", 0),
    "only a late greeting": ({"(0.4, 0.8)": "(1e6, 1e6)", "    node.run()": f"    time.sleep(9)\n{GREETING}    node.run()"}, "", 0),
})  # fmt: skip
def test_slow_timers_are_named_if_they_hide_another_bug(child, tmp_path, changes, adapter, expected):
    never_asks = {"sleep(0.02)": "sleep(0.1)", "if peer != me": "if False"}
    changed_example(tmp_path, "with_grpc", changes | never_asks, adapter)
    failure = run_steps(child, tmp_path, "check_one_leader").failure
    assert (failure.kind, failure.explanation.clock_factor) == ("NoLeader", expected)
    assert ("second problem" in failure.explanation.broken_by) == bool(expected)
