"""Looks for an order that explains a history of one key, and says for certain when there is none.

    called  A ├────────┤            at first A and B can be next, C cannot: B returned before
            B    ├──┤               C was called. When B is placed, it leaves the list, and
            C         ├─────┤       A and C can be next.

The calls and returns of completed operations form a list in the order of time. Whatever was called before the
first return in it can be next (Wing and Gong, 1993); what is placed is taken out of the list, and put back
when its turn was wrong. A place where the same operations led to the same state need not be visited again (Lowe,
2017). An operation of unknown outcome has no return, and need not be placed at all.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import chain
from math import inf
from typing import Any, TypeAlias

import msgspec

from raftkit.linearizability._history import Action, Kind, ListAppend, Model, Operation, Outcome, Register

FARTHEST_LOOK = 50
"""How many calls and returns the search looks ahead for an operation that must find a certain state."""

LONG_STATE = 200
"""A step counts once more for each so many items or characters of the state: they are copied, compared and hashed."""

# Dead ends of the search can be recognised early.
#
# A state grows at its end, or is replaced. So an operation that must still find a certain state can find
# it only if the current state is a prefix of it, or if an operation can replace the state by such a
# prefix. And an operation that may never have happened is worth placing only if another may have found
# what it writes, or cannot have found what it overwrites.

State: TypeAlias = str | tuple[str, ...]
MOST_SEARCHED = 10**9
"""Characters in which all uncertain appends together are looked for: about a second. Beyond it, each may be there."""


class Pruner:
    """The states that the completed operations found, and the operations that can have written their prefixes.

    Args:
        operations: By their numbers, the completed ones first.
        completed: How many these are.

    Attributes:
        targets: What each completed operation must have found; None where that is open.
    """

    def __init__(self, operations: Sequence[Operation], completed: int, model: Model[Any]) -> None:
        self._operations, self._completed, self._model = operations, completed, model
        done = operations[:completed]
        self.targets: list[State | None] = [model.found(o.action, o.result) for o in done]
        self._found = sorted({target for target in self.targets if target is not None})
        self._add_what_leads_there(operations[completed:], model)
        avoided = [state for o in done if (state := model.avoided(o.action, o.result)) is not None]
        self._avoiding = len(avoided)
        self._avoided = sorted(set(avoided))
        self._beginners: dict[State, list[int]] = {}
        for number, operation in enumerate(operations):
            fresh = model.fresh(operation.action)
            if fresh is not None:
                self._beginners.setdefault(fresh, []).append(number)
        self._lengths = sorted({len(fresh) for fresh in self._beginners})
        self._who_can_begin: dict[State, list[list[int]]] = {}

    def _add_what_leads_there(self, uncertain: Sequence[Operation], model: Model[Any]) -> None:
        """Add the states that uncertain conditional writes compared with, if what they write may have been found."""
        conditions = [(model.found(o.action, True), model.fresh(o.action)) for o in uncertain]
        while True:
            more = {
                needed
                for needed, fresh in conditions
                if needed is not None and fresh is not None and begins_any(fresh, self._found)
            }.difference(self._found)
            if not more:
                return
            self._found = sorted([*self._found, *more])

    def changes_nothing(self, before: State, after: State) -> bool:
        """Whether no operation can tell that one state was briefly replaced by another."""
        return not begins_any(after, self._found) and not begins_any(before, self._avoided)

    @cached_property
    def _worth_placing(self) -> list[int]:
        """The uncertain operations that can make a difference to another operation.

        Some only overwrite a state that other operations must not have found. One for each such
        operation is enough, and a put that may happen at any moment serves as well as any.
        """
        numbers = [
            number
            for number in range(self._completed, len(self._operations))
            if self._operations[number].action.kind is not Kind.GET
        ]
        sought = {number for number in numbers if self._is_sought(self._operations[number].action)}
        if not self._avoided:
            return sorted(sought)
        hiding = [
            number for number in numbers if number not in sought and self._hides(self._operations[number])
        ]
        if len(hiding) < self._avoiding:
            return numbers
        return sorted({*sought, *hiding[: self._avoiding]})

    def worth_placing_after(self, state: State) -> list[int]:
        """Return the uncertain operations that can make a difference after a state.

        For a list, these are the appends whose item was found right after that state.
        """
        if isinstance(state, str) or not self._worth_placing:
            return self._worth_placing
        appended = self._appended
        return sorted(number for item in self._found_behind(state) for number in appended.get(item, ()))

    def _found_behind(self, state: tuple[str, ...]) -> Iterator[str]:
        """Yield each item that an operation found right after this list."""
        length = len(state)
        place = bisect_right(self._found, state)
        while place < len(self._found) and begins(state, self._found[place]):
            begun = self._found[place][: length + 1]
            yield begun[length]
            if begins(begun, self._found[-1]):
                return  # usually there is one order, and every operation found a prefix of it
            place = bisect_right(self._found, begun, lo=place, key=lambda found: found[: length + 1])

    def _is_sought(self, action: Action) -> bool:
        """Whether an operation may have found what an action writes; lists are too long to search for it."""
        fresh = self._model.fresh(action)
        if fresh is None:
            searched = len(self._texts) * (len(self._operations) - self._completed)
            return (
                not isinstance(self._model.initial, str)
                or searched > MOST_SEARCHED
                or action.value in self._texts
            )
        return begins_any(fresh, self._found)

    def _hides(self, operation: Operation) -> bool:
        """Whether it is a put, possible at any moment, whose value is no prefix of a state that must not be found."""
        action = operation.action
        return (
            action.kind is Kind.PUT
            and not operation.called_ns
            and not begins_any(action.value, self._avoided)
        )

    @cached_property
    def _appended(self) -> dict[str, list[int]]:
        """The numbers of the operations worth placing, by the value that they append."""
        numbers: dict[str, list[int]] = {}
        for number in self._worth_placing:
            numbers.setdefault(self._operations[number].action.value, []).append(number)
        return numbers

    @cached_property
    def _texts(self) -> str:
        """All found states that are text, joined."""
        return "\n".join(state for state in self._found if isinstance(state, str))

    def beginners_of(self, target: State) -> list[list[int]]:
        """The operations that replace a state by a beginning of ``target``: for each beginning, their numbers."""
        known = self._who_can_begin.get(target)
        if known is None:
            beginnings = (target[:length] for length in self._lengths if length <= len(target))
            known = [self._beginners[begun] for begun in beginnings if begun in self._beginners]
            self._who_can_begin[target] = known
        return known


def begins(state: State, other: State) -> bool:
    """Whether a state is the beginning of another."""
    return other[: len(state)] == state


def begins_any(state: State, others: list[State]) -> bool:
    """Whether a state is the beginning of one of others, which are sorted."""
    place = bisect_left(others, state)
    return place < len(others) and begins(state, others[place])


class Found(msgspec.Struct, frozen=True):
    """The history is linearizable: ``order`` explains it."""

    order: tuple[Operation, ...]
    steps: int


class Refuted(msgspec.Struct, frozen=True):
    """There is no such order, not even of what was known when ``by`` had returned."""

    by: Operation
    steps: int


class GaveUp(msgspec.Struct, frozen=True):
    """The budget is used up, and nothing is known.

    Attributes:
        at: With whose return the search never got done.
    """

    at: Operation
    steps: int


def search(operations: Sequence[Operation], model: Model[Any], budget: int) -> Found | Refuted | GaveUp:
    """Search for an order.

    Args:
        operations: Of one key, in any order.
        budget: How many times an operation may be tried in a place: about a microsecond each.
    """
    return Search(operations, model).run(budget)


def _runs(done: list[Operation], maybe: list[Operation]) -> list[list[Operation]]:
    """Group the appends between which no other operation can be; all other operations stand alone.

    The search places such a run in one step. Otherwise it would keep a longer copy of the state for each append.
    """
    calls = [operation.called_ns for operation in done[1:]] + [inf]
    first_uncertain = next((o.called_ns for o in maybe if o.action.kind is not Kind.GET), inf)
    runs: list[list[Operation]] = []
    latest, was_alone = -inf, False
    for operation, next_call in zip(done, calls, strict=False):
        end = operation.returned_ns or 0
        is_alone = latest < operation.called_ns and end < min(next_call, first_uncertain)
        is_alone = is_alone and operation.action.kind is Kind.APPEND and operation.result is None
        if is_alone and was_alone:
            runs[-1].append(operation)
        else:
            runs.append([operation])
        latest, was_alone = max(latest, end), is_alone
    return runs


class _Node(msgspec.Struct):
    """A place that the search has come to: what was placed last, and what that led to.

    Attributes:
        first_open: The first completed operation that is not placed.
        placed: Bits of the completed operations from there on. Bits of all would need memory for each pair of them.
        used: Bits of the uncertain operations that are placed.
    """

    number: int
    state: State
    first_open: int
    placed: int
    used: int
    candidates: Iterator[int]


class Search:
    """A search that can go on after it gave up; see :func:`search`.

    Operations have numbers: the completed ones first, then the uncertain ones. Sets of them are bits. A run of
    appends counts as one operation.
    """

    def __init__(self, operations: Sequence[Operation], model: Model[Any]) -> None:
        done = sorted((o for o in operations if o.outcome is Outcome.OK), key=lambda o: o.called_ns)
        maybe = sorted((o for o in operations if o.outcome is Outcome.INFO), key=lambda o: o.called_ns)
        is_ours = type(model) in (Register, ListAppend)  # in a user's model, an append may do more
        self._runs = _runs(done, maybe) if is_ours else [[operation] for operation in done]
        done = [
            run[0] if len(run) == 1 else replace(run[0], returned_ns=run[-1].returned_ns)
            for run in self._runs
        ]
        self._all = [*done, *maybe]
        self._certain = len(done)
        self._step = model.step
        self._initial: State = model.initial
        self._steps = 0
        self._furthest = 0
        self._outlook = Pruner(self._all, self._certain, model)
        self._seen: dict[tuple[int, int, State], list[int]] = {}
        self._lay_out(done)
        self._path = [_Node(-1, self._initial, 0, 0, 0, self._candidates(self._initial, 0))]

    def _lay_out(self, done: list[Operation]) -> None:
        """Lay out calls and returns as a ring of places; the last place is both its beginning and its end."""
        moments = [(o.called_ns, False, number) for number, o in enumerate(done)]
        moments += [(o.returned_ns or 0, True, number) for number, o in enumerate(done)]
        moments.sort()  # at equal times calls come first: the two operations may have overlapped
        self._at_ns = [at_ns for at_ns, _, _ in moments]
        self._returns = [returns for _, returns, _ in moments]
        self._number = [number for _, _, number in moments]
        self._call_place, self._return_place = [0] * len(done), [0] * len(done)
        for place, (_, returns, number) in enumerate(moments):
            (self._return_place if returns else self._call_place)[number] = place
        self._ring = len(moments)
        self._next = [*range(1, self._ring + 1), 0]
        self._previous = [self._ring, *range(self._ring)]

    def run(self, budget: int) -> Found | Refuted | GaveUp:
        """Search until there have been so many steps, those of earlier calls included."""
        path = self._path
        while self._next[self._ring] != self._ring:
            node = path[-1]
            for number in node.candidates:
                cost = 1 + len(node.state) // LONG_STATE
                if self._steps + cost > budget:
                    node.candidates = chain((number,), node.candidates)  # where the next call goes on
                    return GaveUp(self._farthest_return(), self._steps + cost)
                self._steps += cost
                after = self._after(node, number)
                if after is not None:
                    if after.state == node.state and self._all[number].action.kind is not Kind.PUT:
                        # What never changes the state can as well be now as later. A put may be needed later.
                        node.candidates = iter(())
                    self._take_out(number)
                    path.append(after)
                    break
            else:
                path.pop()
                if not path:
                    return Refuted(self._farthest_return(), self._steps)
                self._put_back(node.number)
        order = (self._originals(node.number) for node in path[1:])
        return Found(tuple(chain.from_iterable(order)), self._steps)

    def _originals(self, number: int) -> list[Operation]:
        return self._runs[number] if number < self._certain else [self._all[number]]

    def _farthest_return(self) -> Operation:
        return self._runs[self._number[self._furthest]][-1]

    def _candidates(self, state: State, used: int) -> Iterator[int]:
        """Number whatever can be next: first what must be placed, then what may be."""
        place = self._next[self._ring]
        while not self._returns[place]:
            yield self._number[place]
            place = self._next[place]
        self._furthest = max(self._furthest, place)
        for number in self._outlook.worth_placing_after(state):
            if self._all[number].called_ns > self._at_ns[place]:
                return
            if not used >> (number - self._certain) & 1:
                yield number

    def _after(self, node: _Node, number: int) -> _Node | None:
        """Place an operation behind a node; None when that contradicts its result, or leads nowhere new."""
        operation = self._all[number]
        state, result = self._step(node.state, operation.action)
        first_open, placed, used = node.first_open, node.placed, node.used
        if number < self._certain:
            if result != operation.result:
                return None
            if len(run := self._runs[number]) > 1:
                values = [each.action.value for each in run[1:]]
                state = state + "".join(values) if isinstance(state, str) else (*state, *values)
            placed |= 1 << (number - first_open)
            closed = (~placed & (placed + 1)).bit_length() - 1
            first_open, placed = first_open + closed, placed >> closed
        else:
            if state == node.state or self._outlook.changes_nothing(node.state, state):
                return None
            used |= 1 << (number - self._certain)
        after = _Node(number, state, first_open, placed, used, self._candidates(state, used))
        if (state != node.state and self._is_hopeless(after)) or self._is_known(after):
            return None
        return after

    def _is_hopeless(self, node: _Node) -> bool:
        """Whether the next to return of those that must find something cannot find it after this."""
        place = self._next[self._ring]
        for _ in range(FARTHEST_LOOK):
            if place == self._ring:
                return False
            if self._returns[place]:
                target = self._outlook.targets[self._number[place]]
                if target is not None and self._number[place] != node.number:
                    is_hopeless = not begins(node.state, target) and not any(
                        self._has_open(node, numbers) for numbers in self._outlook.beginners_of(target)
                    )
                    self._furthest = max(self._furthest, place if is_hopeless else 0)
                    return is_hopeless
            place = self._next[place]
        return False

    def _has_open(self, node: _Node, numbers: list[int]) -> bool:
        """Whether one of these operations, in ascending order, is not placed yet."""
        for number in reversed(numbers):
            if number < node.first_open:
                return False
            bits, first = (
                (node.placed, node.first_open) if number < self._certain else (node.used, self._certain)
            )
            if not bits >> (number - first) & 1:
                return True
        return False

    def _is_known(self, node: _Node) -> bool:
        """Whether the search was here with no more uncertain operations used: what is open now was open then."""
        known = self._seen.setdefault((node.first_open, node.placed, node.state), [])
        if any(earlier & ~node.used == 0 for earlier in known):
            return True
        known.append(node.used)
        return False

    def _take_out(self, number: int) -> None:
        if number < self._certain:
            for place in (self._call_place[number], self._return_place[number]):
                self._next[self._previous[place]] = self._next[place]
                self._previous[self._next[place]] = self._previous[place]

    def _put_back(self, number: int) -> None:
        if number < self._certain:
            for place in (self._return_place[number], self._call_place[number]):
                self._next[self._previous[place]] = place
                self._previous[self._next[place]] = place
