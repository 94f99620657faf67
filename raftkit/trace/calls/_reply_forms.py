"""Learns which replies mean what their ``vote_granted`` or ``success`` says, although they have other flags, too.

A voter may answer with ``vote_granted`` for the log and ``valid`` for the term, and its candidate count the vote only
if both are true. Another Raft has a second flag that decides nothing. No name tells the two apart, so only the caller's
next step does: a candidate that leads with replies of one form has counted that form.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from functools import lru_cache
from typing import Any, NamedTuple

from raftkit.trace.calls._call import Call
from raftkit.trace.messages import MessageKind, key_of, normalize_name

_STATUS = re.compile("(state|status|code|err|error|result|reason|outcome|valid|^ok)$")
"""In the names of numbers and texts that may be enums. Any other number may be an index, and any other text a name."""
LARGEST_ENUM = 1000
"""The codes of HTTP are smaller."""


class ReplyForm(NamedTuple):
    """The answer of a reply, with the names and values of its other flags."""

    kind: MessageKind
    is_yes: bool
    flags: tuple[tuple[Any, Any], ...]


class UnconfirmedReply(NamedTuple):
    """Replies of one form between two servers in one term. ``last_index`` is the highest that their requests reach."""

    form: ReplyForm
    caller: int
    replier: int
    term: int
    last_index: int


def other_flags(reply: Any, answer: str) -> tuple[tuple[Any, Any], ...]:
    """Return the flags and enums of a reply, except for its ``answer``: ``vote_granted`` or ``success``."""
    flags: list[tuple[object, object]] = []
    for key, may_be_enum in _other_keys(tuple(reply), answer) if type(reply) is dict else ():
        value = reply[key]
        if type(value) is bool:
            flags.append((key, value))
        elif may_be_enum and isinstance(value, int | str | None):
            flags.append((key, _as_enum(value)))
    return tuple(flags)


def _as_enum(value: int | str | None) -> int | str | None:
    """Leave out what differs from reply to reply: the numbers in "granted to 2 in term 7", or a time."""
    if isinstance(value, str) and not value.isdecimal():
        return re.sub(r"\d+", "", value)
    return min(value, LARGEST_ENUM) if isinstance(value, int) else value


@lru_cache(maxsize=4096)
def _other_keys(keys: tuple[object, ...], answer: str) -> tuple[tuple[object, bool], ...]:
    """Return each key that is neither the answer nor the term, and whether its name suggests an enum."""
    message = dict.fromkeys(keys)
    known = key_of(message, answer), key_of(message, "term")
    return tuple((key, bool(_STATUS.search(normalize_name(key)))) for key in keys if key not in known)


def _form_of(call: Call, reply: Any, *, is_yes: bool) -> ReplyForm | None:
    """Return the form of a reply; None if nothing in it can overrule its answer."""
    flags = other_flags(reply, "success" if call.is_append else "vote_granted")
    if not flags or call.kind is None:
        return None
    # Most refusals have a reason. Only one with a true flag, such as ``duplicate``, may be meant as a yes.
    if not is_yes and not any(value is True for _, value in flags):
        return None
    return ReplyForm(call.kind, is_yes, flags)


class ReplyForms:
    """The forms of one run's replies.

    Attributes:
        has_flags: Whether any reply has had another flag. Until then, ``on_request`` need not be called.
        doubted: The answers of which ``is_sure`` has said no, each with the kind of its request.
    """

    def __init__(self) -> None:
        self.has_flags = False
        self.doubted: set[tuple[MessageKind, bool]] = set()
        self._plain_outlines: set[tuple[object, ...]] = set()
        self._confirmed: set[ReplyForm] = set()
        # By form, and then by caller, replier and term: the highest index that such a request has reached.
        self._unconfirmed: dict[ReplyForm, dict[tuple[int, int, int], int]] = defaultdict(dict)
        # By kind, caller and term: the forms of the votes, or of the replies that have accepted entries. None is
        # a yes without any flag.
        self._yeses: dict[tuple[MessageKind | None, int, int], set[ReplyForm | None]] = defaultdict(set)
        self._first_commits: dict[
            int, int
        ] = {}  # by term, in the first request that was accepted with a flag
        self._refusals: dict[tuple[int, int], tuple[ReplyForm, Call]] = {}  # by leader and follower

    def on_replied(self, call: Call, reply: Any, reply_term: int | None, *, is_yes: bool) -> None:
        """Take the reply to a RequestVote or an AppendEntries."""
        if call.term is None or (call.append is None and call.proves_nothing):
            return
        # Nearly all replies have no flag, which their keys and types show at little cost.
        outline = (call.append is None, *reply, *map(type, reply.values()))
        form = None
        if outline not in self._plain_outlines:
            form = _form_of(call, reply, is_yes=is_yes)
            if is_yes and form is None:
                self._plain_outlines.add(outline)
        if is_yes and not call.is_heartbeat:
            self._yeses[call.kind, call.source, call.term].add(form)
        if form is None:
            return
        self.has_flags = True
        if call.is_append and not is_yes:
            self._refusals[call.source, call.target] = form, call
        elif call.leader_commit is not None:
            self._first_commits.setdefault(call.term, call.leader_commit)
        if form not in self._confirmed:
            key = call.source, call.target, max(call.term, reply_term or 0)
            reached = self._unconfirmed[form]
            reached[key] = max(call.last_index or 0, reached.get(key, 0))

    def on_request(self, call: Call, term: int) -> None:
        """Take a leader's request, which may show how it has read the replies so far.

        Nothing confirms a denied vote: a candidate may lose with a vote, and win without it.
        """
        refusal = self._refusals.get((call.source, call.target))
        if refusal is not None and _goes_back(refusal[1], call):
            self._confirm(refusal[0])
        self._confirm_only_yes(MessageKind.REQUEST_VOTE, call.source, term)
        commit = call.leader_commit
        if commit is not None and commit > self._first_commits.get(term, commit):
            self._confirm_only_yes(MessageKind.APPEND_ENTRIES, call.source, term)

    def _confirm_only_yes(self, kind: MessageKind, leader: int, term: int) -> None:
        """A leader has won or committed. If all replies that said yes had one form, it has counted that form."""
        forms = self._yeses.get((kind, leader, term), ())
        for form in forms if len(forms) == 1 else ():
            if form is not None:
                self._confirm(form)

    def _confirm(self, form: ReplyForm) -> None:
        self._confirmed.add(form)
        self._unconfirmed.pop(form, None)

    def is_sure(self, call: Call, reply: Any, *, is_yes: bool) -> bool:
        """Return whether a reply surely means its answer. If not, a side run cannot rest on it."""
        form = _form_of(call, reply, is_yes=is_yes)
        if form is None or form in self._confirmed:
            return True
        self.doubted.add((form.kind, is_yes))
        return False

    def unconfirmed(self, kind: MessageKind, *, is_yes: bool) -> Iterator[UnconfirmedReply]:
        """Yield the replies with this answer that may mean the opposite."""
        for form, reached in self._unconfirmed.items():
            if form.kind is kind and form.is_yes == is_yes:
                for (caller, replier, term), last_index in reached.items():
                    yield UnconfirmedReply(form, caller, replier, term, last_index)


def _goes_back(refused: Call, request: Call) -> bool:
    """Return whether a leader has got the reply to one request, and begins the next one earlier in its log."""
    if refused.answer is None or request.term != refused.term:
        return False
    if request.prev_index is None or refused.prev_index is None:
        return False
    return request.prev_index < refused.prev_index
