"""Makes an item for each run: from the plan of ``raftkit test``, or from the suite files that plain pytest finds."""

import os
from collections.abc import Iterator
from itertools import groupby
from pathlib import Path
from typing import Any

import pytest

from raftkit.course.name_filter import parse_go_pattern, parse_keywords
from raftkit.course.names import names_of
from raftkit.errors import SuiteError
from raftkit.model import Profile
from raftkit.pytest_plugin.failed_seeds import key_of_test
from raftkit.pytest_plugin.handover import choices_of, plan_from_command
from raftkit.pytest_plugin.items import SuiteItem
from raftkit.pytest_plugin.messages import ItemsCollected
from raftkit.pytest_plugin.project import refuse_other_project, setting
from raftkit.pytest_plugin.start_order import start_order
from raftkit.pytest_plugin.worker import worker_of
from raftkit.sessions.profiles import is_skipped
from raftkit.sessions.test_session.plan import SessionPlan, SessionRun, result_order_key
from raftkit.suite import Test, find_tests, load_suite
from raftkit.support.paths import relative_path, suites_dir

# --- raftkit test ---


class PlanCollector(pytest.Collector):
    """The collector of ``raftkit test``. It makes an item of each run in the plan, and reads no file."""

    def __init__(self, *, plan: SessionPlan, **kwargs: Any) -> None:
        super().__init__(**kwargs)
        self._plan = plan

    def collect(self) -> Iterator[SuiteItem]:
        """Yield the items in the order of the plan."""
        for run in self._plan.runs:
            yield SuiteItem.from_parent(self, name=run.name, nodeid=node_id_of(run), run=run)


def node_id_of(run: SessionRun) -> str:
    """Return pytest's id for a run of ``raftkit test``, such as "my.yaml::TestX[7]". It is never parsed."""
    return f"{relative_path(run.suite)}::{run.name}"


def collect_plan(session: pytest.Session, plan: SessionPlan) -> None:
    """Fill the session with the plan's items.

    Of pytest's usual collection, only the last steps are needed. The others tell plugins about files and let them
    select items, but ``raftkit test`` loads no such plugin.
    """
    collector = PlanCollector.from_parent(session, name="plan", plan=plan)
    session.items = list(collector.collect())
    session.testscollected = len(session.items)
    session.config.hook.pytest_collection_finish(session=session)


# --- plain pytest ---


class SuiteFile(pytest.File):
    """A suite that plain pytest has found."""

    def collect(self) -> Iterator[SuiteItem]:
        """Yield an item for each test and seed."""
        refuse_other_project(self.config, self.path)
        worker_of(self.config).start_child()
        for test in load_suite(str(self.path)).tests:
            names_in_all_editions = names_of(test.id)
            for run in self._runs_of(test):
                # Since pytest 9.2, `--lf` finds an item again only if its id was parsed from a string. An id that is
                # derived from the name would not have `[7]` as its parameter.
                item = SuiteItem.from_parent(
                    self, name=run.name, nodeid=f"{self.nodeid}::{run.name}", run=run
                )
                item.extra_keyword_matches.update(names_in_all_editions)  # for `pytest -k 3B`
                yield item

    def _runs_of(self, test: Test) -> Iterator[SessionRun]:
        suite = str(self.path)
        choices = choices_of(self.config)

        has_seed_in_name = dict.fromkeys(choices.seeds, len(choices.seeds) > 1)
        pinned = test.seeds if choices.runs_pinned_seeds else ()
        has_seed_in_name |= dict.fromkeys(pinned, True)
        # pytest selects a failed item by its old name, whether that was `TestX` or `TestX[7]`.
        seeds_by_old_name = choices.failed_seeds.get(key_of_test(self.config, suite, test.id), {})
        for old_name, seed in seeds_by_old_name.items():
            has_seed_in_name[seed] = old_name != test.id

        for seed in has_seed_in_name:
            yield SessionRun.of(
                test,
                suite=suite,
                seed=seed,
                has_seed_in_name=has_seed_in_name[seed],
                storms_last=False,
                # Under its old name `TestX`, a failure is collected again only if its seed stays remembered.
                is_pinned=seed in pinned and has_seed_in_name[seed],
            )

    def repr_failure(self, excinfo: pytest.ExceptionInfo[BaseException]) -> Any:  # type: ignore[override]
        """Show a mistake in the suite, or in an option, without a traceback."""
        if isinstance(excinfo.value, SuiteError):
            return f"{excinfo.value}\n\n{_HOW_TO_SKIP}"
        if isinstance(excinfo.value, pytest.UsageError):
            return str(excinfo.value)
        return super().repr_failure(excinfo)


_HOW_TO_SKIP = (
    "raftkit read this file as a test suite. If it is not a suite, use --ignore FILE or -p no:raftkit."
)


def add_tests(session: pytest.Session, items: list[pytest.Item]) -> None:
    """Add the items of the settings' tests, unless pytest has found their files by itself."""
    found_files = {item.path.resolve() for item in items}
    tests = find_tests(setting(session.config, "tests"), suites_dir=suites_dir())
    for file, tests_of_file in groupby(tests, lambda test: Path(test.suite).resolve()):
        if file not in found_files and not _is_ignored(session.config, file):
            items += _collect(session, file, {test.id for test in tests_of_file})


def _is_ignored(config: pytest.Config, file: Path) -> bool:
    """Whether ``--ignore``, ``--ignore-glob`` or a conftest.py excludes a file. pytest's hook looks at no parent."""
    ignored_paths = [Path(path).resolve() for path in config.getoption("ignore") or ()]
    if any(file.is_relative_to(path) for path in ignored_paths):
        return True
    return bool(config.hook.pytest_ignore_collect(collection_path=file, config=config))


def _collect(session: pytest.Session, file: Path, test_ids: set[str]) -> Iterator[pytest.Item]:
    # A file outside pytest's root folder would get no name at all. These names also work as arguments.
    if file.is_relative_to(suites_dir()):
        node_id = f"suites/{file.relative_to(suites_dir())}"
    else:
        node_id = os.path.relpath(file, session.config.rootpath)
    collector = SuiteFile.from_parent(session, path=file, nodeid=node_id)
    items = [item for item in collector.collect() if item.run.test in test_ids]
    # pytest counts the items of these reports.
    report = pytest.CollectReport(collector.nodeid, "passed", longrepr=None, result=list(items))
    session.config.hook.pytest_collectreport(report=report)
    yield from items


def deselect_tests(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Remove the runs that the settings' profile and filters leave out."""
    profile = Profile(setting(config, "profile") or Profile.LAB)
    filters = []
    if keyword := setting(config, "k"):
        filters.append(parse_keywords(keyword))
    if pattern := setting(config, "run"):
        filters.append(parse_go_pattern(pattern))
    # As in `raftkit test`, a profile skips no test that is named by itself.
    names = [*config.args, *(setting(config, "tests") or ())]
    named_ids = {name.rpartition("::")[2].partition("[")[0] for name in names}

    def is_left_out(item: pytest.Item) -> bool:
        if not isinstance(item, SuiteItem):
            return False
        run = item.run
        if is_skipped(profile, run.suite, run.test) and run.test not in named_ids:
            return True
        return not all(fits(f"{run.test} {run.title}") for fits in filters)

    if left_out := [item for item in items if is_left_out(item)]:
        config.hook.pytest_deselected(items=left_out)
        items[:] = [item for item in items if not is_left_out(item)]


def sort_items(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Put raftkit's items after all others, seed by seed. ``raftkit test`` sorts its plan by the same key."""
    our_items = [item for item in items if isinstance(item, SuiteItem)]
    other_items = [item for item in items if not isinstance(item, SuiteItem)]
    key = result_order_key(choices_of(config).seeds)
    our_items.sort(key=lambda item: key(item.run))
    items[:] = other_items + our_items


def _plan_of_items(config: pytest.Config, items: list[SuiteItem]) -> SessionPlan:
    runs = [item.run for item in items]
    choices = choices_of(config)
    seeds = choices.seeds
    has_only_pinned_runs = bool(runs) and all(run.is_pinned for run in runs)
    if choices.failed_seeds or has_only_pinned_runs:
        # It depends on pytest's selection which seeds are used.
        seeds = sorted({run.seed for run in runs})
    return SessionPlan.of(runs, seeds)


# --- both ---


def assign_positions(session: pytest.Session) -> None:
    """Number the final items, tell the controller about them, and put them in the order in which they start."""
    config = session.config
    indexes = []
    items = []
    for index, item in enumerate(session.items):
        if isinstance(item, SuiteItem):
            indexes.append(index)
            items.append(item)
    # `--failed-first` may have moved a run to the front that would wait there forever.
    items.sort(key=lambda item: item.run.waits)
    for position, item in enumerate(items):
        item.position = position

    worker = worker_of(config)
    node_ids = [item.nodeid for item in items]
    command_plan = plan_from_command(config)
    if command_plan is None:
        worker.plan = _plan_of_items(config, items)
        worker.send(ItemsCollected(node_ids=node_ids, plan=worker.plan))
    else:
        worker.plan = command_plan
        worker.send(ItemsCollected(node_ids=node_ids, plan=None))

    if hasattr(config, "workerinput"):
        items = _in_start_order(items, config.workerinput["workercount"])
    for index, item in zip(indexes, items, strict=True):
        session.items[index] = item


def _in_start_order(items: list[SuiteItem], worker_count: int) -> list[SuiteItem]:
    first_items = [item for item in items if not item.run.waits]
    waiting_items = [item for item in items if item.run.waits]
    positions = start_order([item.run.cost for item in first_items], worker_count)
    return [first_items[position] for position in positions] + waiting_items
