"""``raftkit docs``: the manual, in the terminal."""

import sys
from itertools import zip_longest
from typing import Annotated

import typer

from raftkit.report.screen.terminal import print_error, print_text, terminal_size

WIDEST = 100
"""Columns; longer lines of prose are hard to read."""


def complete_pages(incomplete: str) -> list[str]:
    """The pages of the manual, for the shell's Tab."""
    from raftkit.support.manual import pages

    return [name for name in pages() if name.startswith(incomplete)]


def docs(
    page: Annotated[
        str,
        typer.Argument(
            metavar="PAGE",
            autocompletion=complete_pages,
            help="A page such as go, a section such as go#editions, or a file such as examples/grade.yml. "
            "Default: list the pages.",
        ),
    ] = "",
) -> None:
    """Show a page of the manual.

    The page opens in $RAFTKIT_PAGER, $PAGER or 'less'. Redirected output is Markdown.
    """
    from raftkit.report.screen.pager import paged
    from raftkit.support.manual import NoSuchSection, examples, read_page

    if example := examples().get(page.removeprefix("docs/")):
        sys.stdout.write(example.read_text("utf-8"))
        return
    if not page:
        _list_pages()
        return
    try:
        file, text = read_page(page)
    except NoSuchSection as error:
        # Stored failures and course handouts quote sections that have since been renamed.
        print_error(f"note: {error}")
        file, text = read_page(page.partition("#")[0])
    if size := terminal_size(sys.stdout):
        from raftkit.report.screen.markdown import laid_out

        text = laid_out(text, file, min(size.columns, WIDEST))
    with paged(True) as write:
        write(text)


def _list_pages() -> None:
    """The reference has two columns, so that the list fits on one screen."""
    from raftkit.support.manual import titles

    print_text("Guides, then reference. To open a page, or the readme, run: raftkit docs PAGE")
    for name, title in titles("guides").items():
        print_text(f"  {name:<16}{title}")
    entries = sorted((titles("reference") | titles(".")).items())
    half = (len(entries) + 1) // 2
    left = [f"  {name:<13}{title}" for name, title in entries[:half]]
    right = [f"{name:<17}{title}" for name, title in entries[half:]]
    for first, second in zip_longest(left, right, fillvalue=""):
        print_text(f"{first:<40}{second}".rstrip())
