"""An installed raftkit changes no run in projects that have no suites, and gives way in those that do."""

import shutil

import pytest

pytestmark = pytest.mark.slow

pytest_plugins = ["pytester"]
CONFTEST = """
def pytest_addoption(parser):
    for name in ("--seed", "--impl"):
        parser.addoption(name, default="theirs")
    for name in ("--isolate", "--race"):
        parser.addoption(name, action="store_true")
"""
TEST = """
def test_options(request):
    assert request.config.getoption("--seed") == "9"
    assert request.config.getoption("--impl") == "theirs"
    assert request.config.getoption("--race")
"""


@pytest.fixture(autouse=True)
def installed(monkeypatch: pytest.MonkeyPatch) -> None:
    """Load raftkit as any project meets it: by its entry point."""
    monkeypatch.delenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD")
    monkeypatch.delenv("PYTEST_PLUGINS")


@pytest.mark.nightly
@pytest.mark.parametrize("has_suite", [False, True])
def test_a_projects_own_options_are_its_own(
    has_suite: bool, pytester: pytest.Pytester, write, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Also where it has a suite, which then runs without them."""
    if has_suite:
        shutil.copytree(write(), pytester.path, dirs_exist_ok=True)
    monkeypatch.chdir(pytester.path)
    pytester.makeconftest(CONFTEST)
    pytester.makepyfile(TEST)
    result = pytester.runpytest_subprocess("--seed", "9", "--race")
    result.assert_outcomes(passed=4 if has_suite else 1)


def test_an_implementation_is_meant_also_where_the_project_has_the_option(
    pytester: pytest.Pytester, write, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Else the suite would pass with the reference."""
    shutil.copytree(write(), pytester.path, dirs_exist_ok=True)
    monkeypatch.chdir(pytester.path)
    pytester.makeconftest("def pytest_addoption(parser): parser.addoption('--impl')")
    (pytester.path / "raft.py").rename("mine.py")
    result = pytester.runpytest_subprocess("2A.yaml", "--impl", "mine.py")
    result.assert_outcomes(passed=3)
    result.stdout.fnmatch_lines(["raftkit: mine.py, seed *"])


def test_an_unknown_option_stays_unknown(pytester: pytest.Pytester) -> None:
    """Where there is no suite, ours are none."""
    pytester.makepyfile("def test_a(): pass")
    result = pytester.runpytest_subprocess("--seed", "9")
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines(["*unrecognized arguments: --seed*"])


@pytest.mark.nightly
def test_suites_have_the_options(pytester: pytest.Pytester, write) -> None:
    """Named, or in the folder where pytest is started."""
    write()
    for named in (["2A.yaml"], []):
        result = pytester.runpytest_subprocess(*named, "--impl", "raft.py", "--seed", "7")
        result.assert_outcomes(passed=3)
        result.stdout.fnmatch_lines(["raftkit: raft.py, seed 7"])


@pytest.mark.parametrize("is_named", [True, False])
def test_of_several_implementations_one_must_be_named(
    is_named: bool, pytester: pytest.Pytester, write
) -> None:
    """Without a traceback of ours; a suite that was named is refused before anything runs."""
    folder = write()
    shutil.copy(folder / "raft.py", folder / "lab2.py")
    (folder / "raft.py").rename(folder / "lab3.py")
    for name in ("lab2.py", "lab3.py"):
        (folder / name).write_text(
            "class Raft:\n    def start(self, command): ...\n    def get_state(self): ...\n"
        )
    (folder / "below").mkdir()
    (folder / "2A.yaml").rename(folder / "below" / "2A.yaml")
    result = pytester.runpytest_inprocess(*(["below/2A.yaml"] if is_named else []))
    assert result.ret == (pytest.ExitCode.USAGE_ERROR if is_named else pytest.ExitCode.INTERRUPTED)
    text = result.stdout.str() + result.stderr.str()
    assert "found      lab2.py, lab3.py" in text
    assert "_worker.py" not in text


def test_the_help_lists_the_options_also_without_a_suite(pytester: pytest.Pytester) -> None:
    assert "--impl=SPEC" in pytester.runpytest_subprocess("--help").stdout.str()
