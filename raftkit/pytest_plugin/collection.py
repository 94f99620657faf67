"""Makes an item for each run: from the plan of ``raftkit test``, or from the suite files that plain pytest finds.

An item turns its run's verdict into pytest's outcome. The order in which runs start is chosen here, too.
"""

import os
from collections.abc import Iterator, Sequence
from itertools import groupby
from pathlib import Path
from typing import Any

import pytest

from raftkit.course.name_filter import parse_go_pattern, parse_keywords
from raftkit.course.names import names_of
from raftkit.errors import ContractError, SuiteError
from raftkit.model import Profile, Result, Verdict
from raftkit.pytest_plugin.failed_seeds import key_of_test
from raftkit.pytest_plugin.handover import choices_of, plan_from_command, settings_of
from raftkit.pytest_plugin.messages import (
    FilesChanged,
    ImplementationRefused,
    ItemsCollected,
    RunResult,
    encode,
)
from raftkit.pytest_plugin.project import refuse_other_project, setting
from raftkit.pytest_plugin.worker import worker_of
from raftkit.runner.repeating.one_version import SourceChanged
from raftkit.sessions.profiles import is_skipped
from raftkit.sessions.test_session.plan import SessionPlan, SessionRun, result_order_key
from raftkit.sessions.test_session.records import basic_record
from raftkit.suite import Test, find_tests, load_suite
from raftkit.support.installation import pasteable
from raftkit.support.paths import relative_path, suites_dir
from raftkit.support.text import sanitize_lines
from raftkit.support.workflow_commands import escape_commands

# --- the item of one run ---


class ItemFailed(Exception):
    """Tells pytest that a run has not passed."""

    def __init__(self, result: Result) -> None:
        self.result = result
        super().__init__(result.reason)


class SuiteItem(pytest.Item):
    """One test with one seed.

    Attributes:
        position: The run's index in the plan. ``assign_positions`` sets it at the end of the collection.
        raftkit_message: After the run, the encoded message for the controller. ``pytest_runtest_makereport`` puts it on
            the item's report.
    """

    def __init__(self, *, run: SessionRun, **kwargs: Any) -> None:
        super().__init__(**kwargs)
        self.run = run
        self.position = 0
        self.raftkit_message: str | None = None

    def runtest(self) -> None:
        """Make the run in this process's runner child."""
        worker = worker_of(self.config)
        if self.run.waits and not worker.wait_for_first_runs():
            pytest.skip("not run: an earlier test did not pass")
        try:
            result = worker.run(self.position)
        except SourceChanged as change:
            self.raftkit_message = encode(
                FilesChanged(paths=change.paths, is_only_rewritten=change.is_only_rewritten)
            )
            pytest.skip(f"not run: {change}")
        except ContractError as error:
            # All other runs would end in the same way.
            self.session.shouldstop = "the implementation cannot be loaded"
            self.raftkit_message = encode(ImplementationRefused(reason=str(error)))
            raise

        self.raftkit_message = encode(RunResult(position=self.position, result=result))
        if result.verdict in (Verdict.NOT_RUN, Verdict.NOT_APPLICABLE):
            pytest.skip(result.reason)
        if result.verdict is not Verdict.PASSED:
            raise ItemFailed(result)

    def repr_failure(self, excinfo: pytest.ExceptionInfo[BaseException], style: Any = None) -> Any:
        """Return raftkit's report of the failure, instead of a Python traceback."""
        error = excinfo.value
        if isinstance(error, ItemFailed):
            from raftkit.report.failure.failure_layout import failure_text  # only failures need it

            plan = worker_of(self.config).plan
            text = failure_text(basic_record(settings_of(self.config), plan, self.position, error.result))
        elif isinstance(error, ContractError):
            text = sanitize_lines(str(error))
        else:
            return super().repr_failure(excinfo, style)
        return escape_commands(pasteable(text))

    def reportinfo(self) -> tuple[Path, int, str]:
        """Return the test's file, its line counted from 0, and the run's name."""
        return Path(self.run.suite), self.run.line - 1, self.run.name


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


# The order in which pytest-xdist gives runs to its workers.
#
# Results are shown in the order of the plan, so runs start in that order: a student whose election is wrong sees it
# within a second. A run moves to the front only if it would end long after all others, and a worker can be spared.


def start_order(costs: Sequence[float], workers: int) -> list[int]:
    """Return the positions of runs with these costs, in the order in which pytest-xdist should take them."""
    positions = list(range(len(costs)))
    if len(positions) < 2 * workers:
        return positions  # pytest-xdist then gives out one run at a time

    # More than half of the workers stay with the first results.
    spare_workers = (workers - 1) // 2
    long_runs = _runs_that_end_late(costs, workers)[:spare_workers]
    other_runs = [position for position in positions if position not in long_runs]
    ordinary_workers = workers - len(long_runs)

    # pytest-xdist begins by giving each worker two adjacent runs. For a, b, c, d to start in that order on two workers,
    # the list must be a, c, b, d.
    first_pairs = []
    for worker in range(ordinary_workers):
        first_pairs += [other_runs[worker], other_runs[worker + ordinary_workers]]
    # The run behind a long one starts late. So it is taken from the end, where no other result waits for it.
    for long_run in long_runs:
        first_pairs += [long_run, other_runs.pop()]
    return first_pairs + other_runs[2 * ordinary_workers :]


def _runs_that_end_late(costs: Sequence[float], workers: int) -> list[int]:
    """Return the runs that would go on after the other workers have finished all later ones, the longest first."""
    mean_cost = sum(costs) / len(costs)
    late_runs = []
    cost_of_later_runs = 0.0
    # The first run of each worker starts at once anyway.
    for position in reversed(range(workers, len(costs))):
        is_long = costs[position] > mean_cost  # some run has to be the last, and a short one may be
        if is_long and costs[position] * (workers - 1) > cost_of_later_runs:
            late_runs.append(position)
        cost_of_later_runs += costs[position]
    return sorted(late_runs, key=lambda position: (-costs[position], position))
