"""Describes elections without a winner: the candidates, the votes, and why there is no leader."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import pairwise

from raftkit.evidence import IdleServers
from raftkit.model import MS, SECOND, ExplanationStep, Quorum, seconds
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._messages import granted, is_append, is_vote, term_of
from raftkit.report.explain.moments._candidates import Candidates
from raftkit.report.explain.moments._growing_timeouts import cause_of_growing_timeouts
from raftkit.report.explain.moments._refused_votes import cause_of_refused_votes, cause_of_some_refusals
from raftkit.trace import (
    Event,
    FaultBegan,
    RpcAnswered,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    StateRead,
    TestBegan,
)
from raftkit.trace.messages import number, parse_vote_request

WINDOW_NS = 6 * SECOND
"""How far before the failure elections are told: a little more than the tester waits for a leader."""
CLOSE_NS = 30 * MS
"""Servers that stand within this time of each other stand at the same moment."""
SILENCE_NS = 2 * SECOND
"""So long without a candidate is too long: the lab wants a new leader within 5 s of the old one's end."""
TERMS_TOLD = 3

TIMER = "start the election timer again each time it ends, until kill() is called; use a random timeout of 0.5 to 1 s"
SECONDS = "choose timeouts of 0.5 to 1 s: time.monotonic() counts in seconds"
CLOCK = "the test changed the time of day: measure timeouts with a monotonic clock"
RANDOM = "choose a new random timeout, from a wide range, each time the timer starts"
VOTER = "clear voted_for in each new term; compare the last entries of both logs"
PRE_VOTER = "a server that hears no leader must grant a PreVote; check that its reply arrives"
ANSWER = "find the lock or call that the handler of RequestVote waits for"


@dataclass(slots=True)
class _Term:
    """One term's election; candidates by the moment and the line of their first request.

    Attributes:
        votes: The voters, by candidate.
        counted: The same, where the vote has reached its candidate.
    """

    candidates: dict[int, tuple[int, int]] = field(default_factory=dict)
    votes: dict[int, list[int]] = field(default_factory=dict)
    counted: dict[int, list[int]] = field(default_factory=dict)
    refusals: int = 0
    leaders: set[int] = field(default_factory=set)


class Elections:
    """What a trace shows of elections up to its end.

    Args:
        events: The trace.
        idle: Until when all threads sleep, if they do.
    """

    def __init__(self, events: Sequence[Event], idle: IdleServers | None = None) -> None:
        self._idle = _idle_text(idle)
        self.servers = 0
        self.terms: dict[int, _Term] = {}
        self.end_ns = events[-1].at_ns if events else 0
        self._events = events
        self._requests: dict[int, int] = {}
        self._granted = set[int]()
        self._gone = set[int]()
        self._is_clock_set = False
        self._asked_ns: list[int] = []
        self._sounded_ns: list[int] = []  # when a PreVote was asked for
        for line, event in enumerate(events, 1):
            match event:
                case TestBegan():
                    self.servers = event.servers
                case RpcSent():
                    self._sent(line, event)
                case RpcReplied() if event.call in self._requests:
                    self._replied(event, self._requests[event.call])
                case RpcAnswered() if event.call in self._granted:
                    counted = self._term(self._requests[event.call]).counted
                    counted.setdefault(event.source, []).append(event.target)
                case StateRead() if event.leader:
                    self._term(event.term).leaders.add(event.server)
                case ServerCrashed():
                    self._gone.add(event.server)
                case FaultBegan() if event.kind == "clock":
                    self._is_clock_set = True

    def _term(self, term: int) -> _Term:
        return self.terms.setdefault(term, _Term())

    def _sent(self, line: int, event: RpcSent) -> None:
        term = term_of(event.args)
        if term is None:
            return
        if is_vote(event.method):
            self._requests[event.call] = term
            is_pre_vote = (
                number(event.args, "candidate") == event.source and parse_vote_request(event) is None
            )
            (self._sounded_ns if is_pre_vote else self._asked_ns).append(event.at_ns)
            self._term(term).candidates.setdefault(event.source, (event.at_ns, line))
        elif is_append(event.method):
            self._term(term).leaders.add(event.source)

    def _replied(self, event: RpcReplied, term: int) -> None:
        if granted(event):
            self._granted.add(event.call)
            self._term(term).votes.setdefault(event.source, []).append(event.target)
        else:
            self._term(term).refusals += 1

    # -- the story ----------------------------------------------------------------

    @property
    def _since_ns(self) -> int:
        return max(self.end_ns - WINDOW_NS, 0)

    def _recent(self) -> dict[int, _Term]:
        """The terms that had a candidate in the last seconds."""
        return {
            term: story
            for term, story in self.terms.items()
            if any(at_ns >= self._since_ns for at_ns, _ in story.candidates.values())
        }

    def why_nobody_leads(self) -> list[ExplanationStep]:
        """What went on in the seconds before a leader was missed."""
        recent = self._recent()
        if not recent:
            last = max((term for term, story in self.terms.items() if story.candidates), default=None)
            return [_said(self._silence().text), *(self._stood(last) if last is not None else ())]
        terms = _count(len(recent), "term", "terms")
        summary = (
            f"Since t={seconds(self._since_ns)}, there were elections in {terms}: {_range(list(recent))}."
        )
        candidacies = [moment for term in sorted(recent)[-TERMS_TOLD:] for moment in self._stood(term)]
        return [_said(summary), *(_said(reason.text) for reason in self._reasons(recent)), *candidacies]

    def cause(self) -> Cause:
        """Return why there is no leader, if the elections show it."""
        recent = self._recent()
        if recent:
            return next(iter(self._reasons(recent)), UNKNOWN)
        return self._silence()

    def _reasons(self, recent: dict[int, _Term]) -> list[Cause]:
        lines = self._pauses(recent, self._since_ns)
        splits = self._splits(recent)
        if 2 * sum(map(_is_split, recent.values())) >= len(recent):
            lines += splits
            splits = []
        lines += self._won_and_silent(recent)
        if not any(story.votes for story in recent.values()):
            refusals = sum(story.refusals for story in recent.values())
            lines.append(
                self._refused(
                    "No candidate got a vote from another server", f"; {refusals} requests were refused."
                )
                if refusals
                else Cause("No request for a vote was answered.", ANSWER)
            )
        elif len(silent := self._terms_after_the_last_vote(recent)) >= TERMS_TOLD:
            lines.append(
                self._refused(
                    f"No vote was granted in terms {_range(silent)}", ", though servers asked for votes."
                )
            )
        if not lines and (refused := cause_of_some_refusals(self._events, self._since_ns)):
            lines.append(refused)
        return lines + splits  # a single one is bad luck

    def _refused(self, text: str, otherwise: str) -> Cause:
        """That voters refused, and why, where their earlier votes tell that."""
        why = cause_of_refused_votes(self._events, self._since_ns)
        return Cause(f"{text}: {why.text}", why.advice) if why else Cause(text + otherwise, VOTER)

    def _terms_after_the_last_vote(self, recent: dict[int, _Term]) -> list[int]:
        last = max((term for term, story in recent.items() if story.votes), default=0)
        return [term for term in sorted(recent) if term > last and recent[term].refusals]

    def cause_of_refusals(self) -> Cause:
        """Return why ``start`` refuses a command everywhere: there is no leader, or the leader accepts none."""
        term = max(self.terms, default=0)
        leaders = sorted(self.terms[term].leaders - self._gone) if term else []
        if not leaders:
            return self.cause()
        return Cause(
            f"S{leaders[0]} is the leader of term {term}, but its start() answers that it is not the leader",
            "on the leader, start() must append the command, and return index, term and True",
        )

    def cause_of_splits(self) -> Cause:
        """Why there was hardly ever a leader, where votes split again and again."""
        recent = self._recent()
        split = [term for term, story in recent.items() if _is_split(story)]
        if len(split) < TERMS_TOLD:
            return UNKNOWN
        return Cause(
            f"In {len(split)} of {len(recent)} terms since t={seconds(self._since_ns)}, several servers became "
            f"candidates within {CLOSE_NS // MS} ms, and the votes split. The timers of these servers "
            "fire at the same time.",
            RANDOM,
        )

    def _silence(self) -> Cause:
        stood_for = [term for term, story in self.terms.items() if story.candidates]
        if stood_for and (won := self._won_and_silent({max(stood_for): self.terms[max(stood_for)]})):
            return won[0]
        if grown := cause_of_growing_timeouts(self._events):
            return grown
        if not self._is_clock_set and (stuck := Candidates(self._events).cause()):
            return stuck
        advice = CLOCK if self._is_clock_set else TIMER
        last = max(
            (at_ns for story in self.terms.values() for at_ns, _ in story.candidates.values()), default=None
        )
        if self._idle:
            since = "" if last is None else f" after t={seconds(last)}"
            too_long = advice if self._is_clock_set or "until" not in self._idle else SECONDS
            return Cause(f"No server asked for a vote{since}: {self._idle}", too_long)
        if last is None:
            return Cause(
                f"No server asked for a vote in {seconds(self.end_ns)}. Possible causes: no election timer fires, "
                f"timeouts are longer "
                "than that, or no request is sent when a timer fires.",
                advice,
            )
        return Cause(
            f"No server asked for a vote in the {seconds(self.end_ns - last)} after t={seconds(last)}: "
            "election timers have stopped, or timeouts are longer than that.",
            advice,
        )

    @property
    def has_long_pause(self) -> bool:
        """Whether no server became a candidate for too long, in the seconds before the end."""
        return self._longest_pause(self._recent(), self._since_ns)[0] >= SILENCE_NS

    def _longest_pause(self, recent: dict[int, _Term], since_ns: int) -> tuple[int, int]:
        """The length and the start of the longest time without a new candidate."""
        stood = sorted(at_ns for story in recent.values() for at_ns, _ in story.candidates.values())
        moments = [since_ns, *(at_ns for at_ns in stood if at_ns >= since_ns), self.end_ns]
        return max((end - start, start) for start, end in pairwise(moments))

    def _pauses(self, recent: dict[int, _Term], since_ns: int) -> list[Cause]:
        length, start = self._longest_pause(recent, since_ns)
        if length < SILENCE_NS:
            return []
        if sum(start < at_ns < start + length for at_ns in self._asked_ns) >= TERMS_TOLD:
            return [
                Cause(
                    f"From t={seconds(start)} to t={seconds(start + length)}, no server started a new term, "
                    "though servers still asked for votes in old terms. Does each request restart the election timer?",
                    "a candidate that does not win within its election timeout must start a new term",
                )
            ]
        if sum(start < at_ns < start + length for at_ns in self._sounded_ns) >= TERMS_TOLD:
            return [
                Cause(
                    f"From t={seconds(start)} to t={seconds(start + length)}, servers asked for PreVotes, "
                    "but none became a candidate: no majority agreed.",
                    PRE_VOTER,
                )
            ]
        if grown := cause_of_growing_timeouts(self._events):
            return [grown]
        if (
            start + length == self.end_ns
            and not self._is_clock_set
            and (stuck := Candidates(self._events).cause())
        ):
            return [stuck]
        return [
            Cause(
                f"From t={seconds(start)} to t={seconds(start + length)}, no server became a candidate. "
                "Such election timeouts are too long: the lab wants a new leader within 5 s.",
                TIMER,
            )
        ]

    def _splits(self, recent: dict[int, _Term]) -> list[Cause]:
        split = [term for term, story in recent.items() if _is_split(story)]
        if not split:
            return []
        return [
            Cause(
                f"In {_count(len(split), 'term', 'terms')}, several servers became candidates within "
                f"{CLOSE_NS // MS} ms, and the votes split (most recently in term {split[-1]}). The timers of these "
                f"servers "
                "fire at the same time.",
                RANDOM,
            )
        ]

    def _won_and_silent(self, recent: dict[int, _Term]) -> list[Cause]:
        lines = []
        for term, story in recent.items():
            for candidate, voters in story.counted.items():
                has = len({candidate, *voters})
                if has >= Quorum.of_size(self.servers).majority and candidate not in story.leaders:
                    lines.append(
                        Cause(
                            f"S{candidate} got {has} of {self.servers} votes in term {term}, "
                            "but never acted as leader of that term.",
                            "with votes from a majority, become leader and send heartbeats immediately",
                        )
                    )
        return lines[-2:]

    def _stood(self, term: int) -> list[ExplanationStep]:
        """List a term's candidates, and the votes that each got."""
        story = self.terms[term]
        moments = []
        for candidate, (at_ns, line) in story.candidates.items():
            voters = ", ".join(f"S{voter}" for voter in sorted({candidate, *story.votes.get(candidate, [])}))
            text = f"S{candidate} became a candidate in term {term}; votes from {voters}"
            moments.append(ExplanationStep(text=text, at_ns=at_ns, line=line))
        return moments


def _said(text: str) -> ExplanationStep:
    return ExplanationStep(text=text)


def _is_split(story: _Term) -> bool:
    moments = sorted(at_ns for at_ns, _ in story.candidates.values())
    return not story.leaders and len(moments) > 1 and moments[1] - moments[0] < CLOSE_NS


def _range(terms: list[int]) -> str:
    return str(terms[0]) if len(terms) == 1 else f"{min(terms)} to {max(terms)}"


def _count(number: int, one: str, many: str) -> str:
    return f"{number} {one if number == 1 else many}"


def _idle_text(idle: IdleServers | None) -> str:
    if idle is None:
        return ""
    if idle.until_ns is None:
        return "no thread waits for an election timeout"
    return f"threads sleep until t={seconds(idle.until_ns)} or later"
