"""TinyKV, PingCAP's course. Its Raft has etcd's interface, and runs through the adapter in ``impls/guests/tinykv``."""

from pathlib import Path

from raftkit.course.go.text import WITHOUT_GO, GoReader, find_make, package_code

HINT = "TinyKV: raftkit's 2A to 2C test project 2A, and 2D tests project 2C. S0 is id 1."


def is_tinykv(package: Path) -> bool:
    """Whether a package is the Raft of a TinyKV checkout, and its author has not given it the lab's ``Make``."""
    is_checkout = (package / "rawnode.go").is_file() and (package.parent / "proto/pkg/eraftpb").is_dir()
    return is_checkout and find_make(package_code(package)) is None


def is_unwritten(package: Path, function: str, reader: GoReader = WITHOUT_GO) -> bool:
    """Whether a function is still as the course hands it out: empty, or with only ``return nil, nil``."""
    found = ((file, each) for file in reader.package(package) for each in file.declarations)
    codes = (
        file.code[each.start : each.end] for file, each in found if each.name.rpartition(".")[2] == function
    )
    bodies = (code.partition("{")[2].partition("}")[0] for code in codes if "{" in code)
    return any(body.split() in ([], ["return", "nil,", "nil"]) for body in bodies)
