"""A failure in the JSON of a result. Early releases stored some of its fields only inside of sentences.

The patterns describe what those releases wrote, so they stay as they are when today's wording changes.
"""

import re
from typing import Any

import msgspec

from raftkit.model import SECOND, Failure

_BARE_CAUSE = re.compile(r"S(\d{1,9})(?: at|: it has done nothing since) t=(\d{1,12})\.(\d{1,9})s")
_FINAL_CAUSES = ("file_", "unsent_field")
_THREAD = re.compile(r"server \d+, thread ")
_VALUES = re.compile(r"^ +where (.*)\n?\Z", re.MULTILINE)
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


def read_failure(stored: Any) -> Failure | None:
    """Return the failure in the JSON of any release; None if it is no failure."""
    try:
        return msgspec.convert(upgrade_failure(stored), Failure)
    except msgspec.ValidationError:
        return None


def upgrade_failure(stored: Any) -> Any:
    """Return a ``Failure`` in today's format."""
    if not isinstance(stored, dict):
        return stored
    if "thread_lines" not in stored:
        stored = _with_fields_from_texts(stored)
    if isinstance(explanation := stored.get("explanation"), dict):
        stored = stored | {"explanation": _upgrade_explanation(explanation)}
    return stored


def _upgrade_explanation(stored: dict[str, Any]) -> dict[str, Any]:
    explanation = dict(stored)
    if isinstance(cause := stored.get("cause"), str):
        explanation["cause"] = RENAMED_CAUSES.get(cause, cause)
        if cause.startswith(_FINAL_CAUSES):
            explanation["is_final"] = True
    if stored.get("unrelated") and not stored.get("findings"):  # up to 1.3.0, only the first finding was kept
        explanation["findings"] = [stored["unrelated"]]
    match stored.get("moments"):
        case [dict(first), *_] as moments if "is_about_message" not in first:
            explanation["moments"] = [_upgrade_moment(moment) for moment in moments]
    return explanation


def _upgrade_moment(moment: Any) -> Any:
    match moment:
        case {"text": str(text)}:
            return moment | {"is_about_message": "→" in text}
    return moment


def _with_fields_from_texts(stored: dict[str, Any]) -> dict[str, Any]:
    """The first two releases stored a failure's threads, its exception and the moment of its cause only as text."""
    details = str(stored.get("details", ""))
    threads = [number for number, line in enumerate(details.splitlines()) if _THREAD.match(line)]
    failure = stored | {"thread_lines": threads}
    if not stored.get("evidence") and (exception := _exception(stored, details)):
        failure["evidence"] = {"exception": exception}
    match stored.get("explanation"):
        case {"broken_by": str(sentence)} if found := _BARE_CAUSE.fullmatch(sentence):
            at_ns = int(found[2]) * SECOND + int(found[3].ljust(9, "0"))
            bare_cause = {"server": int(found[1]), "at_ns": at_ns}
            failure["explanation"] = stored["explanation"] | {"bare_cause": bare_cause}
    return failure


def _exception(stored: dict[str, Any], details: str) -> dict[str, str] | None:
    kind, summary, observed = (str(stored.get(name, "")) for name in ("kind", "summary", "observed"))
    _, _, rest = summary.partition(f" raised {kind}: ")
    place = observed.removeprefix(kind)
    message = rest.removesuffix(place) if place and rest.endswith(place) else ""
    values = found[1] if (found := _VALUES.search(details)) else ""
    return {"message": message, "values": values} if message or values else None
