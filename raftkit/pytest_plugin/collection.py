"""Makes an item for each run: from the plan of ``raftkit test``, or from the suite files that plain pytest finds."""

from collections.abc import Iterator
from typing import Any

import pytest

from raftkit.course.names import names_of
from raftkit.errors import SuiteError
from raftkit.pytest_plugin.failed_seeds import key_of_test
from raftkit.pytest_plugin.handover import choices_of, plan_from_command
from raftkit.pytest_plugin.items import SuiteItem
from raftkit.pytest_plugin.messages import ItemsCollected
from raftkit.pytest_plugin.project import refuse_other_project
from raftkit.pytest_plugin.start_order import start_order
from raftkit.pytest_plugin.worker import worker_of
from raftkit.runs.test_session.plan import SessionPlan, SessionRun, result_order_key
from raftkit.suite import Test, load_suite
from raftkit.support.paths import relative_path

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
