"""Looks up a failure, and chooses its debugger."""

from collections.abc import Callable

from raftkit.commands.debug.go_session import debug_go
from raftkit.commands.debug.searches import DebugOptions
from raftkit.contract.languages import Ability
from raftkit.errors import NoSuchRun, RaftkitError
from raftkit.runner.setup.unsupported_tests import refuse_mode
from raftkit.sessions.saved.history import SavedRun
from raftkit.sessions.saved.replay import plan_replay
from raftkit.support.exit_codes import Exit


def debug_failure(run: SavedRun, options: DebugOptions, prepare_process: Callable[[], None]) -> Exit:
    """Open the debugger. The result is INTERRUPTED if the user has left it before the end of an unchanged run.

    Args:
        prepare_process: Called before a test runs in this process.

    Raises:
        RaftkitError: The failure cannot be debugged; the message says why.
    """
    stored = run.path / run.selected_test if run.is_gotest(run.selected_test) else run.trace.parent
    replay = plan_replay(run, options.impl, no_isolate=options.no_isolate, allows_gotest=True)
    request = replay.request
    if request.mode.isolate:
        raise NoSuchRun(
            f"{request.test} was isolated, but a debugger must run the implementation without isolation",
            advice="add --no-isolate, if you trust that code",
        )
    if replay.package or Ability.DELVE in request.location.language.can:
        return debug_go(replay, stored, options)
    refuse_mode(request.location, request.mode, debugged=True)
    if options.port is not None:
        raise RaftkitError("--listen works only for Go\n  try: leave it out, to use pdb in this terminal")
    prepare_process()
    from raftkit.commands.debug.python_session import debug_python  # slow to import, and Go needs none of it

    return debug_python(replay, stored, options)
