"""Looks up a failure, and chooses its debugger."""

from collections.abc import Callable

from raftkit.commands.debug.go_session import debug_go
from raftkit.commands.debug.searches import DebugOptions
from raftkit.contract import locate
from raftkit.contract.languages import Ability
from raftkit.errors import NoSuchRun, RaftkitError
from raftkit.runner.setup.left_out import refuse_mode
from raftkit.runs.gotest.replay import plan_gotest_replay
from raftkit.runs.past.history import SavedRun
from raftkit.runs.past.replay import plan_replay
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import impls_dir


def debug_failure(run: SavedRun, options: DebugOptions, prepare_process: Callable[[], None]) -> Exit:
    """Open the debugger. The result is INTERRUPTED if the user has left it before the end of an unchanged run.

    Args:
        prepare_process: Called before a test runs in this process.

    Raises:
        RaftkitError: The failure cannot be debugged; the message says why.
    """
    stored, package = run.path / run.selected_test, None
    if run.is_gotest(run.selected_test):
        replay, package = plan_gotest_replay(stored, options.impl)
    else:
        stored = run.trace.parent
        spec = locate(options.impl, impls=impls_dir()).spec if options.impl else ""
        replay = plan_replay(run, named=options.impl or "", spec=spec)
    request = replay.request
    if request.mode.isolate and not options.no_isolate:
        raise NoSuchRun(
            f"{request.test} was isolated, but a debugger must run the implementation without isolation",
            advice="add --no-isolate, if you trust that code",
        )
    replay = replay.without_isolation()
    if package or Ability.DELVE in request.location.language.can:
        return debug_go(replay, package, stored, options)
    refuse_mode(request.location, request.mode, debugged=True)
    if options.port is not None:
        raise RaftkitError("--listen works only for Go\n  try: leave it out, to use pdb in this terminal")
    prepare_process()
    from raftkit.commands.debug.python_session import debug_python  # slow to import, and Go needs none of it

    return debug_python(replay, stored, options)
