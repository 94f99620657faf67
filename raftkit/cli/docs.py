"""``raftkit docs``: the manual, in the terminal."""

import sys
from typing import Annotated

import typer

from raftkit.report.terminal import print_text, terminal_size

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
            help="A page such as go, a section such as go#editions, or a file such as examples/test.yml. "
            "Default: list the pages.",
        ),
    ] = "",
) -> None:
    """Show a page of the manual.

    In a terminal, the page opens in $RAFTKIT_PAGER, $PAGER or 'less'. If you redirect the output, raftkit writes the
    page as Markdown.
    """
    from raftkit.report.pager import paged
    from raftkit.support.manual import examples, pages, read_page

    if example := examples().get(page.removeprefix("docs/")):
        sys.stdout.write(example.read_text("utf-8"))
        return
    if not page:
        for name, file in pages().items():
            title = file.read_text("utf-8").partition("\n")[0].removeprefix("# ")
            if name != "readme":  # the last line names it, so that the list fits on one screen
                print_text(f"{name:<17}{title}")
        print_text("raftkit docs PAGE shows a page, or the readme. Begin with: raftkit docs tutorial")
        return
    file, text = read_page(page)
    if size := terminal_size(sys.stdout):
        from raftkit.report.markdown import laid_out

        text = laid_out(text, file, min(size.columns, WIDEST))
    with paged(True) as write:
        write(text)
