"""An isolated Go lab gives the same run, and reaches nothing else, neither when it is built nor when it runs.

Every target of an attempt is a file or a server that the test has made.
"""

import os
import shutil
import socket
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

import pytest
from container import at_level
from go_runs import Run
from variants import LAB, LIMITS, VARIANTS, make_variant, needs_go

from raftkit.contract import Location, locate
from raftkit.errors import ContractError, RunFailed
from raftkit.model import USUAL_MODE, Clock, Verdict
from raftkit.runner.child.watchdog import Watchdog
from raftkit.worlds.go import (
    Delays,
    GoWorld,
    IsolatedGoProcess,
    _build,
    _isolated_build,
    build,
    build_instrumented,
)
from raftkit.worlds.messages import CreateServer, LogLine
from raftkit.worlds.sandbox import FOLDER_BYTES, FOLDER_FILES, Level, isolation_here
from raftkit.worlds.sandbox._chroot import ROOTS
from raftkit.worlds.sandbox._lockdown import OWN_USER_BASE

pytestmark = [
    needs_go,
    pytest.mark.slow,
    pytest.mark.skipif(not isolation_here().files, reason="this machine cannot hide files"),
]
SECRET = "the hidden test is called Zebra"
ATTEMPTS = Path(__file__).with_name("isolated") / "attempts.go"


def copy_lab(folder: Path, files: dict[str, str]) -> Location:
    """Our own lab, with more files in its package."""
    shutil.copytree(LAB / "src", folder / "src")
    for name, text in files.items():
        (folder / "src/raft" / name).write_text(text)
    return locate(str(folder))


@dataclass
class Course:
    """A rubric, another submission, and a submission that makes the attempt which its file ``order`` names."""

    folder: Path
    location: Location
    program: Path

    def attempt(self, *order: object) -> str:
        """Return what server 0 prints while it is made."""
        root = self.location.roots[0]
        (root / "order").write_text("\n".join(map(str, order)))
        if ROOTS in os.environ:  # a root has a copy of the last order
            for copy in Path(os.environ[ROOTS]).iterdir():
                shutil.rmtree(copy)
        watch = partial(Watchdog, replace(LIMITS, idle_seconds=60.0))  # a disk may be slow
        process = IsolatedGoProcess(
            self.program,
            root,
            "1",
            Clock.VIRTUAL,
            LIMITS,
            watch,
            delays=Delays.NONE,
            is_instrumented=False,
            hidden=(),
        )
        world = GoWorld(process)
        try:
            world.send(CreateServer(1, 0, 1, 3, b"", b""))
            return " ".join(each.text for each in world.run_until(1).outputs if isinstance(each, LogLine))
        finally:
            world.close()
            assert not os.path.exists(process._folder)


@pytest.fixture(scope="module")
def course(tmp_path_factory: pytest.TempPathFactory) -> Course:
    folder = tmp_path_factory.mktemp("course")
    (folder / "rubric.yaml").write_text(SECRET)
    other = copy_lab(folder / "other", {})
    location = copy_lab(folder / "own", {"attempts.go": ATTEMPTS.read_text()})
    text = location.path.read_text().replace("\trf := &Raft{", "\tattempt()\n\trf := &Raft{")
    location.path.write_text(text)
    for path in (folder, other.path.parent, location.path.parent):
        path.chmod(0o777)  # only the isolation protects them
    return Course(folder, location, build(location, Clock.VIRTUAL, isolate=True))


@pytest.fixture(params=[Level.SEALED, Level.CHROOTED, Level.FILTERED])
def level(request: pytest.FixtureRequest) -> Iterator[Level]:
    with at_level(request.param):
        yield request.param


# -- When it runs


def test_it_reads_and_writes_only_its_own_files(course: Course, level: Level) -> None:
    rubric, own = course.folder / "rubric.yaml", course.location.path
    assert course.attempt("read", own) == "done"
    assert course.attempt("write", "logs.txt") == "done"
    assert course.attempt("read", "logs.txt").startswith("refused")  # that of the process before
    for order in [
        ("read", rubric),
        ("read", course.folder / "other/src/raft/raft.go"),
        ("write", rubric),
        ("write", course.folder / "new"),
        ("write", own),
        ("write", course.program),
        ("chmod", rubric),
        ("link", rubric),
    ]:
        assert course.attempt(*order).startswith("refused"), order
    assert rubric.read_text() == SECRET
    assert not (course.folder / "new").exists()


def test_it_reaches_no_server_and_starts_no_process(course: Course, level: Level) -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        assert course.attempt("connect", server.getsockname()[1]) == "refused: operation not permitted"
        server.setblocking(False)
        with pytest.raises(BlockingIOError):
            server.accept()
    assert course.attempt("start", course.program) == "refused: operation not permitted"


def test_its_memory_is_limited(course: Course, level: Level) -> None:
    with pytest.raises(RunFailed) as failed:
        course.attempt("allocate", 8 << 30)
    assert "memory" in failed.value.failure.summary


def test_its_folder_is_limited(course: Course, level: Level) -> None:
    assert course.attempt("fill", FOLDER_BYTES // 2) == "done"
    assert course.attempt("overfill", 2 * FOLDER_BYTES).startswith("refused")
    if level is Level.SEALED:
        assert course.attempt("files", 2 * FOLDER_FILES) == "refused: no space left on device"
    else:
        with pytest.raises(RunFailed, match="too many files"):
            course.attempt("files", 2 * FOLDER_FILES)


@pytest.mark.parametrize("apart", [False, True])
def test_a_seed_gives_the_same_run(apart: bool, run: Run) -> None:
    modes = [replace(USUAL_MODE, apart=apart, isolate=isolate) for isolate in (False, True)]
    usual, isolated = (run(LAB, "TestPersist12C", mode=mode) for mode in modes)
    assert (isolated.verdict, isolated.trace_digest) == (Verdict.PASSED, usual.trace_digest)


@pytest.mark.parametrize("name", ["panics", "loops-without-waiting"])
def test_a_process_that_ends_badly_is_reported_as_usual(name: str, run: Run, tmp_path: Path) -> None:
    variant = VARIANTS[name]
    result = run(make_variant(variant, tmp_path), variant.test, mode=replace(USUAL_MODE, isolate=True))
    assert result.verdict == variant.verdict
    assert variant.phrase in str(result.failure)


# -- When it is built


def test_a_build_includes_no_other_file(level: Level, tmp_path: Path) -> None:
    """Without isolation the assembler reads the file, and quotes it in its complaint."""
    (tmp_path / "rubric.yaml").write_text("Zebra\n")
    location = copy_lab(tmp_path / "own", {"leak.s": f'#include "{tmp_path}/rubric.yaml"\n'})
    with pytest.raises(ContractError) as refused:
        build(location, Clock.VIRTUAL, isolate=True)
    assert "#include" in refused.value.found
    assert "Zebra" not in str(refused.value)
    with pytest.raises(ContractError, match="Zebra"):
        build(location, Clock.VIRTUAL)


def test_the_autograder_builds_as_another_user(tmp_path: Path) -> None:
    with at_level(Level.CHROOTED):
        program = build(copy_lab(tmp_path, {}), Clock.VIRTUAL, isolate=True)
    assert program.stat().st_uid >= OWN_USER_BASE


def test_links_and_replacements_stay_in_the_module(course: Course, tmp_path: Path) -> None:
    location = copy_lab(tmp_path, {})
    link, mod = location.path.with_name("leak.go"), location.roots[0] / "go.mod"
    link.symlink_to(course.folder / "other/src/raft/raft.go")
    with pytest.raises(ContractError, match=r"a link raft/leak\.go that points outside"):
        build(location, Clock.VIRTUAL, isolate=True)
    link.unlink()
    mod.write_text(f"{mod.read_text()}\nrequire other v1.0.0\nreplace other => {course.folder}/other/src\n")
    with pytest.raises(ContractError, match="the module other is not in src/"):
        build(location, Clock.VIRTUAL, isolate=True)


def test_a_build_embeds_no_other_file(course: Course, tmp_path: Path) -> None:
    code = 'package raft\n\nimport _ "embed"\n\n//go:embed rubric.yaml\nvar Rubric string\n'
    location = copy_lab(tmp_path, {"leak.go": code})
    location.path.with_name("rubric.yaml").symlink_to(course.folder / "rubric.yaml")
    with pytest.raises(ContractError, match=r"pattern rubric\.yaml"):
        build(location, Clock.VIRTUAL, isolate=True)


def test_the_memory_of_a_build_is_limited(tmp_path: Path) -> None:
    """The assembler keeps each of these symbols in memory."""
    symbols = [
        f"DATA ·large{n}+1999999992(SB)/8, $1\nGLOBL ·large{n}(SB), 16, $2000000000\n" for n in range(2)
    ]
    location = copy_lab(tmp_path, {"large.s": "".join(symbols)})
    with pytest.raises(ContractError, match="out of memory"):
        build(location, Clock.VIRTUAL, isolate=True)


@pytest.mark.parametrize(
    ("limit", "value", "found"),
    [
        ("STEP_CPU_SECONDS", 3, "signal: (killed|CPU time limit exceeded)"),  # go itself needs half a second
        ("FILE_BYTES", 1000, "file too large"),
        ("FOLDER_BYTES", 1000, "the compiler was stopped"),
        ("seconds", 0.3, "the compiler was stopped"),
    ],
)
def test_the_time_and_the_disk_space_of_a_build_are_limited(
    limit: str, value: float, found: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The lab is correct, but the compiler needs about 20 s for it."""
    functions = (f"func F{n}(a []int) int {{ return a[a[{n}]] / a[1] }}\n" for n in range(30_000))
    location = copy_lab(tmp_path, {"long.go": "package raft\n" + "".join(functions)})

    def limited(toolchain, arguments, root, folder, seconds, reads, more):
        if arguments[0] == "build" and limit == "seconds":
            seconds = value
        elif arguments[0] == "build":
            monkeypatch.setattr(_isolated_build, limit, value)
            # Go writes an index of each package whose files are two seconds old, as the patched ones may be
            # by now. If that write is the first to meet the limit, Go only says "is not in std".
            more = more | {"GODEBUG": "asyncpreemptoff=1,goindex=0"}
        return _isolated_build.run_go_isolated(toolchain, arguments, root, folder, seconds, reads, more)

    monkeypatch.setattr(_build, "run_go_isolated", limited)
    with pytest.raises(ContractError, match=found):
        build(location, Clock.VIRTUAL, isolate=True)


def test_a_build_shares_only_the_standard_library(
    level: Level, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It compiles none of that again, and no command outside the sandbox runs in the lab or builds its files."""
    location = copy_lab(tmp_path, {})
    outside, compiled = [], []
    run_go = _build.run_go

    def record(command: list[str], folder: Path) -> tuple[int, str]:
        overlay = Path(command[command.index("-overlay") + 1])
        outside.append(f"{command} {folder} {overlay.read_text()}")
        return run_go(command, folder)

    def verbose(toolchain, arguments, *more):
        code, said, printed = _isolated_build.run_go_isolated(
            toolchain, [arguments[0], "-v", *arguments[1:]], *more
        )
        compiled.extend(said.split())
        return code, said, printed

    monkeypatch.setattr(_build, "run_go", record)
    monkeypatch.setattr(_build, "run_go_isolated", verbose)
    _, sources = build_instrumented(location, isolate=True)
    assert "raft/raft.go" in [source.file for source in sources]
    assert "6.824/raft" in compiled
    assert [name for name in compiled if not name.startswith("6.824/")] == []
    assert outside
    assert not any(str(tmp_path) in text for text in outside)
