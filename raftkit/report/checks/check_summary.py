"""What the checked runs of a command have shown, and how much they have checked."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import asdict, dataclass, field, replace

from raftkit.model import CHAOS, SAVES
from raftkit.model.harshness import Harshness
from raftkit.report.reported_result import ReportedResult
from raftkit.support.text import format_count, pluralize, sanitize_line

VIOLATION, UNCONFIRMED = "safety violation", "unconfirmed finding"

# How much a command has checked. Without that, "no finding" could also mean that raftkit has not looked.

HELP = "see `raftkit docs findings`"
DETAILS = "see `raftkit runs show`"
NONE_CHOSEN = "no passing run was selected for checking"


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckExtent:
    """The field ``checked`` of the JSON reports.

    Attributes:
        runs: Those in which an invariant or the oracles have judged something.
        with_slow_places: Those of them that had injected pauses.
        in_part: Those of them in which something had to be left out.
        with_fields: Those of them that an invariant has judged.
        only_messages: Those of them that only the oracles have judged.
        only_tester: Extra runs with injected pauses that only the lab's tester has judged.
        with_held_calls: Extra runs in which calls were held, and which only the lab's tester has judged.
        with_slow_messages: The same for slower messages.
        rules: How many invariants there are.
        fewest_rules: How many of them have judged each of the runs ``with_fields`` at least.
        most_rules: How many at most.
        reason: Why something was left out; mostly empty.
        with_crashes: The extra runs of a gotest batch in which a server crashed after each kind of save.
        why_no_crashes: Why such a run could not be made, or says nothing; mostly empty.
        with_refused_votes: The runs of ``TestRefusedVotesChaos`` in ``gotest``: 0 or 1.
        why_no_refused_votes: Why that run could not be made, or says nothing; mostly empty.
    """

    runs: int = 0
    with_slow_places: int = 0
    in_part: int = 0
    with_fields: int = 0
    only_messages: int = 0
    only_tester: int = 0
    with_held_calls: int = 0
    with_slow_messages: int = 0
    rules: int = 0
    fewest_rules: int = 0
    most_rules: int = 0
    reason: str = ""
    with_crashes: int = 0
    why_no_crashes: str = ""
    with_refused_votes: int = 0
    why_no_refused_votes: str = ""

    def as_json(self) -> dict[str, int | str]:
        """Return its fields. Only a gotest batch that has tried the other harsh conditions has their counts."""
        fields = asdict(self)
        if not (self.with_held_calls or self.with_slow_messages):
            del fields["with_held_calls"], fields["with_slow_messages"]
        if not (self.with_refused_votes or self.why_no_refused_votes):
            del fields["with_refused_votes"], fields["why_no_refused_votes"]
        return fields

    def lines(self, *, is_clean: bool = False) -> list[str]:
        """Return all lines that say it, or none for a command that was not to check anything.

        ``is_clean`` says that the command has neither a finding nor a failure.
        """
        if not self._expects_checks:
            return []
        lines = [self._summary(is_clean=is_clean), *self._fault_lines(), *self._suite_gaps()]
        if self.reason:
            lines.append(f"{sanitize_line(self.reason)}; {HELP}")
        return lines

    def screen_lines(self, *, is_clean: bool, width: int | None) -> list[str]:
        """Return at most one line, for the last screen of a command. ``raftkit runs show`` has all ``lines``."""
        gaps = [sanitize_line(self.reason)] if self.reason else []
        gaps += self._suite_gaps()
        # Whoever has a defect to mend need only hear of gaps that will remain when it is mended.
        is_needless = not is_clean and gaps in ([], [NONE_CHOSEN])
        if is_needless or not self._expects_checks:
            return []
        counts = (
            replace(self, runs=self.runs - self.only_messages, only_messages=0) if self.with_fields else self
        )
        summary = counts._summary(is_clean=is_clean)
        if not gaps:
            return [summary]
        whole = f"{summary}: {'; '.join(gaps)}"
        if width is None or len(whole) <= width:
            return [whole]
        return [f"{summary}; {DETAILS}"]

    @property
    def _expects_checks(self) -> bool:
        return bool(
            self.runs or self.harsh_unchecked or self.reason or self.with_crashes or self._suite_gaps()
        )

    def _suite_gaps(self) -> list[str]:
        gaps = []
        if self.why_no_crashes:
            gaps.append(f"crashes after saves were not fully tested: {sanitize_line(self.why_no_crashes)}")
        if self.why_no_refused_votes:
            gaps.append(f"refused votes were not tested: {sanitize_line(self.why_no_refused_votes)}")
        return gaps

    def _summary(self, *, is_clean: bool) -> str:
        if is_clean and self.with_fields:
            return f"no findings; {self._rules_text()}"
        return self._rules_text()

    @property
    def harsh_unchecked(self) -> int:
        """All extra runs that only the lab's tester has judged."""
        return self.only_tester + self.with_held_calls + self.with_slow_messages

    def _fault_lines(self) -> list[str]:
        runs_by_fault = {
            "pauses": self.with_slow_places + self.only_tester,
            "RPC delays": self.with_held_calls,
            "slower messages": self.with_slow_messages,
            "crashes after saves": self.with_crashes,
        }
        counts = {fault: runs for fault, runs in runs_by_fault.items() if runs}
        if len(counts) > 2:  # the whole sentence would not fit one row
            return [f"runs under stress: {self._short_counts()}"]
        added = [f"{fault} to {pluralize(runs, 'run')}" for fault, runs in counts.items()]
        return [f"added {', and '.join(added)}"] if added else []

    def _short_counts(self) -> str:
        """Return ``injected pauses 78, delayed RPCs 11, slower messages 9, crash tests 1``."""
        runs_by_condition = {
            Harshness.INJECTED_PAUSES: self.with_slow_places + self.only_tester,
            Harshness.HELD_CALLS: self.with_held_calls,
            Harshness.SLOW_MESSAGES: self.with_slow_messages,
        }
        counts = [
            f"{condition.words} {format_count(runs)}" for condition, runs in runs_by_condition.items() if runs
        ]
        if self.with_crashes:
            counts.append(f"crash tests {format_count(self.with_crashes)}")
        return ", ".join(counts)

    def _rules_text(self) -> str:
        if not self.with_fields:
            messages = f", only the messages of {pluralize(self.only_messages, 'run')}"
            return f"checked no state invariants{messages if self.only_messages else ''}"
        fewest = f"{self.fewest_rules} to " if self.fewest_rules < self.most_rules else ""
        runs = f"{format_count(self.with_fields)} of the runs"
        others = (
            f", and the messages of {format_count(self.only_messages)} more" if self.only_messages else ""
        )
        return f"checked {fewest}{self.most_rules} of {self.rules} state invariants in {runs}{others}"


def finding_word(is_confirmed: bool) -> str:
    """Return what all reports call a finding in a run that passed."""
    return VIOLATION if is_confirmed else UNCONFIRMED


def finding_counts(words: Iterable[str]) -> list[str]:
    """Return ``["1 safety violation", "2 unconfirmed findings"]``, given the word for each finding."""
    return [pluralize(count, word) for word, count in Counter(words).items()]


@dataclass(frozen=True, slots=True)
class ReportedFinding:
    """One defect, and the run that shows it. Its ``folder`` may not be written yet.

    ``count`` runs had it, ``among`` those that could show it: a run without fields cannot show a violation.
    ``condition`` is the harsh condition of the run that shows it, if it had one. A finding that ``is_confirmed`` is a
    safety violation, and ``fails_command``. With ``--fail-on-warnings``, every finding does.
    """

    record: ReportedResult
    folder: str
    condition: Harshness | None
    count: int
    is_gotest: bool = True
    among: int = 0
    is_confirmed: bool = False
    fails_command: bool = False

    @property
    def label(self) -> str:
        return finding_word(self.is_confirmed)

    @property
    def has_injected_pauses(self) -> bool:
        return self.condition in (Harshness.INJECTED_PAUSES, Harshness.CRASHES)

    @property
    def needs_crash(self) -> bool:
        """Whether a gotest batch has found it by a crash after a save."""
        return self.is_gotest and self.record.result.part == SAVES

    @property
    def is_from_suite(self) -> bool:
        """Whether ``gotest`` has found it with one of raftkit's own tests, and not with one of the lab's."""
        return self.is_gotest and self.record.result.part in (SAVES, CHAOS)


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckSummary:
    """The findings, the one to start with first, and how much was checked."""

    findings: list[ReportedFinding] = field(default_factory=list)
    extent: CheckExtent = field(default_factory=CheckExtent)

    @property
    def runs(self) -> int:
        """How many runs were really checked."""
        return self.extent.runs

    @property
    def count_texts(self) -> list[str]:
        """What a last line says of the findings."""
        return finding_counts(finding.label for finding in self.findings)


NO_CHECKS = CheckSummary()
