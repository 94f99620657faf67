"""Makes a project's settings the defaults of a command's options, through click's ``default_map``.

click lets each typed option win over its own setting. But a typed option also wins over the settings that it
contradicts: ``--for 10m`` must not end after the settings' 200 runs. So the command line is read twice, and the first
reading only finds out what was typed.
"""

import sys
from pathlib import Path
from typing import Any

from raftkit.cli.help_text import HelpCommand, options
from raftkit.report.screen.terminal import print_text
from raftkit.sessions.project_settings import (
    KEYS,
    MACHINE_KEYS,
    ProjectSettings,
    SettingsError,
    read_settings,
)
from raftkit.support.output_files import remove_reports
from raftkit.support.text import sanitize_line

_HOW_LONG = {"runs", "for"}

OVERRULED = {
    "tests": {"k", "run"},
    "seeds": _HOW_LONG,
    "runs": _HOW_LONG,
    "for": _HOW_LONG,
    "loop": _HOW_LONG,
    "dask": {"jobs"},
    "isolate": MACHINE_KEYS,
    # These two go on with the implementation, the tests and the limits of an earlier session.
    "last-failed": KEYS - {"jobs"},
    "resume": KEYS - {"jobs"},
}
"""By a typed option, the settings that do not count beside it."""
OVERRULED_IN_EXPLORE = {"resume": set[str]()}
"""``explore --resume`` finds its search by the implementation and the options, so it needs the same ones again."""
REPEAT_FORMS = {
    "test": [{"tests", "impl", "seed"}],
    "gotest": [{"impl", "seed"}, {"impl", "real", "until-fail"}],
    "chaos": [{"impl", "seeds"}],
}
"""What each ``repeat`` line of a command has. Such a line leaves out usual values, and no setting may fill them in."""


class CommandWithSettings(HelpCommand):
    """A command whose defaults come from the project's settings."""

    def parse_args(self, ctx: Any, args: list[str]) -> list[str]:
        """Set the defaults, and then parse as usual."""
        typed_values, _, _ = self.make_parser(ctx).parse_args(args=list(args))
        # The help and the shell's completion must work with broken settings, too.
        if ctx.resilient_parsing or "help" in typed_values:
            return super().parse_args(ctx, args)
        try:
            if settings := read_settings(str(self.name)):
                ctx.default_map = self._defaults(settings, typed_values)
        except SettingsError as error:
            from raftkit.report.files.json_report import write_refusal

            # As after any other refusal, nobody may take an earlier report for this command's.
            super().parse_args(ctx, args)
            remove_reports(ctx.params.get("json"), ctx.params.get("junit"))
            write_refusal(error, ctx.params.get("json"))
            raise
        return super().parse_args(ctx, args)

    def _defaults(self, settings: ProjectSettings, typed_values: dict[str, Any]) -> dict[str, Any]:
        """Return the defaults by the names of their parameters, and print which settings they are."""
        parameters = self._parameter_names()
        if keys_without_option := settings.own_keys - parameters.keys():
            raise settings.refusal(min(keys_without_option), f"raftkit {self.name} has no such setting")
        typed = {key for key, name in parameters.items() if typed_values.get(name)}
        if self.name == "gotest" and typed_values.get("names"):
            typed.add("tests")
        unused = typed | _overruled(str(self.name), typed) | _unfit(str(self.name), typed_values, settings)
        used_keys = [key for key in settings.values if key in parameters and key not in unused]
        defaults = {parameters[key]: settings.value_from_here(key) for key in used_keys}

        if "quiet" not in typed:
            # A program reads the standard output of these two.
            is_read_by_program = typed_values.get("json") == "-" or "collect-only" in typed
            stream = sys.stderr if is_read_by_program else sys.stdout
            print_text(sanitize_line(settings.first_line(used_keys)), stream)
        return defaults

    def _parameter_names(self) -> dict[str, str]:
        """Return the name of each parameter by its key, such as "test_limit" by "test-limit"."""
        names = {max(option.opts, key=len).lstrip("-"): option.name for option in options(self)}
        # The settings name raftkit's own tests, and gotest runs the course's.
        if self.name != "gotest" and any(parameter.name == "names" for parameter in self.params):
            names["tests"] = "names"
        return names


def _overruled(command: str, typed: set[str]) -> set[str]:
    """Return the keys that do not count beside what was typed."""
    table = OVERRULED | OVERRULED_IN_EXPLORE if command == "explore" else OVERRULED
    keys: set[str] = set()
    for option in typed:
        keys.update(table.get(option, ()))
    if any(form <= typed for form in REPEAT_FORMS.get(command, ())):
        # The jobs change no run. A profile skips no named test, and a line with a whole part gives its own profile.
        keys |= KEYS - {"profile", "jobs"}
    if command == "shrink" and "test" not in typed:
        keys.add("impl")  # a stored failure names its own
    return keys


def _unfit(command: str, typed_values: dict[str, Any], settings: ProjectSettings) -> set[str]:
    """Return the keys that do not count because the user means other code or tests than the project's."""
    if command == "perf":
        return {"tests"} - settings.own_keys  # the project's tests are no workloads
    names = typed_values.get("names") or ()
    if command != "gotest":
        from raftkit.sessions.service_settings import keys_unfit_for_service  # slow to import

        return keys_unfit_for_service(settings, typed_values.get("impl") or "", names)

    from raftkit.runner.gotest.labs import is_path  # slow to import

    # Like go test, gotest runs the package that the user is in, or whose path is given.
    is_in_package = Path.cwd() != settings.file.parent and any(Path().glob("*_test.go"))
    return {"impl"} if is_in_package or any(map(is_path, names)) else set()
