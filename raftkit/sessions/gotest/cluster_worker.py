"""The worker of ``raftkit gotest`` on a Dask cluster.

A cluster gets the program that the client has built. So all runs have the same Go, modules and settings, whatever the
workers have installed. The sources go with it, because the report of a failure quotes them.
"""

import platform
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from raftkit.errors import RaftkitError
from raftkit.runner.gotest.build import BuiltProgram
from raftkit.runner.gotest.select import list_tests
from raftkit.sessions.batch.dask import ClusterError
from raftkit.sessions.gotest.extra_run_worker import ExtraRunWorker
from raftkit.sessions.gotest.worker import GoTestWorker
from raftkit.worlds.go import find_toolchain
from raftkit.worlds.sandbox import isolation_here


def cluster_worker(
    worker: GoTestWorker, client_cwd: str, should_stop: Callable[[], bool], *, cwd: Path
) -> ExtraRunWorker:
    """Return the client's worker with this machine's copies of the files. ``cwd`` is the copy of ``client_cwd``.

    Raises:
        NoIsolation: The tests must be isolated, and this machine cannot do that.
        ClusterError: The program does not start here. Its tests would otherwise count as failed.
    """
    if worker.program.isolate:
        isolation_here().require()
    package = worker.package
    copies = str(cwd).removesuffix(client_cwd)
    root = f"{copies}{package.root}"

    def copy_of(built: BuiltProgram) -> BuiltProgram:
        return replace(built, path=Path(f"{copies}{built.path}"))

    program = replace(worker.program, built=copy_of(worker.program.built), hidden=(root,))
    if program.tapped is not None:
        program = replace(program, tapped=copy_of(program.tapped))
    try:
        find_toolchain()  # Go's parser reads the lines of a failure
        list_tests(program)
    except (RaftkitError, OSError) as error:
        raise ClusterError(
            f"the worker on {platform.node()} ({platform.system()}, {platform.machine()}) cannot run this lab's tests. "
            f"It needs Go, and the same system and kind of processor as your machine\n{error}"
        ) from None
    here = replace(package, folder=Path(f"{copies}{package.folder}"), root=Path(root))
    worker = replace(worker, package=here, program=program, should_stop=should_stop, built_in=package.root)
    return ExtraRunWorker(worker)
