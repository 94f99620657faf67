"""A folder for files that only this process and its children need."""

import subprocess
import tempfile
from pathlib import Path

REMOVE_AT_OUR_END = 'read -r end; rm -rf -- "$0"'
"""For a shell whose input is a pipe from us: the system closes the pipe, even if it kills us."""


class ScratchFolder:
    """A folder that is removed when it is closed, and also when this process is killed."""

    def __init__(self) -> None:
        self.path = Path(tempfile.mkdtemp(prefix="raftkit-"))
        self._remover = subprocess.Popen(
            ["/bin/sh", "-c", REMOVE_AT_OUR_END, str(self.path)],
            stdin=subprocess.PIPE,
            start_new_session=True,  # Ctrl-C goes to all of a terminal's processes
        )

    def close(self) -> None:
        """Remove it."""
        self._remover.communicate()
