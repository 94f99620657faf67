"""This machine can isolate, and the workers cannot."""

import shutil
from pathlib import Path

import pytest
from container import in_container
from dask_cluster import start_cluster
from raftkit_command import run_raftkit

from raftkit.course.go.command import packaged_go

ROOT = Path(__file__).parents[4]

pytestmark = [pytest.mark.slow, pytest.mark.sandbox]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    yield from start_cluster(tmp_path_factory.mktemp("dask"), in_container())


@pytest.mark.parametrize(
    ("arguments", "way_out"),
    [
        (("grade", "class", "--rubric", "rubric.yaml", "-o", "grades"), "--trust"),
        (("stress", "2A", "-n", "1", "--impl", "class/ada.py", "--isolate"), "leave out --isolate"),
        pytest.param(
            ("gotest", "2A", "-n", "1", "--impl", ROOT / "impls/go/2022", "--isolate"),
            "leave out --isolate",
            marks=pytest.mark.skipif(not packaged_go(), reason="this needs Go"),
        ),
    ],
)
def test_the_command_refuses(cluster, arguments, way_out, tmp_path):
    (tmp_path / "class").mkdir()
    shutil.copyfile(ROOT / "impls/reference/raft.py", tmp_path / "class/ada.py")
    (tmp_path / "rubric.yaml").write_text("seeds: 1\nparts: {TestInitialElection2A: 10}\n")
    done = run_raftkit(*arguments, "--dask", cluster.address, cwd=tmp_path)
    assert done.returncode == 4, done.stdout + done.stderr
    assert f"a worker of {cluster.address}" in done.stderr
    assert way_out in done.stderr
