"""Finds the submissions of a class whose structures are alike, without comparing each with every other.

Equal structures become one first. Then an index from sequences to structures gives each a few candidates, and only
these are compared. So time and memory grow with the size of the class, and not with its square.

A structure is the set of all sequences of 20 tokens within functions, with all names and literals alike. On a 2 GHz
Xeon, the comparison took 9 s of CPU time for 200 submissions, and 98 s for 2,000. Each was a published lab whose Raft
was replaced by a random mixture of the functions of 30 labs.
"""

from array import array
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from heapq import nlargest
from itertools import chain
from typing import NamedTuple

from raftkit.commands.grade.submissions.code_structure import Structure

LEAST_EQUAL = 200
"""Sequences, about 30 lines. The course's skeletons have fewer, and many students leave one as it is."""
LEAST_SHARED = 400
"""The same for code that is only alike: a few short functions are alike in most labs."""
LEAST_SHARE = 0.4
"""Of the smaller structure, so that added code hides no copy. `raftkit docs grading` has published labs' shares."""
LEAST_STARTERS = 12
"""Code that so many different submissions have, and more than half of the class, was probably handed out."""
SAMPLING = 8
"""One sequence in so many goes into the index."""
CANDIDATES = 10


class AlikeGroup(NamedTuple):
    """The keys of submissions, any two of which have at least this share of the smaller structure in common."""

    keys: tuple[str, ...]
    share: float


class StructureIndex:
    """The structures of one part of the lab, such as Raft, for a whole class."""

    def __init__(self) -> None:
        self._authors: dict[bytes, list[str]] = {}  # packed, a structure takes a twentieth of the memory

    def add(self, key: str, structure: Structure) -> None:
        """Take in a submission's structure, without what is known to be handed out."""
        if len(structure) >= LEAST_EQUAL:
            self._authors.setdefault(array("I", sorted(structure)).tobytes(), []).append(key)

    def alike(self) -> Iterator[AlikeGroup]:
        """Yield the authors of each structure that several have, and those of each two structures that are alike."""
        authors = list(self._authors.values())
        yield from (AlikeGroup(tuple(keys), 1.0) for keys in authors if len(keys) > 1)
        structures = _without_starter_code([memoryview(packed).cast("I") for packed in self._authors])
        for one, other in _candidate_pairs(structures):
            shared = len(set(structures[one]).intersection(structures[other]))
            share = shared / min(len(structures[one]), len(structures[other]))
            if shared >= LEAST_SHARED and share >= LEAST_SHARE:
                yield AlikeGroup((*authors[one], *authors[other]), share)


def _without_starter_code(structures: Sequence[Sequence[int]]) -> list[Sequence[int]]:
    """A rubric with raftkit's tests does not say what was handed out. A few hundred submissions show it."""
    sample = structures[:: max(1, len(structures) // 200)]
    least = max(LEAST_STARTERS, len(sample) // 2 + 1)
    starter = {each for each, count in Counter(chain.from_iterable(sample)).items() if count >= least}
    return [array("I", set(structure) - starter) for structure in structures]


def _candidate_pairs(structures: Sequence[Sequence[int]]) -> list[tuple[int, int]]:
    holders: dict[int, list[int]] = defaultdict(list)
    for number, structure in enumerate(structures):
        for sequence in structure:
            if sequence % SAMPLING == 0:
                holders[sequence].append(number)
    pairs = {
        (min(number, other), max(number, other))
        for number, structure in enumerate(structures)
        for other in _candidates(number, structure, holders)
    }
    return sorted(pairs)


def _candidates(number: int, structure: Sequence[int], holders: Mapping[int, list[int]]) -> list[int]:
    """A rare sequence counts more than an idiom. If a hundred have copied one lab, each finds the first of them."""
    weights: dict[int, float] = defaultdict(float)
    for others in filter(None, map(holders.get, structure)):
        for other in others[:CANDIDATES]:
            weights[other] += 1 / len(others)
    weights.pop(number, None)
    return nlargest(CANDIDATES, weights, key=weights.__getitem__)
