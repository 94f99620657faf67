"""Who handed in what, and where in it the implementation is."""

import pytest

from raftkit.commands.grade.submissions.archives import SubmissionError
from raftkit.commands.grade.submissions.implementation_search import implementation_in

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


def go_labs(files: tuple[str, ...]) -> list[str]:
    return [file for file in files if file.endswith("raft.go")]


@pytest.mark.parametrize(("files", "expected"), FOUND)
def test_the_implementation_is_found(files: tuple[str, ...], expected: str) -> None:
    """At the top, one folder down, as a package, or alone."""
    assert implementation_in(files, go_labs=go_labs(files)) == expected


@pytest.mark.parametrize(
    ("files", "message"),
    [
        pytest.param((), "no file at all", id="nothing"),
        pytest.param(("main.go", "go.mod"), "main.go, go.mod", id="go"),
        pytest.param(
            ("a/raft.py", "b/raft.py"), "more than one implementation: a/raft.py, b/raft.py", id="two"
        ),
        pytest.param(("a/raft/raft.go", "b/raft1/raft.go"), "more than one implementation", id="two-go-labs"),
        pytest.param(("one.py", "two.py"), "found       one.py, two.py", id="neither-is-called-so"),
    ],
)
def test_what_is_not_found_is_told_with_what_was_looked_for(files: tuple[str, ...], message: str) -> None:
    """So that a student can hand in again."""
    with pytest.raises(SubmissionError) as refused:
        implementation_in(files, go_labs=go_labs(files))
    assert message in str(refused.value)


def test_where_names_do_not_tell_the_one_file_with_a_raft_in_it_is_found() -> None:
    """A test, a helper or notes beside it are none."""
    files = ("my_raft.py", "test_my_raft.py", "helper.py")
    assert implementation_in(files, lambda file: file == "my_raft.py") == "my_raft.py"
    with pytest.raises(SubmissionError, match="more than one implementation: my_raft"):
        implementation_in(files, lambda file: True)
