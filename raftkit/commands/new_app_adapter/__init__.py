"""Writes a first adapter for an existing project.

``_project`` reads the source as data, and makes drafts: ``_examples`` from command lines that the project shows,
``_parameters`` from what its code asks for, and ``_submit`` for a client's request. ``_trial`` then runs the drafts.
"""

from raftkit.commands.new_app_adapter._project import NewAdapter, adapter_for
from raftkit.commands.new_app_adapter._trial import AdapterTrial, TrialOutcome, TrialStage

__all__ = ["AdapterTrial", "NewAdapter", "TrialOutcome", "TrialStage", "adapter_for"]
