"""Unpacking: whatever an archive holds, plain files land in their folder, and nothing lands elsewhere."""

import bz2
import gzip
import io
import lzma
import os
import struct
import tarfile
import unicodedata
import zipfile
from hashlib import sha256
from pathlib import Path

import pytest

from raftkit.commands.grade.submissions import archives
from raftkit.commands.grade.submissions.archives import SubmissionError, files_at
from raftkit.commands.grade.submissions.unpack import Unpacked
from raftkit.commands.grade.submissions.unpack import unpack as unpack_files

DIGEST = "6b1b9c2590ea011520cb843a9a42876c1b058f13c580be062fb86227ede44ead"
"""Of names and contents, not of their wrapping."""


def unpack(source: Path, folder: Path) -> Unpacked:
    """Lay out what lies there."""
    return unpack_files(files_at(source), folder)


def zipped(path: Path, *members: tuple[str | zipfile.ZipInfo, bytes]) -> Path:
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, data in members:
            archive.writestr(name, data)
    return path


def tarred(path: Path, *members: tarfile.TarInfo, mode: str = "w") -> Path:
    with tarfile.open(path, mode) as archive:
        for member in members:
            archive.addfile(member, io.BytesIO(b"x" * member.size))
    return path


def member(name: str, kind: bytes = tarfile.REGTYPE, link: str = "", size: int = 0) -> tarfile.TarInfo:
    info = tarfile.TarInfo(name)
    info.type, info.linkname, info.size = kind, link, size
    return info


def link_in_zip(name: str) -> zipfile.ZipInfo:
    info = zipfile.ZipInfo(name)
    info.external_attr = 0o120777 << 16
    return info


def everything_below(folder: Path) -> set[str]:
    return {str(path.relative_to(folder)) for path in folder.rglob("*")}


@pytest.mark.parametrize("kind", ["folder", "zip", "tar", "tar.gz", "tar.bz2", "tar.xz"])
def test_files_come_out_as_they_went_in(tmp_path: Path, kind: str) -> None:
    """With the same digest, whatever they came in."""
    files = {"lab/raft.py": b"class Raft: ...\n", "lab/größe.txt": b"\0" * 100_000}
    source = tmp_path / ("alice" if kind == "folder" else f"alice.{kind}")
    if kind == "folder":
        for name, data in files.items():
            (source / name).parent.mkdir(parents=True, exist_ok=True)
            (source / name).write_bytes(data)
    elif kind == "zip":
        zipped(source, *files.items())
    else:
        with tarfile.open(source, f"w:{kind.removeprefix('tar').removeprefix('.')}") as archive:
            for name, data in files.items():
                archive.addfile(member(name, size=len(data)), io.BytesIO(data))
    found = unpack(source, tmp_path / "out")
    assert {name: (tmp_path / "out" / name).read_bytes() for name in found.files} == files
    assert found.digest == DIGEST


def test_junk_of_systems_and_editors_is_left_out(tmp_path: Path) -> None:
    """macOS packs a shadow of every file."""
    names = [
        "raft.py",
        "__MACOSX/._raft.py",
        ".DS_Store",
        "._raft.py",
        "__pycache__/raft.pyc",
        ".git/HEAD",
        "venv/x.py",
    ]
    found = unpack(zipped(tmp_path / "a.zip", *((name, b"x") for name in names)), tmp_path / "out")
    assert found.files == ("raft.py",)


def test_accents_in_two_characters_become_one(tmp_path: Path) -> None:
    """As macOS writes them: Python would not find the module. What is no code may be there in both forms."""
    names = [unicodedata.normalize(form, "größe.txt") for form in ("NFC", "NFD")]
    members = [(unicodedata.normalize("NFD", "größe.py"), b"x"), *((name, b"x") for name in names)]
    found = unpack(zipped(tmp_path / "a.zip", *members), tmp_path / "out")
    assert found.files == ("größe.py", "größe.txt")
    assert found.left_out == ["größe.txt: another file has this name"]


OUTSIDE = [
    pytest.param("../raft.py", "outside", id="up"),
    pytest.param("lab/../../raft.py", "outside", id="up-later"),
    pytest.param("/etc/raft.py", "outside", id="absolute"),
    pytest.param("..\\raft.py", "outside", id="backslash"),
    pytest.param(".\u200b./raft.py", "outside", id="invisible-sign-between-dots"),
    pytest.param("a/\u200b..\u00a0/../raft.py", "outside", id="invisible-signs-around-dots"),
]


@pytest.mark.parametrize(("name", "message"), OUTSIDE)
def test_a_name_that_leads_astray_is_refused_and_writes_nothing(
    tmp_path: Path, name: str, message: str
) -> None:
    """Neither here nor there."""
    before = everything_below(tmp_path)
    source = zipped(tmp_path / "a.zip", (name, b"x"))
    with pytest.raises(SubmissionError, match=message):
        unpack(source, tmp_path / "deep/er/out")
    assert everything_below(tmp_path) - before <= {"a.zip", "deep", "deep/er", "deep/er/out"}


@pytest.mark.parametrize(
    ("name", "written"),
    [
        pytest.param("Screenshot at 3.04\u202fPM.png", "Screenshot at 3.04 PM.png", id="narrow-space"),
        pytest.param("my\u00a0notes.txt", "my notes.txt", id="no-break-space"),
        pytest.param("\U0001f468\u200d\U0001f4bb.txt", "\U0001f468\U0001f4bb.txt", id="joined-emoji"),
        pytest.param("a\x1b[2Jb.txt", "a[2Jb.txt", id="terminal"),
        pytest.param("/".join("a" * 20) + "/x.txt", "", id="deep"),
        pytest.param("a" * 250 + ".txt", "", id="long"),
    ],
)
def test_a_strange_name_costs_nobody_the_code_beside_it(tmp_path: Path, name: str, written: str) -> None:
    """It is written plainly where it can be, and left out with a note where not."""
    source = zipped(tmp_path / "a.zip", ("raft.py", b"get_state"), (name, b"x"))
    found = unpack(source, tmp_path / "out")
    assert set(found.files) == {"raft.py", *filter(None, [written])}
    assert len(found.left_out) == (not written)


@pytest.mark.slow
def test_what_nothing_needs_is_left_out_however_big_or_many(tmp_path: Path) -> None:
    """A log, an environment under any name, two thousand pictures: the code is there."""
    source = tmp_path / "ada"
    (source / "env/lib").mkdir(parents=True)
    (source / "env/pyvenv.cfg").touch()
    (source / "env/lib/raft.py").write_text("get_state")
    (source / "raft.py").write_text("get_state")
    with open(source / "run.log", "wb") as log:
        log.truncate(300 << 20)
    for number in range(2100):
        (source / f"{number}.png").touch()
    found = unpack(source, tmp_path / "out")
    assert "raft.py" in found.files
    assert len(found.files) == 2000
    assert not [name for name in found.files if name.startswith("env/")]
    assert "run.log: 300 MiB, not needed" in found.left_out


@pytest.mark.parametrize("name", ["lab2.zip", "handed in", "lab2.tar.gz"])
def test_archives_in_archives_are_opened_where_the_code_is_in_them(tmp_path: Path, name: str) -> None:
    """By how they begin, if their names do not tell; beside code they stay closed."""
    inner = zipped(tmp_path / "inner", ("lab2/raft.py", b"get_state")).read_bytes()
    found = unpack(zipped(tmp_path / "a.zip", (name, inner), ("report.pdf", b"%PDF")), tmp_path / "out")
    assert set(found.files) == {"lab2/raft.py", "report.pdf"}
    beside = zipped(tmp_path / "b.zip", ("old.zip", inner), ("raft.py", b"def get_state(self): ..."))
    assert set(unpack(beside, tmp_path / "beside").files) == {"old.zip", "raft.py"}


def test_the_digest_of_what_was_handed_in_is_that_of_the_file(tmp_path: Path) -> None:
    """So that a student can compare it."""
    source = zipped(tmp_path / "lab2.zip", ("raft.py", b"x"))
    assert unpack(source, tmp_path / "out").handed_in == {"lab2.zip": sha256(source.read_bytes()).hexdigest()}


def test_links_and_devices_are_left_out_and_told(tmp_path: Path) -> None:
    """In a tar, in a zip and in a folder: what they point at is never read, and nothing is written through them."""
    secret = tmp_path / "secret"
    secret.write_text("secret")
    tar = tarred(
        tmp_path / "a.tar",
        member("lab", tarfile.SYMTYPE, str(tmp_path)),
        member("hard.py", tarfile.LNKTYPE, str(secret)),
        member("null", tarfile.CHRTYPE),
        member("pipe", tarfile.FIFOTYPE),
        member("raft.py", size=3),
        member("lab/secret", size=9),
    )
    found = unpack(tar, tmp_path / "tar")
    assert (found.files, found.links) == (("lab/secret", "raft.py"), ("hard.py", "lab", "null", "pipe"))
    found = unpack(zipped(tmp_path / "a.zip", (link_in_zip("l.py"), b"../secret")), tmp_path / "zip")
    assert (found.files, found.links) == ((), ("l.py",))
    folder = tmp_path / "folder"
    folder.mkdir()
    (folder / "raft.py").symlink_to(secret)
    (folder / "all").symlink_to(tmp_path)
    os.mkfifo(folder / "pipe")
    found = unpack(folder, tmp_path / "copy")
    assert (found.files, found.links) == ((), ("all", "pipe", "raft.py"))
    assert secret.read_text() == "secret"


def test_a_submission_that_is_a_link_or_a_pipe_is_not_read(tmp_path: Path) -> None:
    """It would be somebody else's."""
    (tmp_path / "alice").symlink_to("/etc")
    os.mkfifo(tmp_path / "bob.py")
    for name in ("alice", "bob.py"):
        found = unpack(tmp_path / name, tmp_path / f"out-{name}")
        assert (found.files, found.links) == ((), (name,))


BOMBS = ["zip", "tar.gz", "tar.bz2", "tar.xz"]


@pytest.mark.parametrize("kind", BOMBS)
def test_a_bomb_ends_at_the_bound(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, kind: str) -> None:
    """A few kilobytes that claim to be megabytes, or more."""
    monkeypatch.setattr(archives, "MOST_ARCHIVE_BYTES", 2 << 20)
    monkeypatch.setattr("raftkit.commands.grade.submissions.unpack.MOST_BYTES", 1 << 20)
    source = tmp_path / f"bomb.{kind}"
    if kind == "zip":
        zipped(source, ("zeros.py", bytes(4 << 20)))
    else:
        plain = tarred(tmp_path / "plain.tar", member("zeros.py", size=4 << 20)).read_bytes()
        pack = {"tar.gz": gzip.compress, "tar.bz2": bz2.compress, "tar.xz": lzma.compress}[kind]
        source.write_bytes(pack(plain))
    with pytest.raises(SubmissionError, match=r"more than [12] MiB"):
        unpack(source, tmp_path / "out")
    written = sum(path.stat().st_size for path in (tmp_path / "out").rglob("*") if path.is_file())
    assert written <= 1 << 20


COMPRESSORS = {"gz": gzip.compress, "bz2": bz2.compress, "xz": lzma.compress}


@pytest.mark.parametrize("tail", [b"", bytes(512), b"\r\n"], ids=["nothing", "zeros", "a-line-end"])
@pytest.mark.parametrize("kind", COMPRESSORS)
def test_a_tar_may_have_several_streams_and_data_after_them(tmp_path: Path, kind: str, tail: bytes) -> None:
    plain = tarred(tmp_path / "plain.tar", member("raft.py", size=200_000)).read_bytes()
    source = tmp_path / f"lab.tar.{kind}"
    source.write_bytes(b"".join(map(COMPRESSORS[kind], (plain[:700], b"", plain[700:]))) + tail)
    unpack(source, tmp_path / "out")
    assert (tmp_path / "out/raft.py").stat().st_size == 200_000


@pytest.mark.parametrize("kind", COMPRESSORS)
def test_a_later_stream_that_is_cut_off_is_damage(tmp_path: Path, kind: str) -> None:
    plain = tarred(tmp_path / "plain.tar", member("raft.py", size=10)).read_bytes()
    source = tmp_path / f"lab.tar.{kind}"
    source.write_bytes(b"".join(map(COMPRESSORS[kind], (plain[:1024], plain[1024:])))[:-9])
    with pytest.raises(SubmissionError, match="damaged"):
        unpack(source, tmp_path / "out")


@pytest.mark.parametrize("zeros", [4, 1 << 21])
def test_zeros_may_stand_between_streams_of_xz(tmp_path: Path, zeros: int) -> None:
    plain = tarred(tmp_path / "plain.tar", member("a.py", size=10), member("raft.py", size=10)).read_bytes()
    source = tmp_path / "lab.tar.xz"
    source.write_bytes(lzma.compress(plain[:1024]) + bytes(zeros) + lzma.compress(plain[1024:]))
    unpack(source, tmp_path / "out")
    assert (tmp_path / "out/raft.py").exists()


def test_each_stream_of_xz_has_the_limit_on_memory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(archives, "LZMA_MEMORY_BYTES", 1 << 20)
    plain = tarred(tmp_path / "plain.tar", member("raft.py", size=10)).read_bytes()
    source = tmp_path / "lab.tar.xz"
    source.write_bytes(lzma.compress(plain[:700], preset=0) + lzma.compress(plain[700:], preset=2))
    with pytest.raises(SubmissionError, match="Memory usage limit"):
        unpack(source, tmp_path / "out")


def test_a_zip_that_lies_about_a_files_size_is_bounded_by_what_comes_out(tmp_path: Path, monkeypatch) -> None:
    """The header says 10 bytes."""
    monkeypatch.setattr("raftkit.commands.grade.submissions.unpack.MOST_BYTES", 1 << 20)
    data = zipped(tmp_path / "a.zip", ("zeros.py", bytes(4 << 20))).read_bytes()
    (tmp_path / "a.zip").write_bytes(data.replace(struct.pack("<L", 4 << 20), struct.pack("<L", 10)))
    with pytest.raises(SubmissionError):
        unpack(tmp_path / "a.zip", tmp_path / "out")


def test_too_many_files_and_too_large_an_index_are_refused(tmp_path: Path, monkeypatch) -> None:
    """Before the archive has cost more than it is worth."""
    many = zipped(tmp_path / "many.zip", *((f"{n}.py", b"") for n in range(2100)))
    with pytest.raises(SubmissionError, match="more than 2000 files"):
        unpack(many, tmp_path / "out")
    monkeypatch.setattr(archives, "MOST_INDEX_BYTES", 1000)
    with pytest.raises(SubmissionError, match="more files than"):
        unpack(many, tmp_path / "again")


def whole(path: Path) -> Path:
    if path.suffix == ".zip":
        return zipped(path, ("raft.py", b"".join(bytes([n % 251]) * 7 for n in range(5000))))
    return tarred(
        path, member("raft.py", size=5000), mode=f"w:{path.name.partition('.tar')[2].removeprefix('.')}"
    )


def harmed(data: bytes, harm: str) -> bytes:
    third = len(data) // 3
    return {
        "cut": data[: len(data) // 2],
        "flipped": data[:third]
        + bytes(byte ^ 0x5A for byte in data[third : third + 40])
        + data[third + 40 :],
        "noise": b"noise" * 500,
        "empty": b"",
    }[harm]


@pytest.mark.parametrize("kind", ["zip", "tar.gz", "tar.bz2", "tar.xz"])
@pytest.mark.parametrize("harm", ["cut", "flipped", "noise", "empty"])
def test_a_damaged_archive_is_its_authors(tmp_path: Path, kind: str, harm: str) -> None:
    """Whatever the library says, and whenever: a sentence, and no point lost to our fault."""
    source = whole(tmp_path / f"a.{kind}")
    source.write_bytes(harmed(source.read_bytes(), harm))
    with pytest.raises(SubmissionError):
        unpack(source, tmp_path / "out")


@pytest.mark.parametrize("harm", ["cut", "noise", "empty"])
def test_a_tar_has_no_checksum_but_ends_where_it_should(tmp_path: Path, harm: str) -> None:
    """What is cut off is not graded as if it were whole."""
    source = whole(tmp_path / "a.tar")
    source.write_bytes(harmed(source.read_bytes()[: 512 + 5000], harm))
    with pytest.raises(SubmissionError):
        unpack(source, tmp_path / "out")


def test_a_name_among_the_junk_that_is_no_utf8_can_still_be_reported(tmp_path: Path) -> None:
    environment = tmp_path / "alice/L\udcf6sung/venv"
    environment.mkdir(parents=True)
    (environment / "raft.py").write_text("def get_state(): ...")
    (environment / "pyvenv.cfg").touch()
    (tmp_path / "alice/raft.py").write_text("def get_state(): ...")
    found = unpack(tmp_path / "alice", tmp_path / "out")
    assert list(found.misplaced) == ["Lsung/venv/raft.py"]
    assert all(text.isprintable() for text in found.left_out)
