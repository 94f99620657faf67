"""Puts a suite, a Raft and an installation of raftkit into folders with given or random names."""

import random
import shlex
import shutil
import site
import subprocess
import sys
import sysconfig
from dataclasses import dataclass
from pathlib import Path

import raftkit
from raftkit.support.paths import impls_dir, suites_dir

SUITE = """\
part: mine
tests:
  TestPasses: {servers: 3, steps: [check_one_leader]}
  TestFails: {servers: 4, steps: [check_one_leader]}
"""
RAFT = """\
from reference import Raft as Reference


class Raft(Reference):
    def get_state(self):
        term, is_leader = super().get_state()
        return term, is_leader or len(self._peers) == 4
"""

FRAGMENTS = (
    *(" ", "  ", "[1]", "[", "]", "::", ":", ":Raft", "-", "--seed", "@", "%", "%s", "$HOME", "${HOME}", "~"),
    *("'", '"', "`", "\\", "#", "*", "?", "{a,b}", "{}", ",", ";", "&", "|", "=", "(", "<a>", "!"),
    *("é", "e\N{COMBINING ACUTE ACCENT}", "日本", "\N{ROCKET}", ".", "..", ".py", ".yaml", "a"),
)
"""Characters that mean something to a shell, to pytest's arguments, to a glob or to a format string."""
WHOLE_NAMES = (
    *("build", "venv", ".venv", "dist", "node_modules", "a.egg", "__pycache__", ".hidden", "site-packages"),
    *("suites", "raftkit", "tests", "2A", "chaos", "learning", "reference", "TestFails"),
)
"""Folders that pytest skips, and names that raftkit has given a meaning."""
SUFFIXES = (".yaml", ".yml", ".YAML", ".Yml", ".txt", ".suite.yaml", "")


@dataclass(frozen=True, kw_only=True)
class Names:
    """The names of one layout. The defaults are ordinary ones."""

    installation: str = "environment"
    lab: str = "lab"
    raft_folder: str = "code"
    suite_folder: str = "own"
    suite_file: str = "my.yaml"
    is_linked: bool = False
    """Whether the folders of the Raft and the suite are symbolic links to folders outside of the lab."""


def random_names(seed: int) -> Names:
    """Return the awkward names that a seed stands for."""
    rng = random.Random(seed)

    def name() -> str:
        if rng.random() < 0.2:
            return rng.choice(WHOLE_NAMES)
        # With the last letter, no name is "." or "..".
        return "".join(rng.sample(FRAGMENTS, rng.randint(1, 8))) + "x"

    raft_folder = name()
    suite_folder = rng.choice([name(), raft_folder, "."])
    return Names(
        installation=name(),
        lab=name(),
        raft_folder=raft_folder,
        suite_folder=suite_folder,
        suite_file=name() + rng.choice(SUFFIXES),
        is_linked=rng.random() < 0.3,
    )


class Layout:
    """The files of one layout, and commands that run in its lab.

    Attributes:
        suite: The suite's path as a user types it in the lab, such as "./own/my.yaml".
        raft: The Raft's path as a user types it in the lab.
    """

    def __init__(self, root: Path, names: Names) -> None:
        self.python = _install(root / "installed" / names.installation)
        self.lab = root / "labs" / names.lab
        self.lab.mkdir(parents=True)
        for name in {names.raft_folder, names.suite_folder} - {"."}:
            if names.is_linked:
                target = root / "linked" / name
                target.mkdir(parents=True)
                (self.lab / name).symlink_to(target)
            else:
                (self.lab / name).mkdir()

        # "./" is how a user keeps a name such as "-a" or "2A" from meaning something else.
        self.suite = f"./{Path(names.suite_folder, names.suite_file)}"
        self.raft = f"./{Path(names.raft_folder, 'raft.py')}"
        (self.lab / self.suite).write_text(SUITE)
        (self.lab / self.raft).write_text(RAFT)
        shutil.copy(impls_dir() / "reference" / "raft.py", self.lab / names.raft_folder / "reference.py")

    def run(self, module: str, *arguments: str) -> "subprocess.CompletedProcess[str]":
        """Run raftkit or pytest from this layout's installation."""
        return self.paste(shlex.join([str(self.python), "-P", "-m", module, *arguments]))

    def paste(self, command: str) -> "subprocess.CompletedProcess[str]":
        """Run a command as a shell would."""
        return subprocess.run(
            command, shell=True, cwd=self.lab, capture_output=True, text=True, errors="replace", timeout=300
        )


def _install(folder: Path) -> Path:
    """Make a virtual environment with a copy of raftkit, laid out as its wheel is, and return its Python.

    The module venv refuses a folder with a colon, and pip would take seconds. raftkit's dependencies stay where they are.
    """
    python = folder / "bin" / "python"
    python.parent.mkdir(parents=True)
    real_python = Path(sys.executable).resolve()
    python.symlink_to(real_python)
    (folder / "pyvenv.cfg").write_text(f"home = {real_python.parent}\n")

    packages = Path(sysconfig.get_path("purelib", "venv", vars={"base": str(folder)}))
    package = packages / "raftkit"
    shutil.copytree(Path(raftkit.__file__).parent, package)  # with its bytecode, which saves seconds
    shutil.copytree(suites_dir(), package / "_data" / "suites")
    shutil.copytree(impls_dir() / "reference", package / "_data" / "impls" / "reference")
    (packages / "dependencies.pth").write_text("\n".join(site.getsitepackages()))
    return python
