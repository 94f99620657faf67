"""An instrumented run of a Go lab has the same trace as any run, and records the lab's statements, fields and locks."""

import shutil
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TypeVar

import pytest
from variants import HANDLER, LIMITS, NEWER_LAB, REPLICATION, ROOT, VARIANTS, copy_lab, make_variant, needs_go

from raftkit.contract import locate
from raftkit.errors import ContractError
from raftkit.invariants.recording.records import (
    NO_SITE,
    Assignment,
    Caught,
    Changed,
    Emitted,
    EntriesChanged,
    HeldLock,
    Ran,
    Received,
    Recording,
    Site,
    Spawned,
    Turn,
)
from raftkit.model import USUAL_MODE, Result, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.side_runs.collector import record
from raftkit.trace import read_trace

pytestmark = [pytest.mark.slow, pytest.mark.same_path, needs_go]

T = TypeVar("T")


@dataclass(frozen=True)
class Watched:
    """An instrumented run, whose statements are named by their text."""

    result: Result
    recording: Recording
    trace_file: Path

    def all(self, kind: type[T]) -> list[T]:
        return [each for each in self.recording.records if isinstance(each, kind)]

    def text(self, site: int) -> str:
        found = self.recording.sites[site]
        return self.recording.sources[found.file][found.line - 1].strip()

    def comments(self, stack: tuple[int, ...]) -> list[str]:
        return [self.text(site).partition("// ")[2] for site in stack]

    def site(self, comment: str) -> Site:
        return next(
            each for number, each in enumerate(self.recording.sites) if self.comments((number,)) == [comment]
        )

    def ran(self, comment: str) -> Ran:
        return [each for each in self.all(Ran) if self.comments((each.site,)) == [comment]][-1]

    def changes(self, path: str) -> list[Changed]:
        """Those of the first server, which has run all of constructs.go before the second one is made."""
        second = next(
            i for i, each in enumerate(self.recording.records) if type(each) is Turn and each.server
        )
        return [
            each for each in self.recording.records[:second] if type(each) is Changed and each.path == path
        ]


def make_request(lab: Path, test: str, folder: Path, mode: RunMode = USUAL_MODE) -> RunRequest:
    return RunRequest(
        suite=str(ROOT / "suites" / f"{test[-2:]}.yaml"),
        test=test,
        implementation=locate(str(lab)).spec,
        seed=1,
        limits=LIMITS,
        trace_file=str(folder / "trace.jsonl"),
        mode=mode,
    )


def watch(lab: Path, test: str, folder: Path, mode: RunMode = USUAL_MODE) -> Watched:
    """Run a test without and with watching, and require the same trace."""
    request = make_request(lab, test, folder, mode)
    first = run_and_explain(request)
    result, recording = record(request)
    assert (result.verdict, result.trace_digest) == (first.verdict, first.trace_digest)
    return Watched(result, recording, Path(request.trace_file))


UNFORMATTED = """package raft;func negated(ok bool)bool{return!ok}
func pair(n int)(int,int){return-n,(n)}
func unformatted(n int,p *int,c chan int)int{
  if(n>0){ // tight if
    n++}else if!negated(n>1){n--}else{n=0};
  for(n<3){n++};for*p>n{break};for range[]int{1}{}
  switch(n){case(1):n++;case-1:}
  switch{case(n>9):n++;case!negated(true):default:}
  select{case(c)<-n:case<-c:default:}
  defer(func(){recover()})()
  return(n) // tight return
}"""


@pytest.fixture(scope="module")
def constructs(tmp_path_factory: pytest.TempPathFactory) -> Watched:
    folder = tmp_path_factory.mktemp("constructs")
    package = copy_lab(folder) / "src" / "raft"
    shutil.copy(Path(__file__).parent / "watched" / "constructs.go", package)
    (package / "unformatted.go").write_text(UNFORMATTED, newline="\r\n")
    (package / "._raft.go").write_bytes(b"\0 left by macOS")
    (package / "draft.go").write_text("//go:build ignore\n\npackage raft\n\nfunc unfinished( {\n")
    text = (
        (package / "raft.go").read_text().replace("\tdead      int32\n", "\tdead int32\n\textras *extras\n")
    )
    start = "\tgo rf.ticker()\n"
    (package / "raft.go").write_text(
        text.replace(
            start, f"\trf.writeFields()\n\trf.runStatements()\n\tunformatted(1, new(int), nil)\n{start}"
        )
    )
    watched = watch(package.parents[1], "TestPersist22C", folder)
    assert watched.result.verdict is Verdict.PASSED
    return watched


@pytest.mark.parametrize(
    ("comment", "outcome", "values"),
    [
        ("if", False, {"half": 3, "isOdd": True}),
        ("else if", False, {"twice": 6, "larger(2, 3)": 3}),
        ("else", None, {"total": 7}),
        ("tight if", True, {"n": 1}),
        ("tight return", None, {"return": 3}),
        ("generic", False, {"a": 2, "b": 3}),
        ("left by a break", True, {}),
        ("runs to its end", False, {}),
        ("case busy", False, {"x.state": "idle"}),
        ("case idle", True, {"x.state": "idle"}),
        ("no case fits", False, {"x.mood": "cross"}),
        ("no tag", False, {"n": 15}),
        ("type int", False, {}),
        ("type mood", True, {}),
        ("receives", True, {"n": 4, "ok": True}),
        ("one variable for the loop", None, {"shared": 2}),
    ],
)
def test_a_statement_has_its_outcome_and_values(
    constructs: Watched, comment: str, outcome: bool | None, values: dict[str, object]
) -> None:
    ran = constructs.ran(comment)
    assert (ran.outcome, dict(ran.values)) == (outcome, values)


@pytest.mark.parametrize(
    ("path", "values"),
    [
        ("state", ["idle", "busy", "idle", "busy"]),
        ("phase", ["idle", "busy"]),
        ("mood", [0, "cross", "calm"]),
        ("favorite", [-1, 0]),
        ("Counters.round", list(range(10))),
        ("vote", [None, 0]),
        ("flag", [False, True]),
        ("boxed", ["calm"]),
        ("latest.Term", [2]),
        ("byPeer[].next", [{1: 5, 2: 7}]),
        ("byPeer[].alive", [{1: True, 2: False}]),
        ("voters", [{1: True}]),
        ("marks", [{0: 0, 1: 0}, {0: 3, 1: 4}]),
    ],
)
def test_a_field_is_followed(constructs: Watched, path: str, values: list[object]) -> None:
    assert [each.value for each in constructs.changes(f"extras.{path}")] == values


def test_times_are_fields_but_bytes_locks_and_cycles_are_not(constructs: Watched) -> None:
    names = {name for each in constructs.all(Changed) for name in each.path.split(".")}
    assert {"currentTerm", "timeout", "deadline"} <= names
    assert not names & {"owner", "data", "since", "mu", "wake", "peers", "persister"}


def test_a_change_has_the_statement_that_made_it(constructs: Watched) -> None:
    state = constructs.changes("extras.state")
    assert constructs.comments(state[1].stack)[:2] == ["sets the state", "calls the setter"]
    assert constructs.comments(state[3].stack)[:2] == ["sets the state", "defers"]
    assert constructs.comments(constructs.changes("extras.phase")[1].stack)[0] == "stores"
    assert constructs.comments(constructs.changes("extras.marks")[1].stack)[0] == "copies"


def test_entries_are_followed_in_a_slice_and_in_a_map(constructs: Watched) -> None:
    def changes(path: str) -> list[tuple[object, ...]]:
        found = (each for each in constructs.all(EntriesChanged) if each.path == path)
        return [(each.kept, each.terms, each.first_index) for each in found]

    assert changes("extras.records")[:3] == [(0, (), None), (0, (1, 1), 5), (1, (3,), 5)]
    assert changes("extras.byIndex")[:2] == [(0, (), None), (0, (1, 2), 8)]


def test_restoring_is_seen_within_make(constructs: Watched) -> None:
    terms = [each for each in constructs.all(Changed) if each.path == "currentTerm" and each.value]
    functions = [[constructs.recording.sites[site].function for site in each.stack] for each in terms]
    assert ["readPersist", "Make"] in functions


def test_a_site_has_its_condition_and_the_fields_of_its_literals(constructs: Watched) -> None:
    inner, sites = constructs.site("else"), constructs.recording.sites
    assert (sites[inner.parent], inner.branch) == (constructs.site("else if"), False)
    assert (inner.function, inner.file) == ("runStatements", "raft/constructs.go")
    assert inner.assigns == (Assignment("$total", inner.line, ("$twice", "$total"), True),)
    literal = constructs.site("positional")
    assigned = [(each.name, each.line - literal.line) for each in literal.assigns]
    assert assigned == [("records", 0), ("Index", 0), ("Term", 1), ("Index", 1), ("Term", 1)]


def test_a_recovered_panic_is_recorded(constructs: Watched) -> None:
    caught = constructs.all(Caught)[0]
    assert caught.text == "runtime error: index out of range [2] with length 2"
    assert constructs.comments(caught.stack)[0] == "panics"


def test_each_started_goroutine_runs_under_the_number_that_was_recorded(constructs: Watched) -> None:
    first = [each.thread for each in constructs.all(Spawned)[:9]]
    assert len(set(first)) == 9
    assert set(first) <= {each.thread for each in constructs.all(Turn)}


def test_outputs_and_messages_have_their_lines_of_the_trace(constructs: Watched) -> None:
    kinds = ["", *(type(event).__name__ for event in read_trace(constructs.trace_file))]
    emitted = [(kinds[each.line], constructs.text(each.stack[0])) for each in constructs.all(Emitted)]
    for kind, text in {
        "Applied": "applyCh <-",
        "RpcSent": ".Call(",
        "Persisted": "rf.persister.Save",
    }.items():
        assert {text in statement for each, statement in emitted if each == kind} == {True}
    assert ("RpcReplied", "reply.VoteGranted = true") in emitted
    assert {kinds[each.line] for each in constructs.all(Received)} == {
        "RpcDelivered",
        "RpcAnswered",
        "RpcFailed",
    }


def test_no_lock_is_reported_of_a_sound_lab(constructs: Watched) -> None:
    assert not constructs.all(HeldLock)


@pytest.mark.nightly
def test_a_handler_that_returns_with_the_lock_is_named(tmp_path: Path) -> None:
    body = "\tif len(args.Entries) > 0 {\n\t\treturn // early\n\t}\n\tdefer rf.mu.Unlock()\n"
    variant = replace(
        VARIANTS["panics"], file=REPLICATION, old=f"\tdefer rf.mu.Unlock()\n{HANDLER}", new=body + HANDLER
    )
    watched = watch(make_variant(variant, tmp_path), variant.test, tmp_path)
    held = watched.all(HeldLock)[0]
    assert (held.name, watched.text(held.taken[0]), held.now) == ("rf.mu", "rf.mu.Lock()", ())
    assert watched.recording.sites[held.taken[0]].function == "AppendEntries"
    assert watched.comments((held.left,)) == ["early"]
    assert held.waiters > 0


@pytest.mark.nightly
def test_a_goroutine_that_waits_for_its_own_lock_is_named(tmp_path: Path) -> None:
    variant = VARIANTS["takes-its-lock-twice"]
    watched = watch(make_variant(variant, tmp_path, NEWER_LAB), variant.test, tmp_path)
    held = watched.all(HeldLock)[0]
    assert [watched.text(site) for site in held.now] == ["rf.mu.Lock()", "rf.GetState()"]
    assert held.left == NO_SITE


@pytest.mark.nightly
@pytest.mark.parametrize("mode", [USUAL_MODE, RunMode(apart=True)], ids=["together", "apart"])
def test_the_records_up_to_a_panic_arrive(tmp_path: Path, mode: RunMode) -> None:
    variant = VARIANTS["panics"]
    watched = watch(make_variant(variant, tmp_path), variant.test, tmp_path, mode)
    assert watched.result.failure is not None
    assert "replication.go:27" in watched.result.failure.details
    assert watched.text(watched.all(Emitted)[-1].stack[0]).startswith("panic(")
    assert dict(watched.all(Ran)[-1].values) == {"len(args.Entries)": 1}


def test_the_trace_does_not_depend_on_when_garbage_is_collected(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The size of the heap decides that, and an instrumented run has another heap."""
    lab = copy_lab(tmp_path)
    (lab / "src" / "raft" / "ballast.go").write_text(
        'package raft\n\nimport "os"\n\nvar ballast = make([]byte, len(os.Getenv("BALLAST"))<<20)\n'
    )
    digests = set()
    for megabytes in (0, 100):
        monkeypatch.setenv("BALLAST", "x" * megabytes)
        digests.add(run_and_explain(make_request(lab, "TestBackup2B", tmp_path)).trace_digest)
    assert len(digests) == 1


@pytest.mark.nightly
def test_a_lab_whose_copy_does_not_compile_keeps_its_failure(tmp_path: Path, child: RunnerClient) -> None:
    """The copy imports the recorder under a name that this lab uses."""
    variant = VARIANTS["panics"]
    lab = make_variant(variant, tmp_path)
    (lab / "src" / "raft" / "names.go").write_text("package raft\n\nvar raftkit = 1\n")
    request = make_request(lab, variant.test, tmp_path)
    result = run_and_explain(request)
    assert result.verdict is Verdict.CRASHED
    with pytest.raises(ContractError, match="does not compile"):
        record(request)
    watched = child.rerun_instrumented(request, result)
    assert "does not compile" in watched.failure.watch_note
    assert replace(watched, failure=replace(watched.failure, watch_note="")) == result
