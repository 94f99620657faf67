"""``Entries`` and ``Log`` keep runs of equal terms, and answer as plain lists of terms do."""

from itertools import groupby
from random import Random

from raftkit.invariants.recording.log import Entries, Log, Runs
from raftkit.invariants.recording.records import EntriesChanged

SEEDS = range(300)


def draw_terms(random: Random) -> list[int]:
    """In any order: the log of a wrong Raft need not be sorted."""
    return [term for _ in range(random.randrange(5)) for term in [random.randrange(4)] * random.randint(1, 3)]


def runs_of(terms: list[int], first: int) -> Runs:
    return tuple(list(run)[-1] for _, run in groupby(enumerate(terms, first), key=lambda pair: pair[1]))


def draw_log(random: Random) -> tuple[Log, dict[int, int]]:
    base, terms = random.choice([0, random.randrange(8)]), draw_terms(random)
    log = Log(base, random.choice([None, 1]), runs_of(terms, base + 1))
    return log, dict(enumerate(terms, base + 1))


def test_entries_follow_a_list_that_is_cut_and_extended() -> None:
    for seed in SEEDS:
        random, entries, plain = Random(seed), Entries(), list[int]()
        for _ in range(10):
            kept, added = random.randint(0, len(plain) + 1), draw_terms(random)
            first_index = random.choice([None, 7])
            entries = entries.changed(EntriesChanged("log", kept, tuple(added), first_index, ()))
            plain = plain[:kept] + added
            assert entries == Entries(runs_of(plain, 0), first_index), f"seed {seed}"


def test_a_log_knows_the_term_at_each_index() -> None:
    for seed in SEEDS:
        log, plain = draw_log(Random(seed))
        known = {**plain, log.base: log.base_term if log.base else None}
        assert log.last == log.base + len(plain), f"seed {seed}"
        for index in range(-2, log.last + 3):
            assert log.term_at(index) == known.get(index), f"seed {seed}"
            for term in range(4):
                assert log.has(index, term) == (index <= log.base or plain.get(index) == term), f"seed {seed}"


def test_a_log_lists_the_entries_that_another_lacks() -> None:
    for seed in SEEDS:
        random = Random(seed)
        (log, plain), (other, theirs) = draw_log(random), draw_log(random)
        lacking = [
            (index, term) for index, term in plain.items() if other.base < index and theirs.get(index) != term
        ]
        assert list(log.lacking_in(other)) == lacking, f"seed {seed}"


def test_long_logs_are_compared_run_by_run() -> None:
    last = 10**15
    longer, compacted = Log(0, None, ((last, 1), (last + 1, 2))), Log(last // 2, 1, ((last, 1),))
    assert list(longer.lacking_in(compacted)) == [(last + 1, 2)]
