"""How a gotest batch shares out its work: one row for each kind of extra run of the lab's own test.

Work is counted in events, of which about 100,000 take a second; see ``raftkit/runner/gotest/work.py``. The shares come
from trials on published labs.

- Plain runs are the unit. Only they give the failure rate, and only they showed a lost wake-up in one of those labs.
- Harsh runs are as cheap as plain ones. In ten labs with 19 mistakes, injected pauses showed 14 in 20 s, held calls 4,
  and slower messages 3. The last two also showed mistakes in other labs that nothing else did.
- A checked run costs three to twelve plain ones. Checks alone showed 4 of those 19, but after 20 s they added nothing.
"""

from dataclasses import dataclass

from raftkit.model.harshness import Harshness


@dataclass(frozen=True, slots=True, kw_only=True)
class RunKind:
    """One kind of extra run.

    Attributes:
        name: Its name in the journal's field ``turn``.
        condition: None for no harsh condition. Two kinds that agree in this and in ``is_checked`` make the same runs.
        is_checked: Whether raftkit's rules judge it, and not only the tester.
        first_place: The place of the first seed that it may follow.
        sure_place: From this place on, it has had a run, even if the test is too costly for its share. But see
            ``LONG_RUN_WORK``.
        share: Its work, in times the work of the plain runs.
        later_share: The same, once it has had ``EARLY_WORK``; None if the share stays.
        advance: The work that it may do after the early seeds at least. That buys many runs of a cheap test.
        usual_cost: One run, in times a plain one. This counts only until there has been one.
        needs_restarts: Whether it is only for a test that restarts servers.
    """

    name: str
    condition: Harshness | None
    is_checked: bool = False
    first_place: int
    sure_place: int
    share: float
    later_share: float | None = None
    advance: int
    usual_cost: float = 1.0
    needs_restarts: bool = False


RUN_KINDS = (
    RunKind(
        name="slow places",
        condition=Harshness.INJECTED_PAUSES,
        first_place=0,
        sure_place=0,
        share=0.7,
        advance=60_000,
    ),
    RunKind(
        name="held calls",
        condition=Harshness.HELD_CALLS,
        first_place=1,
        sure_place=3,
        share=0.2,
        advance=20_000,
    ),
    RunKind(
        name="slow messages",
        condition=Harshness.SLOW_MESSAGES,
        first_place=2,
        sure_place=6,
        share=0.1,
        advance=20_000,
    ),
    RunKind(
        name="pauses at crashes",
        condition=Harshness.CRASHES,
        first_place=1,
        sure_place=7,
        share=0.15,
        advance=30_000,
        needs_restarts=True,
    ),
    RunKind(
        name="check",
        condition=None,
        is_checked=True,
        first_place=4,
        sure_place=4,
        share=0.3,
        later_share=0.08,
        advance=60_000,
        usual_cost=10,
    ),
    RunKind(
        name="slow check",
        condition=Harshness.INJECTED_PAUSES,
        is_checked=True,
        first_place=3,
        sure_place=9,
        share=0.3,
        later_share=0.1,
        advance=240_000,
        usual_cost=7,
    ),
)
"""A seed's extra runs are made in this order, so the cheap ones come first."""
LATER_GOTEST_WORK = sum(kind.later_share or kind.share for kind in RUN_KINDS)
"""About what the extra runs add to the later seeds."""
EARLY_WORK = 600_000
"""Of one test and one kind of check. A mistake that a check can see mostly shows in one of the first few."""
LONG_RUN_WORK = 150_000
LONG_RUN_PLACE = 8
"""An extra run with more work that has not been earned waits at least for this seed. In a short session, it would take
the time of most plain runs. Every batch reaches this seed, and a second core can begin with the next one meanwhile."""
MOST_RUNS = 8
"""Of one kind after one seed, so that the next plain run never waits for long."""
SHORT_RUN_EVENTS = 1_000
"""With pauses, a longer run has only its messages checked. Such runs must be many, as each has other pause sites."""
REPEAT_PENALTY = 10
"""A run that only repeats a known finding is planned as if it cost this many times as much. Such runs do not stop,
because a second mistake may show in one of them, and an earlier occurrence is easier to explain."""

REFUSED_VOTES_PLACE = 5
"""The seed that ``TestRefusedVotesChaos`` follows. Every batch reaches it, and by then it is known which tests pass."""

# The runs with a crash after each kind of save are tests of raftkit's own. They have fixed places, and no share.
CRASH_RUN_PLACES = (6, 30)
CRASH_RUNS_EVERY = 200
"""One run with a crash after each kind of save tries nearly all kinds, so a whole lab needs few."""


def is_crash_run_due(place: int) -> bool:
    """Whether the seed at a place is followed by a run with a crash after each kind of save."""
    return place in CRASH_RUN_PLACES or (place + 1) % CRASH_RUNS_EVERY == 0
