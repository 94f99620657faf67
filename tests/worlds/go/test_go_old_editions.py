"""A lab is judged by what its own edition asks for, and by Raft's safety rules."""

import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from go_runs import Run
from raftkit_command import run_raftkit
from variants import copy_lab, needs_go

from raftkit.contract import locate
from raftkit.errors import ContractError
from raftkit.model import Clock, Result, Verdict
from raftkit.runner.instruments.progress import progress
from raftkit.trace import SnapshotApplied, read_trace
from raftkit.worlds.go import _build, _reader, build
from raftkit.worlds.go._modules import MOST_FILES

pytestmark = [pytest.mark.slow, needs_go]

Edit = tuple[str, str, str]
"""A file of the package, a text in it, and its replacement. An empty text appends."""

TESTER_2017 = ("config.go", "", "package raft\n\nfunc (cfg *config) start1(i int) {}\n")
OLD_MESSAGE = [
    ("raft.go", "\tCommandValid bool\n", "\tUseSnapshot bool\n"),
    ("raft.go", "\tCommandIndex int\n", "\tIndex int\n"),
    ("raft.go", "CommandValid: true, Command: command, CommandIndex:", "Command: command, Index:"),
    ("raft.go", "\t\t\tapplyCh <- message\n", "\t\t\tapplyCh <- ApplyMsg{UseSnapshot: true}\n\t\t\tapplyCh <- message\n"),
    ("persistence.go", "SaveRaftState(rf.encoded())\n", "SaveRaftState(rf.encoded())\n\trf.persister.SaveSnapshot(nil)\n"),
    ("persister.go", "", "func (p *Persister) SaveSnapshot(snapshot []byte) { p.snapshot = snapshot }\n"),
]  # fmt: skip
SAVES_LAST_APPLIED = [
    ("persistence.go", "rf.votedFor, rf.log}", "rf.votedFor, rf.log, rf.lastApplied}"),
    ("persistence.go", "&rf.votedFor, &log}", "&rf.votedFor, &log, &rf.lastApplied}"),
    ("raft.go", "\trf.lastApplied = rf.log.base()\n", ""),
    ("raft.go", "\t\t\trf.lastApplied = rf.commitIndex\n", "\t\t\trf.lastApplied = rf.commitIndex\n\t\t\trf.persist()\n"),
]  # fmt: skip
BEGINS_BELOW_ZERO = ("raft.go", "me: me, votedFor: -1", "me: me, currentTerm: -1, votedFor: -1")
ASKS = ("snapshot.go", "bool { return true }", "bool { return index > 0 }")
REPEATS = ("raft.go", "\t\t\tapplyCh <- message\n", "\t\t\tapplyCh <- message\n\t\t\tapplyCh <- message\n")
NO_PERSISTER = [
    ("raft.go", "persister *Persister, applyCh chan ApplyMsg) *Raft {", "applyCh chan ApplyMsg) *Raft {"),
    ("raft.go", "\trf := &Raft{", "\tpersister := MakePersister()\n\trf := &Raft{"),
]


def edited(folder: Path, *edits: Edit, has_module: bool = True) -> Path:
    lab = copy_lab(folder)
    for name, old, new in edits:
        file = lab / "src" / "raft" / name
        text = file.read_text() if file.exists() else ""
        assert not old or text.count(old) == 1, f"{name} has changed"
        file.write_text(text.replace(old, new) if old else text + new)
    if not has_module:
        (lab / "src" / "go.mod").unlink()
        for file in lab.rglob("*.go"):
            file.write_text(file.read_text().replace('"6.824/', '"'))
    return lab


def outcome(result: Result) -> tuple[Verdict, list[str]]:
    """The verdict, with the kind of the failure or else those of the remarks."""
    return result.verdict, [result.failure.kind] if result.failure else [each.kind for each in result.remarks]


def test_a_lab_of_2017_passes_with_the_habits_that_its_tester_allows(tmp_path: Path, run: Run) -> None:
    """It has the old ApplyMsg and SaveSnapshot, starts in term -1, and saves lastApplied."""
    lab = edited(
        tmp_path, TESTER_2017, *OLD_MESSAGE, *SAVES_LAST_APPLIED, BEGINS_BELOW_ZERO, has_module=False
    )
    assert outcome(run(lab, "TestBasicAgree2B")) == (Verdict.PASSED, [])
    assert outcome(run(lab, "TestInitialElection2A")) == (Verdict.PASSED, ["LeaderInTermZero"])
    assert outcome(run(lab, "TestPersist12C")) == (Verdict.PASSED, ["LogNotAppliedAgain"])
    for test in ("TestRPCBytes2B", "TestSnapshotBasic2D"):
        assert outcome(run(lab, test)) == (Verdict.NOT_APPLICABLE, ["NotInEdition"])


@pytest.mark.parametrize(
    ("edits", "verdict"), [([TESTER_2017, *OLD_MESSAGE], Verdict.PASSED), ([], Verdict.FAILED)]
)
def test_until_2017_a_command_is_always_offered_again(
    edits: list[Edit], verdict: Verdict, tmp_path: Path, run: Run
) -> None:
    """This lab loses the first command that it accepts."""
    loses = "\tif lost++; lost == 1 {\n\t\treturn 1, rf.currentTerm, true\n\t}\n\trf.log.append(Entry{"
    lab = edited(
        tmp_path, *edits, ("raft.go", "\trf.log.append(Entry{", loses), ("raft.go", "", "var lost int\n")
    )
    assert run(lab, "TestBasicAgree2B").verdict is verdict


@pytest.mark.parametrize(
    ("edits", "expected"),
    [([ASKS], (Verdict.PASSED, ["SnapshotSavedInOwnForm"])), ([], (Verdict.FAILED, ["SnapshotCorrupt"]))],
    ids=["2021", "2022"],
)
def test_until_2021_a_saved_snapshot_may_have_a_form_of_its_own(edits, expected, tmp_path, run):
    """This lab also reads its persister's fields, which the package may do."""
    wraps = [
        ("persistence.go", "SaveStateAndSnapshot(rf.encoded(), rf.snapshot)", "SaveStateAndSnapshot(rf.encoded(), append([]byte{1}, rf.snapshot...))"),
        ("persistence.go", "", "func unwrapped(ps *Persister) []byte {\n\tps.mu.Lock()\n\tdefer ps.mu.Unlock()\n\t_ = ps.state\n\treturn ps.snapshot[min(1, len(ps.snapshot)):]\n}\n"),
        ("raft.go", "persister.ReadSnapshot()", "unwrapped(persister)"),
    ]  # fmt: skip
    assert outcome(run(edited(tmp_path, *edits, *wraps), "TestSnapshotAllCrash2D")) == expected


def test_a_lab_of_2022_fails_with_these_habits(tmp_path: Path, run: Run) -> None:
    """Its own tests do not allow them."""
    lab = edited(tmp_path, *SAVES_LAST_APPLIED, BEGINS_BELOW_ZERO)
    assert outcome(run(lab, "TestInitialElection2A")) == (Verdict.FAILED, ["TermTooLow"])
    assert outcome(run(lab, "TestPersist12C")) == (Verdict.FAILED, ["AppliedOutOfOrder"])


@pytest.mark.parametrize(
    ("edits", "expected"),
    [
        pytest.param([ASKS, REPEATS], (Verdict.PASSED, ["OldCommandApplied"]), id="2021"),
        pytest.param([REPEATS], (Verdict.FAILED, ["AppliedOutOfOrder"]), id="2022"),
        pytest.param(
            [
                ASKS,
                (*REPEATS[:2], REPEATS[2].replace("message\n", "message\n\t\t\tmessage.Command = 7\n", 1)),
            ],
            (Verdict.FAILED, ["StateMachineSafetyViolated"]),
            id="2021-another-command",
        ),
        pytest.param(
            [
                ASKS,
                (
                    "raft.go",
                    "index := rf.lastApplied + 1;",
                    "index := rf.lastApplied + 1 + rf.lastApplied%2;",
                ),
            ],
            (Verdict.FAILED, ["AppliedOutOfOrder"]),
            id="2021-a-gap",
        ),
    ],
)
def test_an_old_command_is_a_remark_until_2021(
    edits: list[Edit], expected: tuple[Verdict, list[str]], tmp_path: Path, run: Run
) -> None:
    """Another command at the same index, or a gap, fails in every edition."""
    assert outcome(run(edited(tmp_path, *edits), "TestSnapshotBasic2D")) == expected


def test_without_a_persister_the_tests_that_need_one_are_left_out(tmp_path: Path) -> None:
    """One line says so, and a run of no test at all is no pass."""
    lab = edited(tmp_path, *NO_PERSISTER)
    options = ("--impl", lab, "--seed", "1", "-j", "1")
    done = run_raftkit("test", "TestBasicAgree2B", "2D", "TestPersist12C", *options, cwd=tmp_path)
    assert done.returncode == 0, done.stdout
    assert "left out: this lab's edition has no persister (8 tests)\n" in done.stdout
    done = run_raftkit("test", "2C", *options, cwd=tmp_path)
    assert (done.returncode, "no persister" in done.stderr) == (5, True)
    done = run_raftkit("chaos", "-n", "1", "--nemesis", "power", "--impl", lab, cwd=tmp_path)
    assert (done.returncode, "power" in done.stderr) == (4, True)


def test_methods_with_other_parameters_are_named(tmp_path: Path, run: Run) -> None:
    """Tests that do not need them run."""
    lab = edited(
        tmp_path,
        ("snapshot.go", "term int, index int, snapshot", "term int, index int, id int, snapshot"),
        (
            "snapshot.go",
            "\trf.lastApplied = args.LastIncludedIndex\n",
            "",
        ),  # as if CondInstallSnapshot did this
        ("raft.go", "Kill() {", "Kill(why string) {"),
    )
    result = run(lab, "TestSnapshotInstall2D")
    assert outcome(result) == (Verdict.VACUOUS, ["OtherInterface"])
    assert "CondInstallSnapshot(term int, index int, id int, snapshot []byte)" in result.reason
    result = run(lab, "TestBasicAgree2B")
    assert result.verdict is Verdict.PASSED
    assert "raftkit cannot call Kill(why string); the lab has Kill()" in result.warnings


@pytest.mark.nightly
def test_a_method_with_other_types_is_named_when_it_is_needed(tmp_path: Path, run: Run) -> None:
    """The number of its parameters is right."""
    lab = edited(
        tmp_path, ("snapshot.go", "index int, snapshot []byte) bool {", "snapshot []byte, index int) bool {")
    )
    assert (
        "CondInstallSnapshot, which is a func(int, []uint8, int)" in run(lab, "TestSnapshotInstall2D").reason
    )


def test_renamed_fields_of_apply_msg_are_named(tmp_path: Path) -> None:
    """Otherwise raftkit would say that no server applies anything."""
    lab = edited(tmp_path, ("raft.go", "\tCommandValid bool", "\tIsCommand bool"))
    with pytest.raises(ContractError, match="ApplyMsg has no field CommandValid"):
        build(locate(str(lab)), Clock.VIRTUAL)


def test_so_are_those_of_a_struct_that_it_embeds(tmp_path: Path) -> None:
    head = "head.go", "", "package raft\n\ntype Head struct{ IsCommand bool }\n"
    lab = edited(tmp_path, ("raft.go", "\tCommandValid bool", "\tHead"), head)
    with pytest.raises(ContractError, match="ApplyMsg has no field CommandValid"):
        build(locate(str(lab)), Clock.VIRTUAL)


def test_an_index_of_another_type_is_not_read_as_0(tmp_path: Path, run: Run) -> None:
    lab = edited(tmp_path, ("raft.go", "CommandIndex int", "CommandIndex interface{}"))
    with pytest.raises(ContractError, match="this field in ApplyMsg: CommandIndex int"):
        run(lab, "TestBasicAgree2B")


def installed_terms(result: Result) -> set[int | None]:
    return {each.term for each in read_trace(Path(result.trace_file)) if type(each) is SnapshotApplied}


@pytest.mark.parametrize("field", ["SnapshotValid bool", "SnapshotIndex int", "Snapshot      []byte"])
def test_a_snapshot_that_cannot_be_read_is_left_out(field: str, tmp_path: Path, run: Run) -> None:
    name, kind = field.split()
    result = run(edited(tmp_path, ("raft.go", field, f"{name} interface{{}}")), "TestSnapshotInstall2D")
    assert (outcome(result), installed_terms(result)) == ((Verdict.VACUOUS, ["OtherInterface"]), set())
    assert f"`{name} {kind}`" in result.reason


def test_a_snapshot_needs_no_term(tmp_path: Path, run: Run) -> None:
    lab = edited(tmp_path, ("raft.go", "SnapshotTerm  int", "SnapshotTerm interface{}"))
    result = run(lab, "TestSnapshotInstall2D")
    assert (result.verdict, installed_terms(result)) == (Verdict.PASSED, {None})
    assert any("`SnapshotTerm int`" in each for each in result.warnings)


@pytest.mark.nightly
def test_an_unknown_harness_is_left_out_of_a_lab_without_a_module(tmp_path: Path, run: Run) -> None:
    """The compiler names the copy in which raftkit has changed the imports."""
    harness = 'package raft\n\nimport "labrpc"\n\ntype tester struct{ net *labrpc.Network }\n'
    result = run(edited(tmp_path, ("config.go", "", harness), has_module=False), "TestInitialElection2A")
    assert result.verdict is Verdict.PASSED
    assert result.warnings[0].startswith("raft/config.go was left out")


@pytest.mark.nightly
def test_a_lab_without_a_module_gets_packages_as_in_a_gopath(tmp_path: Path) -> None:
    """The advice works, and the error names the user's own file."""
    lab = edited(
        tmp_path, ("raft.go", "import (\n", 'import (\n\t_ "github.com/some/log"\n'), has_module=False
    )
    with pytest.raises(ContractError) as raised:
        build(locate(str(lab)), Clock.VIRTUAL)
    assert raised.value.found.startswith("raft/raft.go:")
    assert "src/github.com/OWNER/NAME" in raised.value.advice
    package = lab / "src" / "github.com" / "some" / "log"
    package.mkdir(parents=True)
    (package / "go.mod").write_text("module github.com/some/log\n")
    (package / "log.go").write_text("package log\n")
    assert build(locate(str(lab)), Clock.VIRTUAL).is_file()


def test_two_workers_build_a_lab_once(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The second one waits, and its progress shows that it does not hang."""
    built = []

    def compile_slowly(world, _survey, program: Path) -> bytes:
        assert not world.race
        assert not world.replace_persister
        built.append(program)
        before = progress()
        while len(built) == 1 and progress() == before:
            time.sleep(0.01)
        program.touch(0o700)
        return b""

    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setattr(_build, "_compile", compile_slowly)
    location = locate(str(copy_lab(tmp_path)))
    with ThreadPoolExecutor(2) as workers:
        programs = set(workers.map(build, [location] * 2, [Clock.VIRTUAL] * 2))
    assert len(built) == len(programs) == 1


def test_libraries_that_the_lab_does_not_import_are_not_parsed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """There are more of their files than raftkit reads, and they sort before those of the lab."""
    lab = edited(tmp_path, ("uses.go", "", 'package raft\nimport _ "a.org/used"\n'), has_module=False)
    files = {f"a.org/unused/file_{number}.go": "package unused\n" for number in range(MOST_FILES)}
    files["a.org/used/used.go"] = 'package used\r\nimport _ "a.org/inner"\r\nfunc F() {}\r\n'
    files["a.org/inner/inner.go"] = "package inner\n"
    for name, text in files.items():
        (lab / "src" / name).parent.mkdir(parents=True, exist_ok=True)
        (lab / "src" / name).write_bytes(text.encode())
    parsed_folders = set()
    parse = _reader._parse

    def note_and_parse(toolchain, isolate, texts):
        parsed_folders.update(path.parent.name for path in texts)
        return parse(toolchain, isolate, texts)

    monkeypatch.setattr(_reader, "_parse", note_and_parse)
    build(locate(str(lab / "src/raft")), Clock.VIRTUAL)

    assert "inner" in parsed_folders
    assert "unused" not in parsed_folders
