"""Every store into a map is reported, and only a map whose memory was lent is compared with its file."""

import random

import pytest

from raftkit.model.files import FolderContents, FolderImage
from raftkit.worlds.messages import FolderChanged, LogLine, ServerRaised

MAP = "f = open('m', 'w+b'); f.truncate(64); m = mmap.mmap(f.fileno(), 0)\n"
STORES = (
    "m[{at}] = {byte}",
    "m[-{at} - 1] = {byte}",
    "m[{at}:{at} + 3] = {data}",
    "m[{at} + 6:{at}:-2] = {data}",
    "m[{at}:{at}] = b''",
    "m.seek({at}); m.write({data})",
    "m.seek({at}); m.write_byte({byte})",
    "m.move({at}, 20, 9)",
    "struct.pack_into('<HB', m, {at}, 999, {byte})",
    "struct.Struct('3s').pack_into(m, {at}, {data})",
    "os.pwrite(f.fileno(), {data}, {at})",
)
UNSEEN = (
    "memoryview(m)[{at}] = {byte}",
    "io.BytesIO({data}).readinto(m)",
    "struct.pack_into('B', m, -3, {byte})",
)


def printed(outputs):
    assert [each for each in outputs if type(each) is ServerRaised] == []
    return [each.text for each in outputs if type(each) is LogLine]


@pytest.mark.parametrize("seed", range(6))
def test_the_reported_changes_give_the_bytes_of_the_map(outputs_of, seed):
    chance, stores = random.Random(seed), STORES + UNSEEN * (seed % 2)
    lines = [
        chance.choice(stores).format(
            at=chance.randrange(50), byte=chance.randrange(256), data=chance.randbytes(3)
        )
        for _ in range(40)
    ]
    outputs = outputs_of(MAP + "\n".join(lines) + "\nm.flush(); print(m[:].hex())")
    contents = FolderContents(FolderImage())
    for each in outputs:
        if type(each) is FolderChanged:
            contents.take(each.change)
    assert printed(outputs) == [data.hex() for data in contents.files.values()]


def test_a_view_that_is_kept_can_store_at_any_time(outputs_of):
    code = "view = memoryview(m)\nfor n in (1, 2): view[n] = n; m.flush()\nview.release()"
    changes = [each.change for each in outputs_of(MAP + code) if type(each) is FolderChanged]
    assert [(each.offset, each.data) for each in changes if each.data] == [(1, b"\1"), (2, b"\2")]


@pytest.mark.parametrize(
    ("use", "is_compared"),
    [
        *((store, False) for store in STORES),
        ("struct.unpack_from('B', m); __import__('zlib').crc32(m); m.find(b'x')", False),
        *((store, True) for store in UNSEEN),
    ],
)
def test_only_a_lent_map_is_compared_whole(outputs_of, use, is_compared):
    code = MAP + use.format(at=1, byte=7, data=b"abc") + "\nprint(m.was_lent)"
    assert printed(outputs_of(code)) == [str(is_compared)]


def test_a_file_can_be_used_while_the_collector_frees_a_map(outputs_of):
    code = """
class Owner:
    def __del__(self): print(os.path.getsize('m'))
f = open('m', 'w+b'); f.truncate(64)
owner = Owner(); owner.me, owner.map = owner, mmap.mmap(f.fileno(), 0)
del owner; __import__('gc').collect()
"""
    assert printed(outputs_of(code)) == ["64"]
