"""Requests are decoded once an entry, and give the values that decoding each whole request gives."""

from random import Random

import msgspec
import pytest

from raftkit.cluster.network._name_translation import MOST_LISTS, RequestDecoder
from raftkit.trace import decode_for_display
from raftkit.trace.entry_cache import EntryCache

encode = msgspec.msgpack.encode


def append(entries):
    return encode({"term": 3, "entries": entries, "commit": len(entries)})


def test_entries_that_are_sent_again_are_the_same_objects():
    log = [{"term": 1, "command": number} for number in range(200)]
    decoder = RequestDecoder()

    first = decoder.decode(append(log[:100]))["entries"]
    second = decoder.decode(append(log))["entries"]

    assert first == log[:100]
    assert second == log
    assert all(old is again for old, again in zip(first, second, strict=False))


def test_a_shorter_list_and_one_from_another_place_leave_the_long_one_known():
    log = [{"term": 1, "command": number} for number in range(200)]
    decoder = RequestDecoder()

    lists = [decoder.decode(append(entries))["entries"] for entries in (log, log[50:], log[:100], log)]

    assert lists == [log, log[50:], log[:100], log]
    assert lists[2][99] is lists[0][99]
    assert lists[3][199] is lists[0][199]


def test_the_oldest_list_is_forgotten():
    log = [{"term": 1, "command": number} for number in range(200)]
    decoder = RequestDecoder()

    first = [decoder.decode(append(log[begin:]))["entries"] for begin in range(MOST_LISTS + 1)]

    assert decoder.decode(append(log[1:]))["entries"][0] is first[1][0]
    assert decoder.decode(append(log))["entries"][0] is not first[0][0]


@pytest.mark.parametrize("seed", range(20))
def test_any_sequence_of_requests_is_decoded_exactly(seed):
    random, decoder, log = Random(seed), RequestDecoder(), []
    commands = [0, 1, True, 1.0, None, "x" * 40, b"\xdc\x00\x01", [1, [2]], 2**40]
    for _ in range(60):
        log += [{"term": 1, "command": random.choice(commands)} for _ in range(random.randrange(40))]
        if log and random.random() < 0.3:
            log[random.randrange(len(log))] = {"term": 1, "command": random.choice(commands)}
        if random.random() < 0.2:
            log = log[random.randrange(3) : random.randrange(len(log) + 1)]
        data = random.choice([append(log)] * 6 + [encode(log), encode({1: log}), append(log)[:-3]])

        assert repr(decoder.decode(data)) == repr(decode_for_display(data))


def test_entries_that_are_sent_again_are_translated_once():
    log, seen, cache = [{"t": number} for number in range(100)], [], EntryCache()

    def translate(entry):
        seen.append(entry)
        return entry["t"]

    assert cache.map(translate, log[:60]) == list(range(60))
    assert cache.map(translate, log) == list(range(100))
    assert cache.map(translate, log[:50]) == list(range(50))
    assert len(seen) == 100
    assert cache.map(translate, [log[0], {"t": -1}, *log[2:]]) == [0, -1, *range(2, 100)]
