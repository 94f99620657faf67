"""Some questions have one reader, because several would disagree about the rare cases."""

import ast
from pathlib import Path

from raftkit_source import nodes_of

import raftkit

ROOT = Path(raftkit.__file__).parent
EXCEPTIONS = {
    "worlds/app/sockets/_message.py": "it asks only whether a message has such a field",
    "worlds/app/sockets/_calls.py": "it finds a reply's request, before there is a trace",
    "oracles/shared/unreadable_messages.py": "it asks only whether a reply has such a field",
    "oracles/must_happen/_sound_designs.py": "a refused PreVote only excuses a Raft, and may have any method's name",
}


def test_no_other_module_reads_the_flag_of_a_reply() -> None:
    """Only ``raftkit.trace`` decides whether a reply says yes. A 1 in a vote, for example, may name server 1."""
    readers = {
        file.relative_to(ROOT).as_posix()
        for file in ROOT.rglob("*.py")
        for node in nodes_of(file)
        if isinstance(node, ast.ImportFrom) and node.module == "raftkit.trace.messages"
        if "flag" in [each.name for each in node.names] and not file.is_relative_to(ROOT / "trace")
    }
    assert readers == set(EXCEPTIONS)


def test_no_other_module_reads_what_a_python_file_imports() -> None:
    """That is the job of ``course/import_statements.py``."""
    readers = {
        file.relative_to(ROOT).as_posix()
        for file in ROOT.rglob("*.py")
        for node in nodes_of(file)
        if isinstance(node, ast.Attribute) and node.attr in ("Import", "ImportFrom")
    }
    assert (
        readers
        == {
            "commands/grade/submissions/similar_structures.py",  # it skips these statements
            "worlds/python/recorder/_sites.py",  # and so does this
            "simulator/instrument/_accesses.py",  # it needs the variables that they bind in the tree that it rewrites
            "simulator/instrument/_log_code.py",  # and so does this
        }
    )
