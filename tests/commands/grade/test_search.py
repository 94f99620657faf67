"""Who handed in what, and where in it the implementation is."""

from pathlib import Path

import pytest
from small_course import write

from raftkit.commands.grade.submissions.archives import SubmissionError
from raftkit.commands.grade.submissions.implementation_search import implementation_in
from raftkit.contract import default_implementation
from raftkit.errors import ContractError

FOUND = [
    pytest.param(("raft.py",), "raft.py", id="at-the-top"),
    pytest.param(("raft.py", "helpers.py", "old/raft.py"), "raft.py", id="top-before-folder"),
    pytest.param(("lab/raft.py", "lab/helpers.py"), "lab/raft.py", id="all-in-a-folder"),
    pytest.param(("a/b/c/raft.py", "a/b/c/x.txt"), "a/b/c/raft.py", id="all-in-folders-of-folders"),
    pytest.param(("README.md", "impl/raft.py"), "impl/raft.py", id="one-folder-down"),
    pytest.param(("x/README.md", "x/impl/raft.py"), "x/impl/raft.py", id="one-folder-down-in-a-folder"),
    pytest.param(("raft/__init__.py", "raft/raft.py"), "raft/raft.py", id="package-with-raft"),
    pytest.param(("raft/__init__.py", "raft/log.py"), "raft/__init__.py", id="package"),
    pytest.param(("lab/raft/__init__.py", "lab/raft/log.py"), "lab/raft/__init__.py", id="package-in-a-folder"),
    pytest.param(("mine.py", "notes.txt"), "mine.py", id="lone-file"),
    pytest.param(("6.824/src/raft/raft.go", "6.824/src/go.mod", "6.824/plot.py"), "6.824/src/raft/raft.go", id="go-lab"),
    pytest.param(("raft/raft.go", "raft/log.go"), "raft/raft.go", id="go-package-alone"),
    pytest.param(("src/mine.py", "notes.txt"), "src/mine.py", id="lone-file-in-a-folder"),
    pytest.param(("Raft.py", "notes.py"), "Raft.py", id="another-case"),
    pytest.param(("report.pdf", "lab2/src/raft.py", "lab2/test.py"), "lab2/src/raft.py", id="two-folders-down"),
]  # fmt: skip


RAFT = "class Raft: ...\n"


def found_among(folder: Path, files: tuple[str, ...]) -> str:
    go = "package raft\n\ntype Raft struct{}\n"
    write(folder, {file: go * file.endswith("raft.go") + f"// {file}" for file in files})
    return implementation_in(folder, files)


@pytest.mark.parametrize(("files", "expected"), FOUND)
def test_the_implementation_is_found(tmp_path: Path, files: tuple[str, ...], expected: str) -> None:
    """At the top, one folder down, as a package, or alone."""
    assert found_among(tmp_path, files) == expected


@pytest.mark.parametrize(
    ("files", "message"),
    [
        pytest.param((), "no usable file", id="nothing"),
        pytest.param(("main.go", "go.mod"), "main.go, go.mod", id="go"),
        pytest.param(
            ("a/raft.py", "b/raft.py"), "more than one implementation: a/raft.py, b/raft.py", id="two"
        ),
        pytest.param(("a/raft/raft.go", "b/raft1/raft.go"), "more than one implementation", id="two-go-labs"),
        pytest.param(("one.py", "two.py"), "found       one.py, two.py", id="neither-is-called-so"),
    ],
)
def test_what_is_not_found_is_told_with_what_was_looked_for(
    tmp_path: Path, files: tuple[str, ...], message: str
) -> None:
    """So that a student can hand in again."""
    with pytest.raises(SubmissionError) as refused:
        found_among(tmp_path, files)
    assert message in str(refused.value)


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        (("my_raft.py", "test_my_raft.py"), "my_raft.py"),
        (("my_raft.py", "notes/old/raft.py"), "my_raft.py"),
        (("src/lab/node.py", "tests/fakes/raft.py"), "src/lab/node.py"),
        (("my_raft.py", "old/raft.py"), None),
        (("my_raft.py", "helper.py"), None),
    ],
)
def test_a_grading_finds_what_the_student_tests(
    tmp_path: Path, files: tuple[str, ...], expected: str | None
) -> None:
    write(tmp_path, {file: f"{RAFT}# {file}" for file in files})
    if expected:
        assert implementation_in(tmp_path, files) == default_implementation(tmp_path) == expected
        return
    with pytest.raises(SubmissionError, match="more than one implementation"):
        implementation_in(tmp_path, files)
    with pytest.raises(ContractError, match="several implementations"):
        default_implementation(tmp_path)
