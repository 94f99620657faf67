"""What a defect needs: the result of the search, its file, and the sentences of the row ``trigger``."""

from collections.abc import Sequence
from pathlib import Path

import msgspec

from raftkit.support.files import read_json
from raftkit.support.text import listed

NEEDS_FILE = "needs.json"
"""In the folder of the failure that a defect's report shows."""
OPEN_SEARCH_FILE = "needs-search.json"
"""In the same folder, as long as the search is left to ``raftkit why``."""
FEWEST_FAILURES = 5
"""If an ingredient makes no difference, the first five failures are all in runs with it once in 32 searches."""
FEWEST_WITHOUT = 10
"""Even if every run with an ingredient fails, a few passes without it show only that failures are rarer there."""
LACKED = "which the course's tests do not have"
HAVE = "but the course's tests have"


class SeedComparison(msgspec.Struct, frozen=True, kw_only=True):
    """Runs with and without the ingredients that the course's tests lack. No run without them had the defect.

    Attributes:
        instead: What the course's tests have in their place, if that can be said.
        failed: How many of the ``runs`` with them had the defect. The run in which it was found is not among them.
        passed_without: Runs without them that did not fail.
        unclear_without: Runs without them that failed in a new way. One bug can fail several checks, so these may
            have the defect, too.
    """

    ingredients: tuple[str, ...]
    instead: str = ""
    runs: int = 0
    failed: int = 0
    passed_without: int = 0
    unclear_without: int = 0

    @property
    def is_clear(self) -> bool:
        """Whether the runs support that the defect needs one of the ingredients."""
        has_enough_without = self.passed_without >= max(self.runs, FEWEST_WITHOUT)
        return self.failed >= FEWEST_FAILURES and has_enough_without and not self.unclear_without


class Needs(msgspec.Struct, frozen=True, kw_only=True):
    """What is known about the ingredients of a defect.

    Attributes:
        enough: A run that had only these ingredients has failed. Some of them may be needless.
        is_like_course: Whether the test asks only for what the course's labs do, and not for changes of members, say.
        comparison: None if the course's tests have all of ``enough``, or if they cannot be compared.
    """

    enough: tuple[str, ...]
    is_like_course: bool = True
    comparison: SeedComparison | None = None

    @property
    def is_known(self) -> bool:
        """Whether the runs support a statement. Reports show nothing of a comparison that is not clear."""
        return self.comparison is None or self.comparison.is_clear

    @property
    def can_cost_points(self) -> bool | None:
        """Whether the course's tests have all that the defect needs; None if that is not known."""
        if not self.is_like_course:
            return None
        if self.comparison is None:
            return True
        return False if self.comparison.is_clear else None

    @property
    def text(self) -> str:
        """The trigger, and whether the course's tests have it."""
        assert self.is_known
        enough = _enough_text(self.enough)
        if not self.is_like_course:
            return f"{enough}, in addition to the test's own calls."
        if (compared := self.comparison) is None:
            return f"{enough}. This can cost you points in the course's tests."
        lacking = listed(compared.ingredients, "or")
        return f"{lacking}, {f'{HAVE} {compared.instead}' if compared.instead else LACKED}."

    @property
    def text_with_evidence(self) -> str:
        """The sentence, and the runs that it rests on."""
        if (compared := self.comparison) is None:
            return self.text
        counts = (
            f" With this trigger, {compared.failed} of {compared.runs} other seeds failed in the same "
            f"way. Without it, {compared.passed_without} seeds passed."
        )
        return f"{self.text}{counts} One failing run had only {listed(self.enough)}."


def load_needs(folder: Path) -> Needs | None:
    """Return what was found for the failure in a folder; None if nothing is known, or the file is damaged."""
    needs = read_json(folder / NEEDS_FILE, Needs)
    if needs is None:
        return None
    is_whole = needs.comparison is None or (needs.comparison.ingredients and needs.enough)
    return needs if is_whole and needs.is_known else None


def needs_row(needs: Needs | None, drawn: str) -> tuple[str, str]:
    """Return the label and the text of the row. If nothing is known, it lists what the seed has ``drawn``."""
    return ("trigger", needs.text) if needs else ("setup", drawn)


def _enough_text(ingredients: Sequence[str]) -> str:
    return listed(ingredients) if ingredients else "no fault is needed"
