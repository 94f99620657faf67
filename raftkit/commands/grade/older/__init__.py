"""Finished gradings of an earlier simulator version. They take new decisions and are joined, but get no new run.

Today's simulator would turn their seeds into other runs, and the grades of two simulators are never mixed. So a session
either works with the stored results alone, or keeps a copy of them and repeats the runs for everybody.

A stored grade stays as it is, even where today's checks, suites or rules for points would give another. Only if the
rubric or a decision asks for it are the stored runs counted again.
"""

from raftkit.commands.grade.older._finished_grading import FinishedGrading
from raftkit.commands.grade.older._stored_results import RunOptions, RunsNeeded, rubric_for, stored_results_in

__all__ = ["FinishedGrading", "RunOptions", "RunsNeeded", "rubric_for", "stored_results_in"]
