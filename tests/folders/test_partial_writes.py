"""A failing write may first write a part of its data, as on a disk that fills up."""

from collections.abc import Callable
from pathlib import Path

import pytest

from raftkit.model import Result, Verdict
from raftkit.model.files import PAGE
from raftkit.trace import Logged, read_trace

Run = Callable[..., Result]
TESTS = ("TestFullDisk1", "TestFullDisk2")
KEEPS_A_TORN_RECORD = ("self.file.truncate(end)", "")
APPENDS_TO_A_LEFTOVER = ('".new", "wb"', '".new", "ab"')
RETRIES_AT_ONCE = (
    "    file.write(HEADER.pack(len(body), zlib.crc32(body)) + body)\n",
    """    rest = HEADER.pack(len(body), zlib.crc32(body)) + body
    while rest:
        with __import__("contextlib").suppress(OSError):
            rest = rest[os.write(file.fileno(), rest) :]
""",
)


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("edit", "file", "advice"),
    [
        (KEEPS_A_TORN_RECORD, "wal", "remove an incomplete"),
        (APPENDS_TO_A_LEFTOVER, "wal.new", "temporary file"),
    ],
    ids=["log", "temporary file"],
)
def test_a_record_behind_a_part_of_another_is_convicted(
    run_skeleton: Run, edit: tuple[str, str], file: str, advice: str
) -> None:
    results = (run_skeleton(test, "kill", edit) for test in TESTS)
    failure = next(each.failure for each in results if each.verdict.is_failure)
    assert failure.explanation.cause == "file_behind_a_part"
    assert f"to {file} wrote only" in failure.explanation.broken_by
    assert advice in failure.advice


@pytest.mark.slow
@pytest.mark.parametrize("edits", [(), (RETRIES_AT_ONCE,)], ids=["goes down", "retries at once"])
def test_a_correct_log_passes(run_skeleton: Run, edits: tuple[tuple[str, str], ...]) -> None:
    assert {run_skeleton(test, "kill", *edits).verdict for test in TESTS} == {Verdict.PASSED}


@pytest.fixture
def printed_by(run_skeleton: Run, tmp_path: Path) -> Callable[[str, str], str]:
    """Run a statement as the first write that fails, and return what it has left of a file that had 3 pages of ``o``."""

    def run(statement: str, partial: str) -> str:
        steps = f"{{disk_error: {{servers: 0, nth: 1, partial: {partial}}}}}, sleep: 1s"
        (tmp_path / "my.yaml").write_text(
            f"{{part: x, tests: {{TestMine: {{servers: 1, steps: [{steps}]}}}}}}"
        )
        prepare = ("self.file.seek(0)", f"self.file.seek(0); open('f', 'wb', 0).write(b'o' * {3 * PAGE})")
        write = f"""        try:
            with open('f', 'r+b') as file:
                {statement}
        except OSError:
            print(open('f', 'rb').read().count(b'n'))
        write_record(self.file, record)"""
        edit = ("        write_record(self.file, record)", write)
        result = run_skeleton("TestMine", "kill", prepare, edit, suite=str(tmp_path / "my"))
        return next(each.text for each in read_trace(Path(result.trace_file)) if type(each) is Logged)

    return run


@pytest.mark.parametrize(
    ("offset", "size", "partial", "possible"),
    [
        pytest.param(3 * PAGE, 100, "true", range(1, 100), id="an append ends anywhere"),
        pytest.param(3 * PAGE - 90, 100, "true", range(90, 100), id="old bytes need no space"),
        pytest.param(10, 100, "true", [0, 100], id="a page is overwritten whole or not at all"),
        pytest.param(PAGE - 30, 100, "true", [30], id="an overwrite ends between pages"),
        pytest.param(3 * PAGE, 100, "false", [0, 100], id="only if the fault says so"),
    ],
)
def test_where_a_failing_write_ends(printed_by, offset, size, partial, possible) -> None:
    assert (
        int(printed_by(f"file.seek({offset}); file.write(b'n' * {size}); file.flush()", partial)) in possible
    )
