"""A seed of an earlier release gives the same trace under that release's simulator version."""

# ruff: noqa: F811 - the fixtures are imported

from hashlib import sha256
from pathlib import Path

import pytest
import yaml
from stored_copies import STORED
from stored_labs import Command, lab, raftkit, same_go  # noqa: F401
from test_stored_since_v6 import SCHEDULES, SHOWN
from test_stored_v5 import folder_of

DIGESTS = {
    (release, arguments): digests
    for release in SCHEDULES
    for arguments, digests in yaml.safe_load(
        (STORED / release / "lab/whole/digests.yaml").read_text()
    ).items()
}
"""By the release and the arguments of a command, the SHA-256 of each trace."""


@pytest.mark.sweep(by=["release"])
@pytest.mark.usefixtures("same_go")
@pytest.mark.parametrize(("release", "name"), SHOWN)
def test_a_failure_is_repeated(lab: Path, raftkit: Command, name: str) -> None:
    assert "\nREPEATED  the same trace: " in raftkit("replay", str(folder_of(lab, name)))


@pytest.mark.sweep(by=[lambda release, arguments: arguments if release == "v12" else release])
@pytest.mark.usefixtures("same_go")
@pytest.mark.parametrize(("release", "arguments"), DIGESTS)
def test_a_seed_gives_the_same_trace_under_its_schedule(
    lab: Path, raftkit: Command, release: str, arguments: str
) -> None:
    raftkit(
        *arguments.split(), "--schedule", str(SCHEDULES[release]), "--keep", "all", "-j", "1", "-o", "traces"
    )
    if arguments.startswith("gotest"):  # it makes a trace only when somebody asks for it
        for folder in lab.glob("traces/Test*"):
            raftkit("logs", str(folder))
    traces = lab.glob("traces/*/trace.jsonl")
    digests = {each.parent.name: sha256(each.read_bytes()).hexdigest() for each in traces}
    assert digests == DIGESTS[release, arguments]
