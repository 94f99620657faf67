"""Where lines go: a terminal, which also has a live line, or a pipe."""

import os
import sys
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, Literal, TextIO, TypeAlias

from raftkit.course.names import rename_tests
from raftkit.report.screen.color import should_color
from raftkit.report.screen.folding import fit
from raftkit.support.workflow_commands import escape_commands

if TYPE_CHECKING:
    from rich.console import Console


class PlainScreen:
    """For pipes and files: only finished lines. They have no control codes, unless colour is forced."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._is_colored = should_color(stream)
        self.is_broken = False

    def line(self, text: str, style: str = "") -> None:
        """Print a line; once the output has lost its reader, print nothing more."""
        if self.is_broken:
            return
        text = escape_commands(fit(rename_tests(text), self.width))
        if style and self._is_colored:
            text = _with_color_codes(text, style)
        try:
            self._stream.write(text + "\n")
            self._stream.flush()
        except OSError as error:
            self.is_broken = True
            silence_stream(self._stream)
            if not isinstance(error, BrokenPipeError):  # report a full disk; a pipe is closed on purpose
                print_error(f"the output cannot be written: {error.strerror}")

    @property
    def width(self) -> int | None:
        """A pipe has none."""
        return None

    def live(self, text: Callable[[], str]) -> None:
        """Show nothing: a pipe has no line that changes."""

    def close(self) -> None:
        """Nothing to take away."""


def _with_color_codes(text: str, style: str) -> str:
    from rich.color import ColorSystem
    from rich.style import Style

    # Each line gets its own codes, so that it keeps its colour after grep or tail.
    rich_style = Style.parse(style)
    lines = [rich_style.render(line, color_system=ColorSystem.STANDARD) for line in text.split("\n")]
    return "\n".join(lines)


def terminal_console(stream: TextIO, **settings: Any) -> "Console":
    """Return a rich console for a terminal. ``should_color`` decides on its colours, and not rich's own rules."""
    from rich.console import Console

    color_system: Literal["auto"] | None = "auto" if should_color(stream) else None
    return Console(file=stream, force_terminal=True, color_system=color_system, no_color=False, **settings)


class TerminalScreen:
    """A screen on a terminal, with a live line at the bottom."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._console = terminal_console(stream, highlight=False, markup=False, emoji=False)
        self._live: Any = None
        self.is_broken = False

    def line(self, text: str, style: str = "") -> None:
        """Print a line above the live one, in several rows if it is too wide."""
        if self.is_broken:
            return
        try:
            self._console.print(
                escape_commands(fit(rename_tests(text), self.width)), style=style, soft_wrap=True
            )
        except OSError:  # the terminal was closed
            self._break()

    @property
    def width(self) -> int | None:
        """What the terminal has now."""
        return int(self._console.width)

    def clear(self) -> None:
        """Empty the terminal; the lines that have scrolled away stay."""
        try:
            self._console.clear()
        except OSError:
            self._break()

    def _break(self) -> None:
        self.is_broken = True
        silence_stream(self._stream)

    def live(self, text: Callable[[], str]) -> None:
        """Show what ``text`` says, eight times a second."""
        from rich.live import Live
        from rich.text import Text

        def render() -> Text:
            return Text(rename_tests(text()), style="dim", no_wrap=True, overflow="ellipsis")

        self._live = Live(
            console=self._console,
            get_renderable=render,
            transient=True,
            refresh_per_second=8,
            redirect_stdout=False,
            redirect_stderr=False,
        )
        self._live.start()

    def close(self) -> None:
        """Take the live line away."""
        if self._live is not None:
            live, self._live = self._live, None
            try:
                live.stop()
            except OSError:
                self._break()


Screen: TypeAlias = PlainScreen | TerminalScreen
"""Takes finished lines, each with a rich style, and one line that changes. It ``is_broken`` once the output has lost
its reader, or cannot be written."""

_silenced: set[int] = set()
"""The descriptors that were redirected to the null device after they lost their reader."""


def is_silenced(stream: TextIO) -> bool:
    """Whether a stream has lost its reader."""
    try:
        return stream.fileno() in _silenced
    except (OSError, ValueError):
        return False


def silence_stream(stream: TextIO) -> None:
    """Discard all further output to a stream that has lost its reader, also when the interpreter exits."""
    try:
        descriptor = stream.fileno()
    except (OSError, ValueError):
        return
    null = os.open(os.devnull, os.O_WRONLY)
    os.dup2(null, descriptor)
    os.close(null)
    _silenced.add(descriptor)


def terminal_size(stream: TextIO) -> os.terminal_size | None:
    """The columns and rows of the terminal to which a stream leads; None for a pipe or a file."""
    try:
        size = os.get_terminal_size(stream.fileno()) if is_terminal(stream) else None
    except (OSError, ValueError):
        return None
    return size if size and size.columns else None


def print_text(text: str, stream: TextIO | None = None) -> None:
    """Print text for people, on standard output by default. On a terminal, no line is wider than the terminal."""
    stream = stream or sys.stdout
    size = terminal_size(stream)
    print(escape_commands(fit(text, size.columns if size else None)), file=stream, flush=True)


def print_error(text: str) -> None:
    """Print a sentence on standard error, if that can still be written."""
    try:
        print_text(rename_tests(text), sys.stderr)
    except OSError:
        silence_stream(sys.stderr)


def is_terminal(stream: TextIO) -> bool:
    """Whether a stream leads to a terminal on which lines can change."""
    return stream.isatty() and os.environ.get("TERM", "") not in ("dumb", "")


def open_screen(stream: TextIO | None = None) -> Screen:
    """Return the screen that suits a stream, standard output by default."""
    stream = stream or sys.stdout
    return TerminalScreen(stream) if is_terminal(stream) else PlainScreen(stream)


def say(lines: Iterable[tuple[str, str]]) -> None:
    """Print lines on standard output, each in its style where there are colours."""
    screen = open_screen()
    for text, style in lines:
        screen.line(text, style)
