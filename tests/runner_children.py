"""Tells runner children from the template, whose command line they share."""

import psutil


def runner_children(parent):
    """Return the ids of a process's runner children that are ready, except forks of that process itself."""
    return [child.pid for child in psutil.Process(parent).children() if _is_runner_child(child)]


def _is_runner_child(process):
    try:
        is_ours = any(word.startswith("raftkit.runner.child.") for word in process.cmdline())
        # A runner child has a thread for its heartbeat. The template has none, because it must fork.
        return is_ours and process.num_threads() > 1
    except psutil.NoSuchProcess:
        return False
