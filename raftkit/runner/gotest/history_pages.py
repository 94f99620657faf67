"""The pages on which a tester draws a history that is not linearizable."""

import re
from pathlib import Path

MOST_HISTORIES = 10
NOT_KEPT = " (not kept with --isolate)"
_ISOLATED_PAGE = re.compile(r"(?<!\S)([^\s/]*)/\S*/run-\w+/src/package/[\w.-]+\.html")
"""A word that ends with the path of such a page. Sought from each slash, a long word would take quadratic time."""


def find_histories(scratch: Path) -> dict[Path, str]:
    """The pages that the tester has written to its temporary folder, each with its name in a run's folder."""
    pages = [page for page in scratch.rglob("*.html") if page.is_file() and not page.is_symlink()]
    pages.sort(key=lambda page: (page.stat().st_mtime_ns, page.name))
    return {
        page: "history.html" if number == 1 else f"history-{number}.html"
        for number, page in enumerate(pages[:MOST_HISTORIES], 1)
    }


def with_kept_names(text: str, histories: dict[Path, str]) -> str:
    """The tester prints where it has written a history, but that path is gone after the run."""
    for page, name in histories.items():
        text = text.replace(str(page), name)
    return _ISOLATED_PAGE.sub(rf"\1history.html{NOT_KEPT}", text) if "/src/package/" in text else text
