"""The rules of Figures 2 and 13, checked against the servers' true state.

To add a rule:

1. Write a function in any file of this folder, with ``terms.new_terms`` as the model. It gets a ``History``, and yields
   a ``Violation`` for each mistake. Its decorator ``@rule`` names the variables that it needs. No list has to name it.
2. If its kind of violation is new, add a row to ``ViolationKind`` in ``raftkit/invariants/violation_kinds.py``. Then
   add an edit of the reference that makes this mistake to ``BUGS`` in
   ``tests/explain/instrumented/test_violation_kinds.py``. If the mistake fails no test, name it in ``of_passing_runs``
   there instead.

That is all for a rule whose certainty is ``HINT``, which only explains failures. Any other also judges runs that pass:

3. Name it in a row of ``SENTENCES`` in ``raftkit/invariants/sentences.py``. A new row needs a Raft that breaks it, in
   ``WRONG`` in ``tests/invariants/test_sentences.py``.
4. Run ``make schema``, which writes those rows into the manual.
5. If it is about a log, a save or who leads, list its kind in ``raftkit/invariants/witnesses/__init__.py``. If it
   rests on what a reply means, list it in ``raftkit/invariants/rule.py``.
6. Add each safe design that looks similar to ``SAFE`` in ``tests/invariants/test_safe_designs.py``.

``pytest tests/invariants tests/explain/instrumented/test_violation_kinds.py`` says which of steps 2 to 4 is missing. A
rule about a step that only costs time goes into ``raftkit/explain/instrumented/delays/`` instead.
"""

from importlib import import_module
from pkgutil import iter_modules

from raftkit.invariants.rule import Invariant
from raftkit.invariants.rules import (
    answers,
    applying,
    commits,
    elections,
    logs,
    matches,
    requests,
    saving,
    snapshots,
    terms,
    tester,
    votes,
)

_PRECEDENCE = (
    saving.lost_at_restart,
    snapshots.lost_snapshots,
    snapshots.saved_before_cut,
    snapshots.torn_saves,
    snapshots.tails_behind_snapshots,
    snapshots.wrong_compactions,
    tester.indexes_in_snapshots,
    saving.promised_unsaved,
    saving.unread_by_saves,
    logs.wrong_entries,
    snapshots.due_compactions,
    requests.wrong_request,
    requests.after_unread_cut,
    terms.new_terms,
    elections.unelected_leaders,
    votes.wrong_votes,
    votes.forgotten_votes,
    votes.cleared_votes,
    tester.wrong_answer,
    answers.wrong_successes,
    terms.terms_in_requests,
    matches.wrong_match,
    commits.wrong_commits,
    matches.kept_matches,
    applying.lowered_last_applied,
    applying.wrong_applies,
)
"""If two rules object to one step, the earlier one describes it. Rules that are not listed come last."""


def find_rules() -> tuple[Invariant, ...]:
    """Return the rules in all files of this folder."""
    modules = [import_module(f"{__name__}.{each.name}") for each in iter_modules(__path__)]
    found = [each for module in modules for each in vars(module).values() if isinstance(each, Invariant)]
    return tuple(dict.fromkeys([*_PRECEDENCE, *found]))


INVARIANTS = find_rules()
