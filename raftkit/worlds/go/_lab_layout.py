"""The shape of a lab: where an edition keeps ``ApplyMsg`` and ``Persister``, judging by the parameters of ``Make``."""

import re
from dataclasses import dataclass
from pathlib import Path

from raftkit.contract import Location
from raftkit.course.forks import CourseFork, fork_of
from raftkit.course.go.text import find_make, imports_of
from raftkit.errors import ContractError

WANTED = "func {Make}(peers []*{labrpc}.ClientEnd, me int, persister *Persister, applyCh chan {ApplyMsg})"
OWN_TESTS = "`raftkit gotest` runs the lab as it is, with its own tests"


@dataclass(frozen=True, slots=True)
class LabLayout:
    """By what paths the types are imported that ``Make`` is given.

    Attributes:
        peers: The package of ``ClientEnd``.
        persister: That of ``Persister``: the package raft itself, or the tester's; empty if ``Make`` takes none.
        messages: That of ``ApplyMsg``: the package raft itself, or one for the interface.
    """

    peers: str
    persister: str
    messages: str


def read_shape(location: Location, texts: dict[Path, str], module: str) -> LabLayout:
    """Find the shape of a package.

    Args:
        texts: Its files, and what stands in each.
        module: The name of its module, of which all that it is given must be.

    Raises:
        ContractError: There is no ``Make``, or it takes something else.
    """
    fork = fork_of(location.path.parent)
    for file, text in texts.items():
        if (made := find_make(text, fork.make)) is not None:
            imports = imports_of(text)
            found = [
                _path(made[1], name, imports, location.module)
                for name in ("ClientEnd", "Persister", fork.message)
            ]
            # `a, b int` are two parameters, `f func(int, int)` is one, and `voters ...int` may be left out.
            parameters = [each for each in re.sub(r"\([^()]*\)", "", made[1]).split(",") if each.strip()]
            has_three, has_more = len(parameters) == 3, sum("..." not in each for each in parameters) > 4
            needed = (
                found[::2] if has_three and "Persister" not in made[1] and "..." not in made[1] else found
            )
            if (
                has_more
                or location.module == found[0]
                or not all(path.startswith(f"{module}/") for path in needed)
            ):
                raise _not_the_labs(file, " ".join(made[0].split()), fork)
            return LabLayout(*found)
    raise _not_the_labs(location.path, f"no func {fork.make} in {location.path.parent.name}/", fork)


def _path(signature: str, name: str, imports: dict[str, str], own: str) -> str:
    """By what path a type of the signature is imported; empty when that is not known."""
    found = re.search(rf"(?:\b(\w+)\.)?\b{name}\b", signature)
    if found is None:
        return ""
    return imports.get(found[1], "") if found[1] else own


def _not_the_labs(file: Path, found: str, fork: CourseFork) -> ContractError:
    return ContractError(
        f"{file.parent.name}/ has no function {fork.make} with the lab's parameters",
        where=str(file),
        found=found,
        wanted=WANTED.format_map(fork.names),
        advice="keep the lab's parameters; their types may be in other packages, as in raftapi.ApplyMsg. "
        "If your course has other names, give them in a comment: //raftkit:names YourName=Make. "
        f"{OWN_TESTS}",
    )
