"""No line is wider than the terminal, no word is broken, and a folded command still runs."""

import io
import shlex
import subprocess

import pytest

from raftkit.report.screen.folding import fit, wrap_words
from raftkit.report.screen.terminal import TerminalScreen

LONG_PATH = "/home/student/courses/distributed-systems/.raftkit/runs/20260301T101500Z-1000-4711/TestBackup2B-1/trace.jsonl"


def test_a_pipe_and_a_short_line_are_left_alone() -> None:
    assert fit(f"trace  {LONG_PATH}", None) == f"trace  {LONG_PATH}"
    assert fit("a   b  ", 80) == "a   b  "


def test_prose_continues_below_its_label() -> None:
    assert fit(f"  try        {'some words ' * 6}", 60).split("\n") == [
        "  try        some words some words some words some words",
        "             some words some words",
    ]


def test_the_verdict_breaks_between_its_fields() -> None:
    line = "PASS  3 passed  reference.py  seed 1652566601  15.4 s virtual, 2.0 s real, 1.9 s CPU"
    assert fit(line, 80).split("\n") == [line[:45], "      15.4 s virtual, 2.0 s real, 1.9 s CPU"]


def test_a_path_stays_whole_if_the_terminal_has_room_for_it() -> None:
    assert LONG_PATH in fit(f"  trace      {LONG_PATH}", len(LONG_PATH) + 1)


@pytest.mark.parametrize("width", [40, 60, 80])
def test_a_longer_path_breaks_after_a_slash(width: int) -> None:
    rows = fit(f"  trace      {LONG_PATH}", width).split("\n")
    assert max(map(len, rows)) <= width
    assert all(row.endswith("/") for row in rows[:-1])
    assert "".join(row.strip() for row in rows) == f"trace      {LONG_PATH}"


def test_a_word_without_slashes_is_cut_only_at_the_terminals_edge() -> None:
    assert fit("x" * 100, 80) == f"{'x' * 80}\n{'x' * 20}"


@pytest.mark.parametrize("width", [40, 61, 80])
@pytest.mark.parametrize(
    "label", ["  repeat  ", "next, try many seeds: ", "a sentence that is long and comes first, to be read: "]
)
@pytest.mark.parametrize("path", ["impls/my_raft.py", LONG_PATH, LONG_PATH.replace("courses", "my courses")])
def test_a_shell_reads_a_folded_command_as_before(label: str, path: str, width: int) -> None:
    words = [
        "raftkit",
        "test",
        "TestFigure8Unreliable2C",
        "-k",
        "a, b or c",
        "--impl",
        path,
        "--seed",
        "1234567",
    ]
    folded = fit(label + shlex.join(words), width)
    assert max(map(len, folded.split("\n"))) <= width
    script = f"printf '%s\\n' {folded[folded.index('raftkit') :]}"
    assert subprocess.check_output(["sh", "-c", script], text=True).splitlines() == words


@pytest.mark.parametrize(
    "sentence",
    [
        "  try     this is a long sentence, and `COMMAND` shows the failure in full",
        "  try     this is a long sentence, which ends with a command: COMMAND",
    ],
)
@pytest.mark.parametrize("path", ["last", LONG_PATH, "my courses/distributed systems/lab 3"])
def test_a_command_in_a_sentence_can_be_pasted_at_any_width(sentence, path):
    words = ["raftkit", "why", path, "--field", "commitIndex"]
    line = sentence.replace("COMMAND", shlex.join(words))
    for width in range(40, 130):
        for shown in (fit(line, width), fit("\n".join(wrap_words(line, 80)), width)):
            (copied,) = shown[shown.index("raftkit") :].split("`")[0].replace("\\\n", "").splitlines()
            assert shlex.split(copied) == words
            assert max(map(len, shown.splitlines())) <= width


def test_a_change_of_folder_can_be_pasted():
    assert fit(f"  cd {LONG_PATH}", 40).replace("\\\n", "").split() == ["cd", LONG_PATH]


def test_a_sentence_about_a_command_gets_no_backslash() -> None:
    assert "\\" not in fit("raftkit why shows the last failure in full, and raftkit timeline draws it.", 40)


def test_a_screen_folds_every_line(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "50")
    TerminalScreen(shown := io.StringIO()).line(f"results are in {LONG_PATH}")
    assert shown.getvalue() == fit(f"results are in {LONG_PATH}", 50) + "\n"


@pytest.mark.parametrize("width", [40, 60, 80])
@pytest.mark.parametrize("folder", ["", "/usr/local/bin/", f"{LONG_PATH}/", f"/my files{LONG_PATH}/"])
@pytest.mark.parametrize(
    "command",
    ["go install github.com/go-delve/delve/cmd/dlv@latest", "dask worker tcp://scheduler.invalid:8786"],
)
def test_the_command_of_another_program_can_be_pasted(command: str, folder: str, width: int) -> None:
    program, *arguments = command.split()
    words = [folder + program, *arguments]
    folded = fit(f"  try: {shlex.join(words)}", width)
    assert max(map(len, folded.split("\n"))) <= width
    pasted = folded.removeprefix("  try:").lstrip()
    assert subprocess.check_output(["sh", "-c", f"printf '%s\\n' {pasted}"], text=True).splitlines() == words
