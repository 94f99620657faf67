"""Which settings do not count for a key/value service.

``impl`` and ``tests`` are usually about the project's Raft. If they held for its service, too, the user would see the
Raft's tests pass, or those of raftkit's own service, and take that for a pass of their service.
"""

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from raftkit.contract import has_own_service, locate, rafts_near, services_in
from raftkit.errors import RaftkitError
from raftkit.sessions.project_settings import ProjectSettings
from raftkit.suite import find_tests, suites_dir
from raftkit.support.paths import impls_dir


def keys_unfit_for_service(settings: ProjectSettings, typed_impl: str, names: Sequence[str] = ()) -> set[str]:
    """Return the keys to leave out because the user means a service: by ``--impl``, by the folder, or by the tests."""
    here = Path.cwd()
    with suppress(RaftkitError):  # the command says what is wrong with a name
        if typed_impl:
            return {"tests"} if locate(typed_impl, impls=impls_dir()).service else set()
        if not services_in(here):
            return set()
        if here != settings.file.parent and not rafts_near(here):
            return {"impl", "tests"}
        if "impl" in settings.values and names and _are_for_a_service(names):
            location = locate(settings.value_from_here("impl"), impls=impls_dir(), service=True)
            return set() if has_own_service(location) else {"impl"}
    return set()


def _are_for_a_service(names: Sequence[str]) -> bool:
    return all(test.clerks for test in find_tests(names, suites_dir=suites_dir()))
