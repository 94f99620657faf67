"""Which variables exist at a step, and what they hold: the check before anything runs."""

from dataclasses import dataclass, field, replace

import msgspec

from raftkit.suite._yaml_nodes import BOOLEANS, SourceLocation, close_words, suggest
from raftkit.suite.expressions._builtins import FUNCTIONS, NAMES, ValueKind
from raftkit.suite.expressions._parser import WORD_OPERATORS

RESERVED = frozenset({*NAMES, *FUNCTIONS, *WORD_OPERATORS, "true", "false", "none", "if", "else"})
"""Words that no variable can have for its name."""


class Variable(msgspec.Struct, frozen=True):
    """Something a step has saved."""

    kind: ValueKind
    place: SourceLocation


MAX_STEPS = 20_000
"""Steps of one suite, shared ones counted each time they are used: the lab's largest has about 150."""


MAX_NESTING = 24
"""Steps inside steps, shared ones included: the lab's suites need six."""


class Budget(msgspec.Struct):
    """How many steps may still be checked: shared steps that use each other twice grow like powers of two."""

    left: int = MAX_STEPS

    @property
    def is_spent(self) -> bool:
        """Whether the suite has been refused for its size."""
        return self.left < 0

    def spend(self, place: SourceLocation) -> None:
        """Count one step."""
        self.left -= 1
        if self.is_spent:
            raise place.error(
                f"the suite has more than {MAX_STEPS} steps; shared steps count once for each `use:`"
            )


@dataclass(slots=True)
class Scope:
    """The variables at one point of a test.

    ``maybe`` holds those that only some ways to this point save; reading one is refused. ``outer``
    holds the names that a task of its own sees but must not save into: what it saves is its own.
    ``has_gaps`` says that a step of the test has a mistake. It may have saved any name, so none is refused as unknown.
    """

    n: int | None
    variables: dict[str, Variable] = field(default_factory=dict)
    maybe: dict[str, SourceLocation] = field(default_factory=dict)
    outer: frozenset[str] = frozenset()
    in_attempts: bool = False
    depth: int = 0
    budget: Budget = field(default_factory=Budget)
    has_gaps: bool = False

    def branch(self, *, own_task: bool = False) -> "Scope":
        """Begin a block whose savings may or may not happen."""
        outer = self.outer | self.variables.keys() if own_task else self.outer
        in_attempts = self.in_attempts and not own_task
        return replace(
            self,
            variables=dict(self.variables),
            maybe=dict(self.maybe),
            outer=outer,
            in_attempts=in_attempts,
            depth=self.depth + 1,
        )

    def check_depth(self, place: SourceLocation) -> None:
        """Refuse steps that lie too deep inside others."""
        if self.depth > MAX_NESTING:
            raise place.error(
                f"steps are nested more than {MAX_NESTING} levels deep; shared steps count, too"
            )

    def fresh(self, variables: dict[str, Variable]) -> "Scope":
        """Begin shared steps: they see their parameters and nothing else."""
        return Scope(self.n, variables, depth=self.depth + 1, budget=self.budget)

    def merge(self, *branches: "Scope") -> None:
        """Go on after a choice of ways: certain is what every way has saved."""
        certain = set.intersection(*(set(branch.variables) for branch in branches))
        for branch in branches:
            self.maybe.update(branch.maybe)
            self.maybe.update({n: v.place for n, v in branch.variables.items() if n not in certain})
        first = branches[0].variables
        for name in sorted(certain):
            kinds = {branch.variables[name].kind for branch in branches}
            self.variables[name] = Variable(
                kinds.pop() if len(kinds) == 1 else ValueKind.ANY, first[name].place
            )

    def kind(self, name: str, place: SourceLocation, *, may_be_text: bool = False) -> ValueKind:
        """Tell the kind of a name, or refuse it as unknown here; it may be a text without quotation marks."""
        if name in NAMES:
            return NAMES[name].kind
        if name in self.variables:
            return self.variables[name].kind
        if self.has_gaps:
            return ValueKind.ANY
        if name in self.maybe:
            line = self.maybe[name].line
            raise place.error(
                f"`{name}` may be missing here: line {line} saves it, but the test can skip that line",
                advice=f"give it a value first, for example `let: {{{name}: none}}`",
            )
        advice = suggest(name, [*self.variables, *NAMES])
        if name in FUNCTIONS:
            advice = f"`{name}` is a function: write {name}(5000)"
        elif name in BOOLEANS:
            advice = f"write `{str(BOOLEANS[name]).lower()}`"
        elif may_be_text and not close_words(name, [*self.variables, *NAMES]):
            advice = f'for a string, write "{name}"'
        raise place.error(f"`{name}` is unknown here", advice=advice)

    def define(self, name: str, kind: ValueKind, place: SourceLocation) -> None:
        """Let a step save into a variable; a variable keeps its kind."""
        if name in self.outer:
            raise place.error(
                f"`{name}` is a variable of the steps outside this task, and a task cannot change it",
                advice="save the value in another variable, or `append` it to a list",
            )
        before = self.variables.get(name)
        if before is not None and not fits(before.kind, kind):
            raise place.error(
                f"`{name}` has held {before.kind.value} since line {before.place.line}, "
                f"and cannot hold {kind.value} now",
                advice="use another name",
            )
        known = before.kind if before is not None and kind in (ValueKind.ANY, ValueKind.NONE) else kind
        self.variables[name] = Variable(ValueKind.ANY if known is ValueKind.NONE else known, place)


def fits(before: ValueKind, after: ValueKind) -> bool:
    """Say whether a variable of one kind may be given a value of another."""
    return before is after or ValueKind.ANY in (before, after) or ValueKind.NONE in (before, after)
