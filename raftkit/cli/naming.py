"""Chooses the names in which a command answers: those that were asked for, or else those of the lab's edition."""

from contextlib import suppress

from raftkit.course_names import OWN_NAMING, Naming, choose_naming, naming_in
from raftkit.errors import RaftkitError


def answer_as_asked(implementation: str | None, *asked: str | None) -> None:
    """Choose the naming for a command that runs tests.

    Args:
        implementation: As the user named it; None for the one in the current folder.
        asked: The arguments that name tests.
    """
    choose_naming(naming_in(" ".join(filter(None, asked))) or _naming_of(implementation))


def answer_about_run(run: str) -> None:
    """Choose the naming for a command that reads a past run. A folder's name, with its seed, asks for none."""
    from raftkit.past_runs.lookup import find_run

    if naming := naming_in(run.rpartition("/")[2]):
        choose_naming(naming)
        return
    with suppress(RaftkitError):  # the command itself says that there is no such run
        if report := find_run(run).report:
            choose_naming(_naming_of(report.implementation))


def _naming_of(implementation: str | None) -> Naming:
    from raftkit.contract import default_implementation, edition_of, locate
    from raftkit.paths import impls_dir

    try:
        return edition_of(locate(implementation or default_implementation(), impls=impls_dir())).part_names
    except (RaftkitError, OSError):  # a command that needs the implementation says what is wrong with it
        return OWN_NAMING
