"""Makes all tests independent of chance and of the shell that has started them, and keeps them cheap."""

import functools
import gc
import os
import signal
import sysconfig
from collections.abc import Generator, Iterator
from contextlib import closing
from pathlib import Path

import pytest
import tiers
from hypothesis import HealthCheck, settings
from slowest_tests import CpuTimes

from raftkit.simulator._kernel import SLICE_TICKS
from raftkit.support.option_values import DRAWN_SEED

# Tests send Ctrl-C to their processes, and a shell's & makes them ignore it.
if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
    signal.signal(signal.SIGINT, signal.default_int_handler)

UNSET = (
    "PYTHONDONTWRITEBYTECODE",  # tests start hundreds of Pythons, and each would compile all of raftkit again
    "PYTHONUNBUFFERED",
    *("COLUMNS", "LINES", "NO_COLOR", "FORCE_COLOR", "PY_COLORS", "UV"),
    *(
        name for name in os.environ if name.startswith("GITHUB_")
    ),  # the failures that tests provoke are not the job's
    *("PAGER", "RAFTKIT_PAGER", "LESS", "VERBOSE"),
)
for name in UNSET:
    os.environ.pop(name, None)
os.environ |= {"TERM": "xterm", DRAWN_SEED: "1987654321"}
os.environ["RAFTKIT_NEEDS_EVENTS"] = (
    "0"  # each failed storm would be run 35 times more; see tests/commands/triggers
)
# An idle Dask process would wake 150 times a second, to profile itself and to check its event loop.
os.environ["DASK_DISTRIBUTED__WORKER__PROFILE__ENABLED"] = "False"
os.environ["DASK_DISTRIBUTED__ADMIN__TICK__INTERVAL"] = "500ms"

settings.register_profile(
    "repeatable", derandomize=True, database=None, deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
settings.load_profile("repeatable")

YOUNG_OBJECTS = 20_000
"""New objects before a garbage collection. Python's own 700 is made for programs that allocate far less than a run."""


def pytest_addoption(parser: pytest.Parser, pluginmanager: pytest.PytestPluginManager) -> None:
    pluginmanager.register(tiers)
    parser.addoption(
        "--cpu-times", type=Path, metavar="FILE", help="Write the CPU seconds of each test as JSON."
    )


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(CpuTimes(config.getoption("cpu_times")))


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Collect without the garbage collector: nearly all that collection makes stays until the end."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.freeze()
        gc.enable()
        gc.set_threshold(YOUNG_OBJECTS)


def pytest_runtest_setup(item: pytest.Item) -> None:
    if item.get_closest_marker("sandbox") and not _isolation_holds():
        pytest.skip("isolation does not hold on this machine")


@functools.cache
def _isolation_holds() -> bool:
    from raftkit.worlds.sandbox._zygote_client import ZygoteClient

    with closing(ZygoteClient()) as client:  # some tests count the processes that are left
        return client.isolation().holds


@pytest.fixture(scope="session", autouse=True)
def _raftkit_on_path(tmp_path_factory: pytest.TempPathFactory) -> None:
    """Let printed commands begin with plain ``raftkit``, whether or not the shell has activated the environment."""
    folder = tmp_path_factory.mktemp("bin")
    for name in ("raftkit", "dask"):
        (folder / name).symlink_to(os.path.join(sysconfig.get_path("scripts"), name))
    os.environ["PATH"] = f"{folder}{os.pathsep}{os.environ['PATH']}"


@pytest.fixture
def same_path(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """An empty folder that has the same path in each test.

    Go keeps compiled packages by their folder. So of a lab in this one, it compiles only what the test has changed.
    """
    folder = tmp_path_factory.getbasetemp() / "same"
    folder.mkdir()
    yield folder
    folder.rename(tmp_path_factory.mktemp("same") / "files")


@pytest.fixture
def tmp_path(tmp_path: Path, request: pytest.FixtureRequest) -> Path:
    """pytest's own, unless the test has the mark ``same_path``."""
    return request.getfixturevalue("same_path") if request.node.get_closest_marker("same_path") else tmp_path


@pytest.fixture
def short_busy_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a loop that never waits be found in this process after a few slices, instead of after seconds."""
    monkeypatch.setattr("raftkit.simulator._kernel.SPIN_TICKS", 5 * SLICE_TICKS)


@pytest.fixture(scope="module", autouse=True)
def _freeze_what_stays() -> Iterator[None]:
    """Keep later garbage collections short: with all tests collected, a full one would take half a second."""
    yield
    gc.collect()
    gc.freeze()


def pytest_runtest_logreport(report):
    """Name a test that has failed on a worker at once. The summary of the slow tests may be half an hour away."""
    if report.failed and hasattr(report, "node"):
        print(f"\nFAILED {report.nodeid}", flush=True)
