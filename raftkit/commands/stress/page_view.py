"""Shows a stress run on a page, beside what the terminal shows."""

from raftkit.runs.batch.failure_groups import Group
from raftkit.runs.batch.live_page import LivePage, PageProblem, PageProgress
from raftkit.runs.batch.loop import View
from raftkit.runs.batch.progress import RunProgress
from raftkit.runs.batch.summary import failure_title, repeat_command, tests_of


class PageView:
    """Another view, and a page that shows the same."""

    def __init__(self, view: View, page: LivePage) -> None:
        self._view = view
        self._page = page

    @property
    def is_broken(self) -> bool:
        """Whether the terminal has lost its reader; a closed browser ends nothing."""
        return self._view.is_broken

    def show(self, progress: RunProgress) -> None:
        """Update the view and the page."""
        self._view.show(progress)
        self._page.show(page_progress(progress))

    def close(self) -> None:
        """The page stays until the command ends."""
        self._view.close()


def page_progress(progress: RunProgress) -> PageProgress:
    """Return a run as the page shows it."""
    return PageProgress(
        title=" → ".join(progress.spec.titles),
        done=progress.done,
        total=progress.planner.size,
        failed=sum(tally.all.failed for tally in progress.tallies),
        seconds_left=progress.seconds_left,
        problems=[_problem(progress, group) for tally in progress.tallies for group in tally.groups],
    )


def _problem(progress: RunProgress, group: Group) -> PageProblem:
    first = group.first[0]
    return PageProblem(
        title=failure_title(group.broke),
        count=group.count,
        where=tests_of(group),
        repeat=repeat_command(progress, first.test, first.seed, first.version),
        folder=progress.folder / group.kept[0].folder if group.kept else None,
    )
