"""Writes the adapter of an app from its Procfile, and from what a watched run shows.

::

    Procfile ──▶ _procfile ─────────────┐
    none ──▶ _project makes drafts      ├──▶ _trial runs the app ──▶ _watched_run reads the trace
             (with _examples) ──────────┘       │                    and finds the addresses; _variables concludes
                                                ▼
                                             _adapter_text, with _submit and _examples

``_env_values`` keeps the values of env files out of the adapter, and off the screen.
"""

from raftkit.commands.new_app_adapter._adapter_text import is_replaceable
from raftkit.commands.new_app_adapter._env_values import EnvValues
from raftkit.commands.new_app_adapter._procfile import PROCFILE
from raftkit.commands.new_app_adapter._project import read_project
from raftkit.commands.new_app_adapter._trial import AdapterTrial, FileNotWritten, TrialOutcome, TrialStage

__all__ = [
    "PROCFILE",
    "AdapterTrial",
    "EnvValues",
    "FileNotWritten",
    "TrialOutcome",
    "TrialStage",
    "is_replaceable",
    "read_project",
]
