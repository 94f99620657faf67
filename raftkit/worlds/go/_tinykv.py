"""Adds raftkit's adapter to what the build of a TinyKV checkout sees."""

from pathlib import Path

from raftkit.contract import Location
from raftkit.course.go.text import GoReader
from raftkit.course.tinykv import is_unwritten
from raftkit.errors import ContractError
from raftkit.support.paths import impls_dir
from raftkit.worlds.go._replacements import Replacements

ADAPTER_FILE = impls_dir() / "guests/tinykv/raft.go"
ADAPTER_FOLDER = "raftkit_adapter"


def put_adapter(seen: Replacements, location: Location) -> Location:
    """Return the adapter's place beside the student's package. The driver takes it for the lab."""
    package, module = location.path.parent, location.module.rpartition("/")[0]
    text = ADAPTER_FILE.read_text(encoding="utf-8").replace('"tinykv/', f'"{module}/')
    file = package.with_name(ADAPTER_FOLDER) / "raft.go"
    seen.put(file, text.replace(f'"{module}/raft"', f'"{location.module}"'))
    return Location(file, location.roots, f"{module}/{ADAPTER_FOLDER}")


def refuse_without_node(package: Path, reader: GoReader) -> None:
    """Refuse a checkout whose author has not come to RawNode.

    Raises:
        ContractError: ``NewRawNode`` is as the course hands it out.
    """
    if is_unwritten(package, "NewRawNode", reader):
        raise ContractError(
            "NewRawNode is not written yet, and raftkit runs TinyKV's Raft through RawNode",
            where=str(package / "rawnode.go"),
            advice="write NewRawNode, HasReady, Ready and Advance (2AC). Until then, use `make project2aa project2ab`",
        )


def unfit_for_adapter(package: Path, said: str) -> ContractError:
    """Return the refusal of a package that compiles, while the adapter does not compile with it."""
    return ContractError(
        f"{package.name}/ compiles, but raftkit's adapter for TinyKV does not compile with it",
        where=str(ADAPTER_FILE),
        found=said,
        advice="keep the names and parameters of RawNode, Ready, Config and MemoryStorage as the course hands them out",
    )
