"""Writes the adapter of an app from its Procfile, and from what a watched run shows.

::

    Procfile ──▶ _procfile ─────────────┐
    none ──▶ _project makes drafts      ├──▶ _trial runs the app ──▶ _watched_run reads the trace
             (_compose, _examples,  ────┘       │                    _addresses and _variables conclude
              _parameters)                      ▼
                                             _adapter_text, with _submit and _any_size

For ``_compose``, ``_compose_service`` says how a service starts, using ``_compose_yaml``, ``_compose_variables``
and ``_dockerfile``. ``_compose_servers`` chooses the servers, ``_compose_line`` writes their lines, and
``_compose_mounts`` checks their files.
"""

from raftkit.commands.new_app_adapter._adapter_text import is_as_written
from raftkit.commands.new_app_adapter._procfile import PROCFILE
from raftkit.commands.new_app_adapter._project import AppProject, read_project
from raftkit.commands.new_app_adapter._trial import AdapterTrial, FileNotWritten, TrialOutcome, TrialStage

__all__ = [
    "PROCFILE",
    "AdapterTrial",
    "AppProject",
    "FileNotWritten",
    "TrialOutcome",
    "TrialStage",
    "is_as_written",
    "read_project",
]
