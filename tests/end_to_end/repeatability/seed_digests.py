"""The digests of some runs of today's simulator. `make digests` runs this file, which rewrites digests.yaml."""

import json
import os
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

import yaml

sys.path.append(str(Path(__file__).parents[2]))

from raftkit_command import run_raftkit

from raftkit.model import SIMULATOR_VERSION
from raftkit.support.paths import impls_dir

FILE = Path(__file__).with_name("digests.yaml")
_OF_RAFTS = "TestRejoin2B TestUnreliableAgree2C TestLateMessagesStorm TestSnapshotCrashStorm TestSwarm6"
_OF_APPS = "TestReElection2A TestPersist12C TestLateMessagesStorm"
COMMANDS = {
    "python": f"stress {_OF_RAFTS} TestUnreliableOneKey3A --impl reference",
    "asyncio": "stress TestRejoin2B --impl reference_asyncio",
    "failure": "stress TestPersist22C --impl mutants/forgets_its_log.py",
    "chaos": "chaos -n 2 --impl reference",
    "harsh chaos": "chaos --harsh --impl reference",
    "grpc": f"stress {_OF_APPS} --impl apps/with_grpc",
    "fastapi": f"stress {_OF_APPS} --impl apps/with_fastapi",
    "tcp": f"stress {_OF_APPS} --impl apps/with_tcp",
    "go": f"stress {_OF_RAFTS} TestCrashAfterEachSave --impl go/2022",
    "gotest": "gotest TestReElection2A TestPersist12C --impl go/2022",
    "gotest with pauses": "gotest TestManyElections2A --harsh --impl go/2022",
    "gotest with crashes": "gotest TestPersist12C --condition crashes --impl go/2022",
    "gotest with delayed RPCs": "gotest TestPersist12C --condition held-calls --impl go/2022",
    "gotest with slow messages": "gotest TestPersist12C --condition slow-messages --impl go/2022",
}
"""Each ends with an implementation in impls/, and runs with seed 1."""


def digests_of(command: str, folder: Path) -> dict[str, str]:
    """Return the beginning of the digest of each run of a command, by the name of its folder."""
    *arguments, implementation = command.split()
    arguments.append(str(impls_dir() / implementation))
    if "-n" not in arguments:
        arguments += ["-n", "1"]
    # For this lab's go.mod, raftkit would prefer an older Go on PATH to the pinned one.
    without_go = [each for each in os.get_exec_path() if not Path(each, "go").exists()]
    env = {"PATH": os.pathsep.join(without_go)}
    done = run_raftkit(
        *arguments, "--seed", "1", "--keep", "all", "-j", "1", "-o", "runs", cwd=folder, env=env
    )
    assert done.returncode in (0, 1), done.stdout + done.stderr

    digests = {}
    for result in sorted(folder.glob("runs/*/result.json")):
        if command.startswith("gotest"):  # it makes a trace only when somebody asks for it
            run_raftkit("logs", str(result.parent), cwd=folder, env=env)
        digests[result.parent.name] = json.loads(result.read_text())["trace_digest"][:16]
    assert digests
    assert all(digests.values())
    return digests


def main() -> None:
    digests = {}
    for name, command in COMMANDS.items():
        with TemporaryDirectory() as folder:
            digests[name] = digests_of(command, Path(folder))
    content = {"simulator version": SIMULATOR_VERSION, "digests": digests}
    FILE.write_text("# Written by `make digests`.\n" + yaml.safe_dump(content, sort_keys=False))


if __name__ == "__main__":
    main()
