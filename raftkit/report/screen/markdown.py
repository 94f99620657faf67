"""Lays out a page of the manual for a terminal."""

import sys
import textwrap
from pathlib import Path
from typing import ClassVar

from rich.console import Console, ConsoleOptions, RenderResult
from rich.markdown import Markdown, MarkdownElement, TableElement
from rich.table import Table
from rich.theme import Theme

from raftkit.report.screen.terminal import terminal_console
from raftkit.support.manual import CODE_BLOCK, spell_out_links


class _WholeTable(TableElement):
    """rich cuts off a word that is wider than its column, such as a long option. This table breaks it."""

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        for table in super().__rich_console__(console, options):
            assert isinstance(table, Table)
            table.show_edge = False
            for column in table.columns:
                column.overflow = "fold"
            yield table


class _Prose(Markdown):
    elements: ClassVar[dict[str, type[MarkdownElement]]] = {**Markdown.elements, "table_open": _WholeTable}


def laid_out(markdown: str, page: Path, width: int) -> str:
    """Return the text, with colours if the terminal has them. Code is never wrapped, so that it can be pasted."""
    theme = Theme({"markdown.code": "cyan"})  # rich's has a black background
    console = terminal_console(sys.stdout, width=width, theme=theme)
    blocks = []
    for place, part in enumerate(CODE_BLOCK.split(markdown)):  # prose and code take turns
        if place % 2:
            blocks.append(textwrap.indent(part, "    ").rstrip())
        elif part.strip():
            with console.capture() as captured:
                console.print(_Prose(spell_out_links(part, page)))
            blocks.append("\n".join(line.rstrip() for line in captured.get().splitlines()).strip("\n"))
    return "\n\n".join(blocks) + "\n"
