"""Key/value services in Go: ours, ours with bugs, and ours with the habits of published labs."""

from collections.abc import Callable
from dataclasses import replace
from functools import cache
from pathlib import Path

import pytest
from go_reading import reader
from service_mutants import FAMILIES, SWITCH, make_mutants
from variants import LAB, NEWER_LAB, ROOT, copy_lab, needs_go

from raftkit.contract import locate
from raftkit.errors import ContractError
from raftkit.model import USUAL_MODE, Basis, Clock, Layer, Limits, Result, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.request import ForVariation, OnReference
from raftkit.worlds.go import Replacements
from raftkit.worlds.go._service import put_service
from raftkit.worlds.sandbox import isolation_here

SNAPSHOTS = "TestLateSnapshotsStormKV"
_Changes = dict[str, tuple[str, ...]]

HABITS: _Changes = {
    # As in 2021, Raft offers old snapshots, too, and the service asks before it installs one.
    "raft/snapshot.go": (
        "snapshot []byte) bool { return true }",
        "snapshot []byte) bool { return term > 0 }\n\n"
        "func (r *Raft) Size() int { r.mu.Lock(); defer r.mu.Unlock(); return r.persister.RaftStateSize() }",
    ),
    "raft/raft.go": (
        "\t\t\tapplyCh <- message\n",
        "\t\t\tapplyCh <- message\n\t\t\tif message.SnapshotValid {\n"
        "\t\t\t\tapplyCh <- ApplyMsg{SnapshotValid: true, SnapshotIndex: 1}\n\t\t\t}\n",
        "\tCommandIndex int\n",
        "\tCommandIndex int\n\tEntryTerm int\n",
        "CommandIndex: index}",
        "CommandIndex: index, EntryTerm: rf.log.term(index)}",
    ),
    "kvraft/server.go": (
        "} else if message.SnapshotValid {",
        "} else if kv.rf.CondInstallSnapshot(message.SnapshotTerm, message.SnapshotIndex, nil) {",
        "if message.CommandValid {",
        "if message.CommandValid && message.EntryTerm > 0 {",
        "make(chan raft.ApplyMsg)",
        "make(chan raft.ApplyMsg, 100)",
        "kv.persister.RaftStateSize()",
        "kv.rf.Size()",
        "\t\tcase <-time.After(leaderCheck):\n",
        "\t\tdefault: // it spins\n",
    ),
    "kvraft/client.go": ("id.Int64()", "time.Now().UnixNano() + 0*id.Int64()"),
    "kvraft/config.go": ("", 'package kvraft\n\nimport "testing"\nimport "6.824/porcupine"\n'),
}
OF_2026: _Changes = {
    "kvraft1/server.go": (
        ") []tester.IService {",
        ") []any {\n\t_, _ = Gid, tester.MaxRaftState",
        "[]tester.IService{kv, kv.rsm.Raft().(tester.IService)}",
        "[]any{kv, kv.rsm.Raft()}",
        "func (kv *KVServer) Kill() {}",
        'func (kv *KVServer) Kill() { panic("the tester of 2026 never calls this") }',
    ),
    "kvraft1/rsm/server.go": ("", "package rsm\n\ntype rsmSrv struct{ ts *Test }\n"),
}
COUNTS_ITS_CLERKS: _Changes = {
    "kvraft/client.go": (
        "\treturn &Clerk{servers: servers, id: id.Int64()}\n}",
        "\tclerks++\n\treturn &Clerk{servers: servers, id: clerks + 0*id.Int64()}\n}\n\nvar clerks int64",
    )
}
SIGNALS_WITHOUT_LOCK: _Changes = {
    "raft1/raft.go": (
        "\trf.mu.Lock()\n\tdefer rf.mu.Unlock()\n\trf.changed.Broadcast()",
        "\trf.changed.Broadcast()",
    )
}


def changed(lab: Path, changes: _Changes, folder: Path) -> Path:
    """Copy a lab of ours, and replace texts in it; the empty text stands for a new file."""
    copy = copy_lab(folder, lab)
    for name, texts in changes.items():
        file = copy / "src" / name
        for old, new in zip(texts[::2], texts[1::2], strict=True):
            assert not old or old in file.read_text(), old
            file.write_text(file.read_text().replace(old, new) if old else new)
    return copy


def request_for(lab: Path, test: str, seed: int = 1) -> RunRequest:
    spec = locate(str(lab), service=True).spec
    return RunRequest(
        suite=str(ROOT / "suites/kv.yaml"),
        test=test,
        implementation=spec,
        seed=seed,
        limits=Limits(),
        mode=USUAL_MODE,
    )


def run(child: RunnerClient, request: RunRequest) -> Result:
    return child.run(request, RunInfo(part="kv", title=request.test, servers=0))


@pytest.fixture(scope="module")
def mutants(tmp_path_factory: pytest.TempPathFactory) -> Callable[[str], Path]:
    return cache(lambda family: make_mutants(family, tmp_path_factory.mktemp(family)))


@needs_go
@pytest.mark.slow
class TestRuns:
    @pytest.mark.nightly
    @pytest.mark.parametrize("lab", [LAB, NEWER_LAB], ids=["2022", "2025"])
    def test_ours_passes_with_one_trace_for_a_seed(self, lab: Path, child: RunnerClient) -> None:
        request = request_for(lab, "TestRestartAfterSnapshotStormKV")
        again = replace(request, mode=replace(USUAL_MODE, isolate=isolation_here().files and lab == LAB))
        first, second = run(child, request), run(child, again)
        assert (first.verdict, first.trace_digest) == (Verdict.PASSED, second.trace_digest)

    @pytest.mark.parametrize(
        ("family", "bug"), [(name, bug) for name in FAMILIES for bug in FAMILIES[name][2]]
    )
    @pytest.mark.sweep(by=["family", lambda family, bug: FAMILIES[family][2][bug].kind])
    def test_a_bug_is_convicted(
        self, family: str, bug: str, mutants: Callable[[str], Path], child: RunnerClient
    ) -> None:
        mutant, service = FAMILIES[family][2][bug], mutants(family)
        (service / SWITCH).write_text(bug)
        failures = (run(child, request_for(service, mutant.test, seed)).failure for seed in range(1, 5))
        assert next(filter(None, failures)).kind == mutant.kind

    def test_a_denied_retry_is_blamed_without_extra_runs(
        self, mutants: Callable[[str], Path], child: RunnerClient, tmp_path: Path
    ) -> None:
        service = mutants("versions")
        (service / SWITCH).write_text("no-maybe-after-wrong-leader")
        request = request_for(service, "TestDeposedLeaderStormKV")
        request = replace(request, trace_file=str(tmp_path / "trace.jsonl"))
        failure = child.rerun_instrumented(request, run(child, request), 60).failure
        assert failure is not None
        assert failure.blame is not None
        assert (failure.blame.layer, failure.blame.basis) == (Layer.SERVICE, Basis.RULE)
        assert " and got ErrVersion at " in failure.summary
        assert failure.fields[0].name.startswith('items["')  # it was read behind the package rsm

    def test_habits_that_the_course_accepts_pass_on_both_rafts(
        self, child: RunnerClient, tmp_path: Path
    ) -> None:
        request = request_for(changed(LAB, HABITS, tmp_path), SNAPSHOTS)
        for each in (request, replace(request, purpose=ForVariation(change=OnReference()))):
            assert run(child, each).failure is None

    @pytest.mark.parametrize(
        ("mode", "kind"),
        [({}, None), ({"apart": True}, "NotLinearizable")],
        ids=["usual", "apart"],
    )
    def test_clerks_share_their_package_variables_although_servers_can_be_frozen(
        self, child: RunnerClient, tmp_path: Path, mode: dict[str, int], kind: str | None
    ) -> None:
        """To be frozen, each server needs a process of its own. Clerks with equal ids would lose writes."""
        request = request_for(changed(LAB, COUNTS_ITS_CLERKS, tmp_path), "TestAimedKV1", seed=2)
        failure = run(child, replace(request, mode=replace(USUAL_MODE, **mode))).failure
        assert (failure and failure.kind) == kind

    @pytest.mark.nightly
    def test_a_server_of_2026_is_stopped_without_kill(self, child: RunnerClient, tmp_path: Path) -> None:
        request = request_for(changed(NEWER_LAB, OF_2026, tmp_path), "TestKilledDuringCallsStormKV")
        assert run(child, request).verdict is Verdict.PASSED

    def test_calls_need_not_end_after_a_failed_save(self, child: RunnerClient, tmp_path: Path) -> None:
        """In this run, a handler waits for the lock of the goroutine whose save has failed."""
        request = request_for(changed(NEWER_LAB, SIGNALS_WITHOUT_LOCK, tmp_path), "TestSwarmKV7", seed=8)
        assert run(child, request).verdict is Verdict.PASSED

    @pytest.mark.nightly
    def test_a_kill_between_a_check_and_its_wait_is_found(self, child: RunnerClient, tmp_path: Path) -> None:
        """The applier is held before its Wait when Kill signals."""
        request = request_for(changed(NEWER_LAB, SIGNALS_WITHOUT_LOCK, tmp_path), "TestAimedKV2", seed=187)
        assert run(child, request).failure.kind == "CallOutlivesKill"

    @pytest.mark.nightly
    def test_a_raft_that_keeps_applych_open_is_blamed(self, child: RunnerClient, tmp_path: Path) -> None:
        lab = changed(NEWER_LAB, {"raft1/raft.go": ("defer close(applyCh)", "")}, tmp_path)
        request = request_for(lab, "TestKilledDuringCallsStormKV")
        failure = child.rerun_instrumented(request, run(child, request), 60).failure
        assert failure is not None
        assert failure.blame is not None
        assert (failure.kind, failure.blame.layer) == ("CallOutlivesKill", Layer.RAFT)
        assert "rsm/rsm.go:" in failure.details

    @pytest.mark.nightly
    def test_a_clerk_is_named_with_its_line(self, child: RunnerClient, tmp_path: Path) -> None:
        lab = changed(LAB, {"kvraft/client.go": ("\tck.number++\n", "\tck.number /= ck.number\n")}, tmp_path)
        failure = run(child, request_for(lab, "TestBasic3A")).failure
        assert failure is not None
        assert failure.summary == "clerk C0 panicked: runtime error: integer divide by zero"
        assert "kvraft/client.go:35" in failure.details.splitlines()[1]


def _with_getter(body: str) -> _Changes:
    return {
        "raft/log.go": ("func emptyLog", f"func (rf *Raft) Ask() int {{\n\t{body}\n}}\n\nfunc emptyLog"),
        "kvraft/server.go": ("kv.persister.RaftStateSize()", "kv.rf.Ask()"),
    }


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changes", "needs"),
    [
        (_with_getter("return rf.me + len(rf.peers)"), ""),
        (_with_getter("rf.votedFor = 1; return 0"), ""),
        (_with_getter("return rf.votedFor"), "Ask of its own Raft, which reads votedFor"),
        (_with_getter("rf.persist(); return 0"), "Ask of its own Raft, which reads"),
        (_with_getter("return len(rf.persister.ReadRaftState())"), "it calls ReadRaftState"),
        (
            {
                "raft/raft.go": ("\tCommandIndex int\n", "\tCommandIndex int\n\tIsLeader bool\n"),
                "kvraft/server.go": ("if message.CommandValid", "if message.IsLeader"),
            },
            "the field IsLeader of its own ApplyMsg",
        ),
    ],
)
def test_a_service_that_needs_more_than_the_reference_has_is_refused(
    changes: _Changes, needs: str, tmp_path: Path
) -> None:
    location = locate(str(changed(LAB, changes, tmp_path)), service=True).on_reference()
    seen = Replacements(tmp_path)
    if needs:
        with pytest.raises(ContractError, match=needs):
            put_service(seen, replace(reader(), read=seen.read), location, Clock.VIRTUAL)
    else:
        put_service(seen, replace(reader(), read=seen.read), location, Clock.VIRTUAL)
        assert "return &Raft{me: me, persister: persister, peers: peers, " in seen.read(location.path)


@pytest.mark.slow
def test_a_raft_whose_start_cannot_be_observed_is_refused(tmp_path: Path) -> None:
    lab = changed(LAB, {"raft/raft.go": ("(rf *Raft) Start(", "(rf *Raft) Propose(")}, tmp_path)
    with pytest.raises(ContractError, match="cannot observe the calls between the service and raft/"):
        put_service(Replacements(tmp_path), reader(), locate(str(lab), service=True), Clock.VIRTUAL)
