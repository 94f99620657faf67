"""What the servers of an app have told about it during a run."""

from collections.abc import Callable
from typing import Any

from raftkit.errors import ContractError, RunFailed
from raftkit.model import NO_SAVING, NO_SNAPSHOTS, Verdict
from raftkit.support.text import sanitize_lines
from raftkit.trace import Event, Started, Trace
from raftkit.worlds.messages import AppCompacted, AppStarted, AppWarning, SetUpMistake

MOST_WARNINGS = 10


class AppFacts:
    """Takes the outputs that only an app has.

    Attributes:
        first: What the first server has said when it was up. It holds for all.
    """

    def __init__(self, trace: Trace) -> None:
        self.first: AppStarted | None = None
        self.warnings: list[str] = []
        self._doubt: ContractError | None = None
        self._has_accepted = False
        self.takers: dict[type, Callable[[Any], None]] = {
            AppStarted: self._on_up,
            AppCompacted: self._on_compacted,
            AppWarning: self._on_warning,
            SetUpMistake: self._on_mistake,
        }
        trace.subscribe(self._on_offer, Started)

    @property
    def saves(self) -> bool:
        """Whether it may keep its state on a disk."""
        return self.first is None or self.first.seeks_saved_state

    def refuse_without_saving(self) -> None:
        """End a test that needs a disk, if the app has none.

        Raises:
            RunFailed: The test is not applicable.
        """
        if not self.saves:
            raise RunFailed.of(
                NO_SAVING,
                "this test needs a disk, but the app looks for no saved file when it starts",
                advice="if an option makes the app load its state, add it to the adapter's argv()",
                verdict=Verdict.NOT_APPLICABLE,
            )

    def refuse_if_in_doubt(self) -> None:
        """Blame the set-up for a test that got nowhere, if leaders got commands and none has taken one.

        Raises:
            ContractError: The adapter's ``submit`` does not work.
        """
        if self._doubt is not None and not self._has_accepted:
            raise self._doubt

    def _on_up(self, output: AppStarted) -> None:
        self.first = self.first or output

    def _on_offer(self, event: Event) -> None:
        self._has_accepted |= type(event) is Started and event.accepted

    def _on_compacted(self, output: AppCompacted) -> None:
        raise RunFailed.of(
            NO_SNAPSHOTS,
            f"server {output.server} has compacted its log, and raftkit cannot read an app's snapshots",
            advice="turn the app's snapshots off, or raise their threshold, by the adapter's argv() or env()",
            verdict=Verdict.NOT_APPLICABLE,
        )

    def _on_warning(self, output: AppWarning) -> None:
        if output.text not in self.warnings and len(self.warnings) < MOST_WARNINGS:
            self.warnings.append(output.text)

    def _on_mistake(self, output: SetUpMistake) -> None:
        message, where, found, advice = map(
            sanitize_lines, (output.message, output.where, output.found, output.advice)
        )
        self._doubt = ContractError(message, where=where, found=found, advice=advice)
        if output.is_certain:
            raise self._doubt
