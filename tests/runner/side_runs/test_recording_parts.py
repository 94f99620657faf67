"""The judge refuses a forged recording, and keeps no more of one than its limits allow."""

import random
from pathlib import Path
from typing import Any

import msgspec
import pytest
from msgspec import structs

from raftkit.contract import Location
from raftkit.course.syntax_tree import DEEPEST_TREE, Form, SyntaxNode
from raftkit.invariants.recording.records import (
    NO_SITE,
    Assignment,
    Caught,
    Changed,
    Emitted,
    EntriesChanged,
    HeldLock,
    Ran,
    Received,
    Recording,
    Site,
    SiteKind,
    Turn,
)
from raftkit.runner.side_runs import recording_parts
from raftkit.runner.side_runs.recording_parts import InvalidRecording, RecordedPart, RecordingParts
from raftkit.worlds.messages import Recorded, SourceLoaded

encode = msgspec.msgpack.encode
SITE = Site("raft.py", 1, 1, "f", SiteKind.PLAIN, NO_SITE, True, (), (), ())
TURN = Turn(0, 1, 1, 0)
HONEST = [TURN, Received(3), Changed("term", 1, (0,)), Ran(0, 1, None, (("n", 1),)), Emitted((0,))]


@pytest.fixture
def location(tmp_path: Path) -> Location:
    folder = tmp_path / "mine"
    folder.mkdir()
    for file in (folder / "raft.py", folder / "notes.txt", tmp_path / "other.py"):
        file.touch()
    return Location(folder / "raft.py", (folder,), "raft")


def assemble(location: Location, records: Any = HONEST, file: str = "raft.py", **site: Any) -> Recording:
    parts = RecordingParts()
    for _ in range(2):  # as from two servers that are apart
        parts.add_source(SourceLoaded(file, "pass\n", 0, encode([structs.replace(SITE, file=file, **site)])))
    data = records if isinstance(records, bytes) else encode(records)
    parts.add(RecordedPart(Recorded(data), line=5, emitted_line=6))
    return parts.assemble(location, servers=3, clock_factor=1)


def test_an_honest_recording_gets_its_lines(location: Location) -> None:
    recording = assemble(location)
    assert (recording.sources, recording.sites) == ({"raft.py": ["pass"]}, [SITE])
    assert recording.records == [Turn(0, 1, 1, 0, 5), *HONEST[1:-1], Emitted((0,), 6)]


def test_a_world_cannot_choose_lines_of_the_trace(location: Location) -> None:
    records = assemble(location, [Turn(0, 1, 1, 0, 99), Emitted((), 99), Ran(0, 1)]).records
    assert records[:2] == [Turn(0, 1, 1, 0, 5), Emitted((), 0)]


@pytest.mark.parametrize(
    "forged",
    [
        Ran(1, 1),
        Ran(-1, 1),
        Ran(0, 10**9),
        Ran(0, 1, None, (("n", "x" * 2000),)),
        Turn(3, 1, 1, 0),
        Received(6),
        Emitted((1,)),
        Changed("x" * 2000, 1, ()),
        Changed("x", "x" * 2000, ()),
        Changed("x", dict.fromkeys(range(2000), 1), ()),
        Changed("next", dict.fromkeys(range(2000), 1), ()),
        EntriesChanged("log", -1, (), None, ()),
        Caught("Error", "", (-1,)),
        HeldLock("a Lock", (0,), 0, (), 1, 1),
        [99],
    ],
    ids=lambda forged: repr(forged)[:40],
)
def test_a_forged_record_is_refused(location: Location, forged: object) -> None:
    with pytest.raises(InvalidRecording):
        assemble(location, [TURN, forged])


@pytest.mark.parametrize("file", ["../other.py", "/etc/hostname", "notes.txt", "missing.py", "raft.py\0.py"])
def test_only_the_implementations_own_files_are_sources(location: Location, file: str) -> None:
    with pytest.raises(InvalidRecording, match="not the implementation's"):
        assemble(location, file=file)


@pytest.mark.parametrize(
    "site",
    [
        {"line": 0},
        {"last_line": 2},
        {"parent": 0},
        {"function": "f" * 2000},
        {"assigns": (Assignment("a", 2, (), True),)},
    ],
    ids=lambda site: next(iter(site)),
)
def test_a_forged_site_is_refused(location: Location, site: dict[str, Any]) -> None:
    with pytest.raises(InvalidRecording):
        assemble(location, **site)


def nested(levels: int, line: int = 1) -> SyntaxNode:
    return SyntaxNode(Form.OTHER, "", line, line, (nested(levels - 1),) if levels > 1 else ())


def test_a_tree_that_is_too_deep_or_outside_its_file_is_refused(location: Location) -> None:
    def with_outline(tree: SyntaxNode) -> Recording:
        parts = RecordingParts()
        parts.add_source(SourceLoaded("raft.py", "pass\n", 0, encode([]), encode([tree])))
        return parts.assemble(location, servers=3, clock_factor=1)

    assert with_outline(nested(DEEPEST_TREE)).outlines == {"raft.py": (nested(DEEPEST_TREE),)}
    with pytest.raises(InvalidRecording, match="nested too deeply"):
        with_outline(nested(DEEPEST_TREE + 1))
    with pytest.raises(InvalidRecording, match="nested too deeply"):
        assemble(location, syntax=nested(DEEPEST_TREE + 1))
    with pytest.raises(InvalidRecording, match="outside its file"):
        with_outline(nested(1, line=2))


def test_damaged_bytes_are_refused_or_name_existing_sites(location: Location) -> None:
    refused = 0
    for seed in range(300):
        chance, data = random.Random(seed), bytearray(encode(HONEST))
        data[chance.randrange(len(data))] = chance.randrange(256)
        try:
            records = assemble(location, bytes(data)).records
        except InvalidRecording:
            refused += 1
            continue
        named = {site for each in records for site in getattr(each, "stack", [getattr(each, "site", 0)])}
        assert named <= {0}, seed
    assert 0 < refused < 300


def test_records_beyond_the_limit_are_dropped(location: Location, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(recording_parts, "MOST_RECORDED_BYTES", 100)
    parts = RecordingParts()
    kept = sum(parts.add(RecordedPart(Recorded(encode([TURN])))) for _ in range(100))
    recording = parts.assemble(location, servers=3, clock_factor=1)
    assert 0 < kept == len(recording.records) < 20
    assert not recording.is_complete


def test_too_much_source_is_refused(location: Location, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(recording_parts, "MOST_SOURCE_BYTES", 10)
    with pytest.raises(InvalidRecording, match="bytes of source"):
        assemble(location)
