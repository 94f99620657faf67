"""Says which files Go reads to build a lab. The cache and the record of a run both take their list from here.

These are the files of all packages that the lab imports, in whichever module they lie, the files that they embed, and
go.mod, go.work and the like. ``go list`` names them, and its answer is kept until one of them changes.
"""

import json
import os
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from raftkit.contract import Location, go_imports, go_module
from raftkit.course.go.course_files import DAEMONS
from raftkit.course.go.text import TEST_DATA, package_files, read_text, source_files
from raftkit.course.tester_functions import may_be_daemon
from raftkit.errors import RaftkitError
from raftkit.worlds.go._cache import (
    BuildInputs,
    build_from_one_source,
    name_for,
    own_source,
    package_inputs,
    states_of,
)
from raftkit.worlds.go._go_command import build_folder, build_settings, cache
from raftkit.worlds.go._isolated_build import is_inside, refuse_outside_files
from raftkit.worlds.go._overlay import module_of
from raftkit.worlds.go._survey import Survey
from raftkit.worlds.go._toolchain import toolchain_for


@dataclass(frozen=True, slots=True)
class GoSource:
    """A package and all that it imports.

    Attributes:
        root: The folder of its module.
        module: The name of that module.
        with_tests: Whether the package's own tests belong to it.
        isolate: Whether it is untrusted. Go then reads it in the sandbox, and no file outside its module counts.
    """

    package: Path
    root: Path
    module: str
    with_tests: bool
    isolate: bool

    @classmethod
    def of_lab(cls, location: Location, *, isolate: bool) -> "GoSource":
        """Return the source of a Raft, or of a service with the Raft that it imports."""
        top = location.service.code if location.service else location
        return cls(top.path.parent, location.roots[0], module_of(location), False, isolate)

    @classmethod
    def of_tests(cls, file: Path, *, isolate: bool) -> "GoSource":
        """Return the source of the tests in a file's package.

        Raises:
            ContractError: It is in no module.
        """
        root, path = go_module(file)
        module = path.removesuffix(f"/{file.parent.relative_to(root).as_posix()}")
        return cls(file.parent, root, module, True, isolate)

    def inputs(self) -> list[Path]:
        """Return its files, those that would count if they existed, and the folders in which a new file may count."""
        try:
            return self._listed_by_go()
        except (RaftkitError, OSError):
            # A build will say what is wrong. But `raftkit why` needs none, and works on a machine without Go.
            return self.found_by_patterns()

    def test_data(self) -> list[Path]:
        """Return the files and folders that its tests may read when they run. No build depends on them."""
        folder = self.package / TEST_DATA
        is_read = self.with_tests and self._may_read(folder)
        return list(filter(self._may_read, [folder, *sorted(folder.rglob("*"))])) if is_read else []

    def survey(self, folder: Path, inputs: BuildInputs) -> Survey:
        """Prepare the questions about it, for a build in a folder.

        Raises:
            ContractError: There is no Go, or an isolated lab has links out of its module.
        """
        if self.isolate:
            refuse_outside_files(self.root)
        toolchain = toolchain_for(self.root)
        return Survey(self.package, self.root, self.module, toolchain, folder, self.isolate, inputs)

    def _listed_by_go(self) -> list[Path]:
        kept = cache() / f"{name_for(self, build_settings(toolchain_for(self.root)), own_source())}.source"
        with suppress(OSError, ValueError, TypeError):  # it may be missing, or half written
            states = json.loads(kept.read_bytes())
            if states == states_of(states):
                os.utime(kept)
                return list(map(Path, states))
        states = build_from_one_source(self.root, self._ask_go)
        kept.write_text(json.dumps(states), encoding="ascii")
        return list(map(Path, states))

    def _ask_go(self, inputs: BuildInputs) -> dict[str, str]:
        with build_folder() as folder:
            survey = self.survey(folder, inputs)
            seen, mod = survey.bare_module(survey.folder)
            daemons = self._daemons()
            # Go follows neither a server that a test names in a string, nor `import "../labrpc"` in a module.
            unfollowed = daemons if (self.root / "go.mod").is_file() else self._own_files()
            others = {file.parent for file in go_imports(unfollowed, self.root) if file not in daemons}
            options = [*survey.toolchain.tag_options(), "-overlay", str(seen.save()), "-modfile", str(mod)]
            packages = map(str, sorted({self.package, *others}))
            if not survey.list_inputs([*["-test"] * self.with_tests, *options, *packages], seen, {}):
                inputs.add(self.found_by_patterns())  # Go refuses go.mod, for example
            inputs.add(daemons)
        return inputs.states

    def found_by_patterns(self) -> list[Path]:
        """Return those inputs in its own module that can be found without Go."""
        files = [self.root / "go.mod", *package_inputs(self.package, with_tests=self.with_tests)]
        for folder in sorted(
            {file.parent for file in go_imports([*self._own_files(), *self._daemons()], self.root)}
        ):
            files += package_inputs(folder)
        return list(filter(self._may_read, files))

    def _own_files(self) -> list[Path]:
        return source_files(self.package) if self.with_tests else package_files(self.package)

    def _daemons(self) -> list[Path]:
        """Return the programs that the tests may start as servers: ``raft1d.go``, if some file says ``raft1d"``."""
        programs = filter(self._may_read, source_files(self.root / DAEMONS) if self.with_tests else [])
        daemons = [file for file in programs if may_be_daemon(read_text(file))]
        code = "".join(map(read_text, go_imports(self._own_files(), self.root))) if daemons else ""
        return [file for file in daemons if f'{file.stem}"' in code or f"{file.stem}`" in code]

    def _may_read(self, path: Path) -> bool:
        return not self.isolate or is_inside(path, self.root)
