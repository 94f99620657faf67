"""Asks Go's type checker what a submission declares on the course's types, uses of the tester, and shares in memory.

It reports a method on one of the tester's types, a use of the tester's state, a write to a library's variable, a
declaration that hides a built-in from the tests, and a package variable through which servers exchange data. What
honest labs do is left out: a helper method on ``Persister``, the tester's constants, ``os.Stdout = logFile``, the
usual ``min`` and ``max``, and variables for loggers, settings and counters.
"""

from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

from raftkit.commands.grade.course_tests.handout import Handout
from raftkit.commands.grade.gradebook import Suspicion
from raftkit.course.editions import is_package
from raftkit.course.go.course_files import is_network
from raftkit.course.go.syntax import GoFile
from raftkit.errors import ContractError
from raftkit.worlds.go import FileRole, inspect_module, toolchain_for

ADDED = "raftkit_added_"
"""Begins the name of the file with what a submission has added to one of the teacher's. No line has moved."""
_FOR_LABS = ("type Persister", "Annotate")
"""A file of the tester that declares one of these is there for labs to use."""


def inspect(
    files: Sequence[GoFile], root: Path, handout: Handout, own: Collection[str], *, isolate: bool
) -> Iterator[Suspicion]:
    """Yield what the submission's files among those of a graded module do.

    Args:
        own: The paths of the submission's files in the module.
    """
    try:
        toolchain = toolchain_for(root)
    except ContractError:
        return  # without Go, nothing is built
    roles = {file.path: _role(file, root, handout, own) for file in files}
    # Of two declarations with one name, the checker knows the first. That must be the course's.
    ordered = sorted(files, key=lambda file: roles[file.path] is FileRole.OWN)
    in_virtual_time = [file for file in ordered if file.is_built_in_virtual_time]
    in_real_time = [file for file in ordered if file.is_built]
    for build in [in_virtual_time] if in_virtual_time == in_real_time else [in_virtual_time, in_real_time]:
        given = [(file, roles[file.path]) for file in build]
        found = inspect_module(toolchain, root, handout.module, given, isolate=isolate)
        if found is None:
            yield Suspicion(what="code that Go's type checker could not read within its limits")
            return
        for what, name, line in found:
            yield Suspicion(what=what, file=name.replace(f"/{ADDED}", "/"), line=line)


def _role(file: GoFile, root: Path, handout: Handout, own: Collection[str]) -> FileRole:
    name, folder = file.path.relative_to(root), file.path.parent
    if name.as_posix() in own and name.as_posix() not in handout.files:
        return FileRole.OWN
    is_library = is_network(folder) or is_package(folder, "labgob") or any(map(file.declared.get, _FOR_LABS))
    # As shardcfg: a package inside a lab, to which students may add.
    is_editable = name.parent.as_posix() not in (*handout.whole_packages, *handout.labs.values())
    is_given = (is_library or is_editable) and not name.name.endswith("_test.go")
    return FileRole.GIVEN if is_given else FileRole.TESTER
