"""Which changes of a log lose a committed entry. Each letter is a command, and a dot is a no-op."""

from random import Random

import pytest

from raftkit.worlds.app._log_check import LogCopy
from raftkit.worlds.app._words import word_of


def log(letters):
    return [{"command": "" if each == "." else word_of(each, 1)} for each in letters]


@pytest.mark.parametrize(
    ("before", "committed", "after", "committed_after", "damage"),
    [
        (".abc", 3, ".abd", 4, None),
        (".abc", 2, ".ac", 3, None),
        (".a", 1, ".b", 2, None),
        (".ab", 1, ".b", 1, None),
        (".abc", 4, "...c", 4, None),
        (".abc", 3, ".ad", 3, (2, False)),
        (".abc", 4, ".a.c", 4, (2, False)),
        (".abc", 3, ".a", 2, (2, False)),
        (".abc", 3, ".c", 3, (1, True)),
        (".abc", 4, "", 4, (0, True)),
        (".a", 1, ".", 2, (1, True)),
        (".abc", 1, ".bc", 2, (1, True)),
        ("..", 2, ".", 2, (1, True)),
        ("abc", 2, "ac", 2, (1, True)),
    ],
)
def test_the_first_damaged_position_is_found(before, committed, after, committed_after, damage):
    copy = LogCopy()
    assert copy.update(log(before), committed) is None
    found = copy.update(log(after), committed_after)
    assert (found and (found.position, found.may_be_compaction)) == damage


@pytest.mark.parametrize(
    ("committed", "leads", "is_freed"), [(2, False, True), (1, True, True), (1, False, False)]
)
def test_a_no_op_in_the_place_of_a_conflict_is_no_freed_command(committed, leads, is_freed):
    copy = LogCopy()
    copy.update(log(".a"), committed)
    assert (copy.update(log(".."), 2, leads=leads), copy.has_freed_commands) == (None, is_freed)


def test_an_entry_may_get_a_result_with_another_word():
    copy, entries = LogCopy(), log("ab")
    copy.update(entries, 2)
    assert copy.update([entries[0], {"previous": entries[0], **entries[1]}], 2) is None


@pytest.mark.parametrize("seed", range(20))
def test_a_sound_follower_loses_nothing(seed):
    random, copy, entries, committed = Random(seed), LogCopy(), [], 0
    for step in range(40):
        new = [random.choice([".", f"c{step}x{each}"]) for each in range(random.randint(0, 3))]
        entries = entries[: random.randint(committed, len(entries))] + log(new)
        committed = random.randint(committed, len(entries))
        assert copy.update(entries, committed) is None
