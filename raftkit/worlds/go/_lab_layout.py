"""The shape of a lab: where an edition keeps ``ApplyMsg`` and ``Persister``, judging by the parameters of ``Make``."""

from dataclasses import dataclass
from pathlib import Path

from raftkit.contract import Location
from raftkit.course.forks import CourseFork, fork_of
from raftkit.course.go.persister import find_function, signature
from raftkit.course.go.syntax import GoField, GoFile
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


def read_shape(location: Location, files: list[GoFile], module: str) -> LabLayout:
    """Find the shape of a package.

    Args:
        module: The name of its module, of which all that it is given must be.

    Raises:
        ContractError: There is no ``Make``, or it takes something else.
    """
    fork = fork_of(location.path.parent)
    if (make := find_function(files, fork.make)) is None:
        raise _not_the_labs(location.path, f"no func {fork.make} in {location.path.parent.name}/", fork)
    parameters = make.declared.parameters
    found = [
        _path(parameters, name, make.file, location.module)
        for name in ("ClientEnd", "Persister", fork.message)
    ]
    # `voters ...int` may be left out.
    given = [each for each in parameters if not each.type.startswith("...")]
    lacks_persister = len(parameters) == len(given) == 3 and not any(
        "Persister" in each.type for each in given
    )
    needed = found[::2] if lacks_persister else found
    if len(given) > 4 or location.module == found[0] or not all(needed):
        raise _not_the_labs(make.file.path, signature(*make), fork)
    if foreign := [path for path in needed if not path.startswith(f"{module}/")]:
        advice = f"import the lab's own copy of that package, by a path that begins with {module}/"
        if "/" not in foreign[0]:  # as in a GOPATH, which the editions until 2018 use
            advice = f"remove go.mod, which does not fit this import, or {advice}"
        raise ContractError(
            f"{fork.make} takes a type from {foreign[0]}, which is not in a folder below the module {module}",
            where=str(make.file.path),
            advice=advice,
        )
    return LabLayout(*found)


def _path(parameters: tuple[GoField, ...], name: str, file: GoFile, own: str) -> str:
    """By what path a type of the parameters is imported; empty when that is not known."""
    for used in (used for each in parameters for used in file.names_in(each.type_at, each.end)):
        if used.last == name:
            imported = file.imports_by_name.get(used.name.partition(".")[0])
            return own if used.name == name else imported.value if imported else ""
    return ""


def _not_the_labs(file: Path, found: str, fork: CourseFork) -> ContractError:
    return ContractError(
        f"{file.parent.name}/ has no function {fork.make} with the lab's parameters",
        where=str(file),
        found=found,
        wanted=WANTED.format_map(fork.names),
        advice="keep the lab's parameters; their types may be in other packages, as in raftapi.ApplyMsg. "
        "If your course has other names, declare them in a comment: //raftkit:names YourName=Make. "
        f"{OWN_TESTS}",
    )
