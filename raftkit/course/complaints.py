"""What the complaint of a lab's tester means, by the words that all editions share."""

import re
from dataclasses import replace
from enum import Enum, auto

from raftkit.model import Explanation, Failure, paper_rules
from raftkit.model.failure_kinds import Trait, has_trait

UNKNOWN = "CheckFailed"


class Proof(Enum):
    """What a complaint proves about a run with injected pauses."""

    BUG = auto()
    """The tester has seen a wrong value, which no slowness can bring about."""
    NOTHING = auto()
    """It has waited in vain, or measured something. Complaints that the table lacks prove nothing either: an extra
    election is enough for "got index 3 but expected 2"."""


_COMPLAINTS = (
    # Raft
    ("reach agreement", "AgreementFailed", Proof.NOTHING),
    (r"only \d+ (decided|of \d+ servers applied)", "NotCommitted", Proof.NOTHING),
    ("expected one leader", "NoLeader", Proof.NOTHING),
    ("disagree on (the )?term", "TermsDiffer", Proof.NOTHING),
    (r"too many (or few )?RPCs|^\d+ RPCs .* are fair", "TooManyRPCs", Proof.NOTHING),
    ("too many RPC bytes|bytes of RPCs for", "TooManyBytes", Proof.NOTHING),
    ("log size too large|its log is not cut", "SavedStateTooLarge", Proof.NOTHING),
    ("snapshot doesn't match|and the message says", "SnapshotMismatch", Proof.BUG),
    (
        "snapshot decode error|nil snapshot|decode snapshot|that no service has taken",
        "SnapshotCorrupt",
        Proof.BUG,
    ),
    ("out of order", "AppliedOutOfOrder", Proof.BUG),
    (
        r"apply error|commit index=|committed values|server \d+ applied ",
        "StateMachineSafetyViolated",
        Proof.BUG,
    ),
    ("cannot have been committed", "StateMachineSafetyViolated", Proof.BUG),
    (r"server \d+ got a snapshot ", "StateMachineSafetyViolated", Proof.BUG),
    ("appl(y|ied)", "StateMachineSafetyViolated", Proof.NOTHING),  # a fork's or the student's own words
    (r"term \d+ has (two|\d+ \(>1\)) leaders", UNKNOWN, Proof.BUG),
    (r"committed but no majority|committed before Start\(\)", UNKNOWN, Proof.BUG),
    ("didn't find a value|had been committed, and is gone|index decreased", UNKNOWN, Proof.BUG),
    # The key/value services. The trace tells which answer is wrong.
    ("(did|does)(n't| not) (return|complete|finish)|no progress", "CallNeverReturned", Proof.NOTHING),
    ("too slow", "TooSlow", Proof.NOTHING),
    ("not trimmed", "ServiceStateTooLarge", Proof.NOTHING),
    ("snapshot too large|Raft state are too big", "SnapshotTooLarge", Proof.NOTHING),
    ("not linearizable|(missing|duplicate|wrong order for) element", UNKNOWN, Proof.BUG),
    (r"get wrong value|Get\(.*\): expected:|Get\(.*\) returns \(.*\) != |Get value err", UNKNOWN, Proof.BUG),
    (r"(Get|Put|Submit \d+) in minority completed", UNKNOWN, Proof.BUG),
    ("error: (old|nv|new value) .* in return", UNKNOWN, Proof.BUG),
    ("two clients acquired lock|Put shouldn't have happen", UNKNOWN, Proof.BUG),
    (r"Wrong number of puts|puts (\d+ )?on server|wrong expecting", UNKNOWN, Proof.BUG),
    # The controller of the shards
    (r"\b(Num|Shards|Groups( is|\))?) wrong|wrong servers for gid|Move should increase", UNKNOWN, Proof.BUG),
    (
        r"wanted \d+ groups|(missing|invalid) group|non-minimal transfer|too much larger than",
        UNKNOWN,
        Proof.BUG,
    ),
)
"""The words, the kind of failure that raftkit's own check of the same thing reports, and what they prove."""
_OF_SERVICES = ("CallNeverReturned", "TooSlow", "ServiceStateTooLarge", "SnapshotTooLarge")
_PUTS = re.compile(r"Wrong number of puts: server (\d{1,9}) clnts &?\{(\d{1,9}) (\d{1,9})\}")
OF_SNAPSHOTS = ("SnapshotMismatch", "SnapshotCorrupt")
OF_APPLIES = ("AppliedOutOfOrder", "StateMachineSafetyViolated")
OWN_CHECK = Explanation(
    source="the lab's test", rule="Besides the rules of Raft, a test can have its own rules.", moments=()
)


def without_suite(told: Explanation) -> Explanation:
    """The explainer takes an unknown complaint for a suite's ``check`` step, which a Go test does not have."""
    is_of_suite = told.rule == paper_rules.SUITE_CHECK.text
    return replace(told, source=OWN_CHECK.source, rule=OWN_CHECK.rule, look="") if is_of_suite else told


def kind_meant(failure: Failure) -> str:
    """Return the kind of failure that raftkit's own check of the same thing reports."""
    return next((kind for kind, _ in _meanings(failure) if kind not in _OF_SERVICES), UNKNOWN)


def server_meant(failure: Failure) -> int | None:
    """Return the server that a complaint names first, as in ``server 2 snapshot doesn't match``."""
    found = re.search(r"\bserver[ =](\d{1,2})\b", failure.summary)
    return int(found[1]) if found else None


def index_meant(failure: Failure) -> int | None:
    """Return the index that a complaint names, as in ``only 2 decided for index 7``."""
    found = re.search(r"\bindex[ =](\d{1,9})\b", failure.summary)
    return int(found[1]) if found else None


def term_meant(failure: Failure) -> int | None:
    """Return the term that a complaint names, as in ``term 9 has 2 (>1) leaders``."""
    found = re.search(r"\bterm (\d{1,9})\b", failure.summary)
    return int(found[1]) if found else None


def service_kind_meant(failure: Failure) -> str:
    """The same for the tester of a lab above Raft. Its clerks' wrong answers are found in the trace instead."""
    return next((kind for kind, _ in _meanings(failure) if kind in _OF_SERVICES), UNKNOWN)


def is_about_budget(failure: Failure) -> bool:
    """Whether a complaint is about a count of RPCs, a size, or the speed of a service."""
    return any(kind == "TooSlow" or has_trait(kind, Trait.BUDGET) for kind, _ in _meanings(failure))


def is_wrong_at_any_pace(failure: Failure) -> bool:
    """Whether a complaint proves a bug, however slow the run was."""
    if puts := _PUTS.search(failure.summary):
        # On a reliable network, the tester expects no ErrMaybe. But a clerk that has timed out rightly returns one.
        on_server, certain, maybe = map(int, puts.groups())
        return not certain <= on_server <= certain + maybe
    return any(proof is Proof.BUG for _, proof in _meanings(failure))


def _meanings(failure: Failure) -> list[tuple[str, Proof]]:
    return [(kind, proof) for words, kind, proof in _COMPLAINTS if re.search(words, failure.summary, re.I)]
