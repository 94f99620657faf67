"""How arguments and options are shown: by ``--help``, and on the page that is made from the commands.

Newer versions of typer add Python's types and bounds, such as ``<list[str]>`` and ``[x>=0]``. The texts say what is
accepted, so these are left out, and help looks the same with every version.
"""

import inspect
import shutil
import sys
from collections.abc import Callable, Iterator
from typing import Any

import typer
from typer.core import TyperCommand, TyperGroup
from typer.models import CommandFunctionType

STUDENTS_COMMANDS = {
    "Start": ("new", "test", "gotest", "docs", "doctor"),
    "Understand a failure": ("why", "debug", "logs", "timeline", "replay", "shrink"),
    "Test harder": ("stress", "chaos", "explore"),
}
OTHER_COMMANDS = {
    "Teach": ("grade", "grade init-gradescope", "zoo"),
    "More": ("perf", "bisect", "chaos show", "diff", "export", "linearizable", "runs", "suites"),
}
FULL_HELP_ROWS = 46
"""A terminal with fewer rows gets the short list of commands, so that the first ones stay on the screen."""

RARELY_USED = "Rarely used"
OPTION_GROUPS = {
    "What to run": "--impl -k -run --profile --no-storm --last-failed --collect-only --seed --seeds --runs "
    "--against --neighbourhood --columns --mutants --rubric --roster --resume --dry-run",
    "Cluster and faults": "--servers --workload --service --nemesis --without --parts --harsh --commands --faults "
    "--only --all-timeouts --later-timeouts",
    "Which lines to show": "--just --ignore --server --term --from --to --around-failure --grep",
    "When to stop": "--until-fail --maxfail --watch --for --loop",
    "What to check": "--oracles --race --fail-on-warnings",
    "How to run": "--jobs --isolate --audit --real --calm -s",
    "Output": "--quiet --verbose --output --out --trace --json --junit --page --update --headers --log-level "
    "--follow --help",
    "Limits": "--test-limit --total-limit --cpu-limit --memory-limit",
    RARELY_USED: "--share --join --again --trust --trust-go --condition --preempt --disk --no-held-calls "
    "--replace-persister --check-determinism --dask --sequential --apart --clock --clock-factor --schedule "
    "--latency --durations --keep --archive --color --pager --width",
}
"""Each heading, with its options by their longest names."""
OTHER_HEADINGS = {
    ("logs", "--columns"): "Output",
    ("logs", "--log-level"): "Which lines to show",
    ("gotest", "--harsh"): "What to check",
    ("perf", "--latency"): "What to run",
    ("grade", "--fail-on-warnings"): RARELY_USED,
}
"""Where an option means something else in one command."""
SYNONYMS = ("--fail-fast", "--until-fail", "--output", "--out")
"""Long names of which an option has two. Both together would make the help's first column too wide."""
MOST_UNGROUPED = 9
"""A list of so many options, with ``--help``, is short enough without headings."""


class HelpGroup(TyperGroup):
    """``raftkit`` itself: its help lists the commands under headings."""

    def format_options(self, ctx: Any, formatter: Any) -> None:
        """Write the lists of commands and options."""
        if sys.stdout.isatty() and shutil.get_terminal_size().lines < FULL_HELP_ROWS:
            self._format_short(formatter)
            return
        width = max(map(len, self.commands))
        for heading, names in (STUDENTS_COMMANDS | OTHER_COMMANDS).items():
            with formatter.section(heading):
                formatter.write_dl(self._rows(names, width))
        with formatter.section("Options"):
            formatter.write_dl([(name(each).ljust(width), meaning(each)) for each in options(self, ctx)])

    def _format_short(self, formatter: Any) -> None:
        """Fit into 24 rows: only the student's commands have their summaries."""
        width = max(len(each) for names in STUDENTS_COMMANDS.values() for each in names)
        for heading, names in STUDENTS_COMMANDS.items():
            formatter.write_heading(heading)
            with formatter.indentation():
                formatter.write_dl(self._rows(names, width))
        for heading, names in OTHER_COMMANDS.items():
            formatter.write_text(f"{heading}: {', '.join(names)}")
        formatter.write_text("See also: raftkit COMMAND --help, --version, --install-completion")

    def _rows(self, names: tuple[str, ...], width: int) -> list[tuple[str, str]]:
        return [(each.ljust(width), self.commands[each].short_help or "") for each in names]


class HelpCommand(TyperCommand):
    """A command whose help is laid out here."""

    def collect_usage_pieces(self, ctx: Any) -> list[str]:
        """Return what may stand behind the command's name."""
        return ["[OPTIONS]", *(usage(each) for each in arguments(self))]

    def format_help_text(self, ctx: Any, formatter: Any) -> None:
        """Write the description. Its blocks, such as the examples, keep their lines."""
        for paragraph in paragraphs(self):
            formatter.write_paragraph()
            if is_block(paragraph):
                formatter.write(f"{paragraph}\n")
            else:
                formatter.write_text(paragraph)

    def format_options(self, ctx: Any, formatter: Any) -> None:
        """Write the lists of arguments and options."""
        groups = {"Arguments": arguments(self), **grouped(self, options(self, ctx))}
        width = max(len(name(each)) for parameters in groups.values() for each in parameters)
        for heading, parameters in groups.items():
            if parameters:
                with formatter.section(heading):
                    formatter.write_dl([(name(each).ljust(width), meaning(each)) for each in parameters])


class CommandGroup(typer.Typer):
    """Commands with such a help."""

    def command(
        self, name: str | None = None, **settings: Any
    ) -> Callable[[CommandFunctionType], CommandFunctionType]:
        """Add a command."""
        settings.setdefault("cls", HelpCommand)
        return super().command(name, **settings)


def paragraphs(command: Any) -> list[str]:
    """The paragraphs of a command's description."""
    return inspect.cleandoc(command.help or "").split("\n\n")


def is_block(paragraph: str) -> bool:
    """Whether a paragraph is a heading with indented lines below it."""
    return ":\n  " in paragraph


def arguments(command: Any) -> list[Any]:
    """The arguments of a command."""
    return [each for each in command.params if each.param_type_name == "argument"]


def options(command: Any, context: Any = None) -> list[Any]:
    """The options of a command. With a context, those of its help: with ``--help``, and without hidden ones."""
    found = [each for each in command.get_params(context) if not each.hidden] if context else command.params
    return [each for each in found if each.param_type_name == "option"]


def grouped(command: Any, listed: list[Any]) -> dict[str, list[Any]]:
    """Sort the options of a command under headings, if there are many."""
    if len(listed) <= MOST_UNGROUPED:
        return {"Options": listed}
    groups: dict[str, list[Any]] = {heading: [] for heading in (*OPTION_GROUPS, "Options")}
    for option in listed:
        long_name = max(option.opts, key=len)
        usual = next((each for each, names in OPTION_GROUPS.items() if long_name in names.split()), "Options")
        groups[OTHER_HEADINGS.get((command.name, long_name), usual)].append(option)
    # A command gets its options from several groups, so their order there says nothing. The help begins with --impl.
    groups["What to run"].sort(key=lambda option: option.name != "impl")
    return groups


def usage(argument: Any) -> str:
    """``RUN``; in brackets when it may be left out, with dots when there may be several."""
    text = argument.metavar if argument.required else f"[{argument.metavar}]"
    return f"{text}..." if argument.nargs == -1 else text


def name(parameter: Any, *, in_full: bool = False) -> str:
    """``-j, --jobs N``, or an argument's name. Of two synonyms, it has only the first, unless ``in_full``."""
    if parameter.param_type_name == "argument":
        return str(parameter.metavar)
    shown = [spelling for spelling in parameter.opts if in_full or not _is_rare(spelling, parameter)]
    names = ", ".join(sorted(shown, key=len))
    names = " / ".join([names, *parameter.secondary_opts])
    return names if parameter.is_flag else f"{names} {parameter.metavar or parameter.name.upper()}"


def _is_rare(spelling: str, option: Any) -> bool:
    return spelling in SYNONYMS and spelling != option.opts[0]


def meaning(parameter: Any) -> str:
    """The parameter's text, with its default."""
    return " ".join(_sentences(parameter))


def _sentences(parameter: Any) -> Iterator[str]:
    yield parameter.help or ""
    value = getattr(parameter.default, "value", parameter.default)
    is_text = parameter.show_default and not getattr(parameter, "is_flag", False) and not callable(value)
    if is_text and value not in (None, "", ()):
        yield f"Default: {value}."
    if parameter.required and parameter.param_type_name == "option":
        yield "Required."
