"""What the explanations of a cause have in common."""

from dataclasses import dataclass

from raftkit.model import BareCause
from raftkit.paper_rules import PaperRule
from raftkit.trace import Event


@dataclass(frozen=True, slots=True)
class Proof:
    """An event that proves a cause, and what it says about it."""

    event: Event
    text: str


@dataclass(frozen=True, slots=True)
class Cause:
    """The server that took the wrong step, and what to change; false if that is unknown.

    Attributes:
        text: Which server did what, and when, in a sentence.
        advice: What to look at in the code; empty where the check that failed knows no less.
        rule: The rule that was broken; None where it is the one that the check is about.
        proofs: The events that prove it, the wrong step last; empty where the text does not rest on single events.
        headline: What went wrong, for the first line, where the check that failed has seen only that nothing happens.
        thread: The thread that did it, with its stack, where the trace has that.
        bare: The server and the moment, where the text says no more than these.
    """

    text: str = ""
    advice: str = ""
    rule: PaperRule | None = None
    proofs: tuple[Proof, ...] = ()
    headline: str = ""
    thread: str = ""
    bare: BareCause | None = None

    def __bool__(self) -> bool:
        return bool(self.text)


UNKNOWN = Cause()
