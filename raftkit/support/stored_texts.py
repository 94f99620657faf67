"""Recovers fields from the texts in results of older versions. No other file parses a sentence of raftkit's.

The patterns describe what those versions wrote, so they stay as they are when today's wording changes.
"""

import re
from dataclasses import replace
from typing import Any

import msgspec

from raftkit.model import SECOND, BareCause, Explanation, Failure
from raftkit.model.evidence import Evidence, RaisedException
from raftkit.model.failure_kinds import KINDS
from raftkit.support.text import LONGEST_SHAPE

_BARE_CAUSE = re.compile(r"S(\d{1,9})(?: at|: it has done nothing since) t=(\d{1,12})\.(\d{1,9})s")
_FINAL_CAUSES = ("file_", "unsent_field")
_THREAD = re.compile(r"server \d+, thread ")
_VALUES = re.compile(r"^ +where (.*)\n?\Z", re.MULTILINE)
_FOUND = re.compile(r"\n *found +(.*)")
_LINE = re.compile(r"(?<=\.py):\d+(?= in )")
_EXCEPTION = {
    r"(?: raised \w+|itself failed): (.*?)(?: in (?!.* in ).*)?$": r"\1",
    r" raised \w+ in ": "",
    "(.*)": r"\1",
}
RENAMED_CAUSES = {
    "accepted_on_other_log": "accepted_on_another_log",
    "answer_before_save": "answered_before_saving",
    "commit_not_announced": "follower_committed",
    "committed_by_few": "committed_without_majority",
    "early_candidate": "early_election",
    "elected_by_few": "elected_without_majority",
    "later_term_ignored": "term_ignored",
    "leader_without_election": "acted_as_leader",
    "majority_not_counted": "majority_ignored",
    "mismatch_accepted": "accepted_on_another_log",
    "no_candidate": "no_election",
    "not_committed": "majority_ignored",
    "old_leader_obeyed": "old_term_accepted",
    "old_snapshot_applied": "snapshot_went_back",
    "old_term_committed": "committed_old_term",
    "refused_own_entry": "entries_refused",
    "second_vote": "voted_twice",
    "silence": "silent_leader",
    "snapshot_not_installed": "snapshot_ignored",
    "stayed_candidate": "candidate_went_on",
    "term_lowered": "term_went_back",
    "term_not_in_reply": "wrong_reply_term",
    "too_few_copies": "committed_without_majority",
    "too_few_votes": "elected_without_majority",
    "vote_for_old_log": "voted_for_outdated_log",
    "vote_for_outdated_log": "voted_for_outdated_log",
    "winner_does_not_lead": "win_ignored",
}
"""Today's name for each cause that older versions called otherwise, so that failures with one bug are grouped."""
_VARIANTS = {
    "AnsweredBeforeSaving": {"granted its vote": "vote", "acknowledged": "entry"},
    "AppliedOutOfOrder": {"again": "again", "gap": "gap"},
    "ImpossibleLog": {"later term": "falling_terms", "no leader": "no_leader"},
    "LogMatchingViolated": {"different entries": "entry", "differ before": "prefix"},
    "TermWentBack": {"restart": "restart"},
    "VoteNotKept": {"two servers": "forgotten", "saves its vote": "not_read", "loses its vote": "lost"},
    "Deadlock": {"send on a channel": "send"},
    "BusyLoop": {"for anything at (?:.*/)?(.*)": r"\1"},
    "ContractBroken": {
        r"(\w+)(?:\(\))? returned": r"\1",
        r"no (?:method|handler) (\S+)": r"\1",
        r"\b((?:CondInstall)?Snapshot)\b": r"\1",
        ": (.*?): ": r"\1",
    },
    "ProcessDied": {"process (?:was killed|ended during the test)(?:: (.*))?": r"\1", "(.*)": r"\1"},
    "ProcessExit": {"log.Fatal: (.*)": r"\1"},
    "Panic": {"panicked: (.*)": r"\1", "(.*)": r"\1"},
    "FatalError": {"ended the process by a (.*)": r"\1", "(.*)": r"\1"},
    "TestFailed": {"(.*)": r"\1"},
}
"""By kind: patterns in a summary without its numbers, and the variant that the first one to fit stands for."""


def read_failure(stored: Any) -> Failure | None:
    """Return the failure in the JSON of any version; None if it is no failure."""
    try:
        failure = msgspec.convert(stored, Failure)
    except msgspec.ValidationError:
        return None
    if known := failure.explanation:
        cause = RENAMED_CAUSES.get(known.cause, known.cause)
        is_final = known.is_final or cause.startswith(_FINAL_CAUSES)
        failure = replace(failure, explanation=replace(known, cause=cause, is_final=is_final))
    if "thread_lines" in stored:
        return failure
    lines = enumerate(failure.details.splitlines())
    return replace(
        failure,
        explanation=failure.explanation and _with_bare_cause(failure.explanation),
        evidence=failure.evidence or _exception_evidence(failure),
        thread_lines=tuple(number for number, line in lines if _THREAD.match(line)),
    )


def variant_in_shape(kind: str, shape: str) -> str:
    """Return today's shape for that in an older journal, so that a resumed command groups old and new runs together."""
    for pattern, variant in _VARIANTS.get(kind, {} if kind in KINDS else _EXCEPTION).items():
        if found := re.search(pattern, shape, re.DOTALL):
            return found.expand(variant)[:LONGEST_SHAPE]
    return ""


def place_without_lines(place: str) -> str:
    """Return ``raft.py in start`` for ``raft.py:18 in start``."""
    return _LINE.sub("", place)


def found_in_refusal(refused: str) -> str:
    """Return the first line of the row ``found`` in a grading's refusal."""
    return row[1] if (row := _FOUND.search(refused)) else ""


def refusal_in_words(refused: str) -> str:
    """Return a grading's refusal without the name of the exception, with which journals and gradebooks store it."""
    return refused.removeprefix("ContractError: ")


def lacked_module(refused: str) -> bool:
    """Whether a grading's journal says that a submission imports a module which was not installed."""
    return " cannot be imported: No module" in refused


def _with_bare_cause(explanation: Explanation) -> Explanation:
    if (found := _BARE_CAUSE.fullmatch(explanation.broken_by)) is None:
        return explanation
    at_ns = int(found[2]) * SECOND + int(found[3].ljust(9, "0"))
    return replace(explanation, bare_cause=BareCause(int(found[1]), at_ns))


def _exception_evidence(failure: Failure) -> Evidence | None:
    _, _, rest = failure.summary.partition(f" raised {failure.kind}: ")
    place = failure.observed.removeprefix(failure.kind)
    message = rest.removesuffix(place) if place and rest.endswith(place) else ""
    values = found[1] if (found := _VALUES.search(failure.details)) else ""
    return Evidence(exception=RaisedException(message, values)) if message or values else None
