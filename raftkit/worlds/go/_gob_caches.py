"""Adds the caches of ``source/gob`` to Go's package gob, so that saves and messages cost only what has changed.

They change neither gob's bytes and errors nor the run of a seed. That rests on details of gob's code, such as which
of its functions make a map or take a lock. So only a gob that has been read gets them, and any other runs as it is.

Today that is the gob of Go 1.24 to 1.27. The caches are also off with ``--race`` and ``--real``.

Together they save about a third of a published lab's CPU time. A cache for the encoders' buffers would save less than a
tenth.
"""

import hashlib
from pathlib import Path

from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go._toolchain import Toolchain

PLAIN_GOB_TAG = "raftkit_plain_gob"
"""The build tag that turns the caches off. Unlike a variable of our own, a tag is part of the key of every build."""
KNOWN_SOURCES: dict[tuple[int, ...], str] = {
    (1, 24): "ffff65d5142f4eb8",
    (1, 25): "ecd121c37100e34e",
    (1, 26): "898db6a929a39b53",
    (1, 27): "62ad72fb5093a824",
}
"""By release, the result of :func:`gob_digest`.

Before 1.24, each lookup in a ``sync.Map`` helped to decide when it made a new map. There, a cache that saves lookups
would change the run.
"""
_CACHES = Path(__file__).with_name("source") / "gob"
_FILES = ("decode.go", "decoder.go", "encode.go", "encoder.go", "type.go")


def _at_end(line: str, statement: str) -> tuple[str, str]:
    """The change that adds a statement to a line, so that stacks keep their line numbers."""
    return f"{line}\n", f"{line} {statement}\n"


_HELPER = "\tif helper != nil && helper(state, value) {\n\t\treturn\n\t}"
_HOOKS = {
    "encode.go": [_at_end(_HELPER, "; if raftkitEncodeLog(state, value, op, elemIndir) { return }")],
    "type.go": [_at_end("type typeInfo struct {", "raftkitDescription []byte")],
    "encoder.go": [
        (
            "\tenc.encode(state.b, reflect.ValueOf(info.wire), wireTypeUserInfo)\n",
            "\tenc.raftkitDescribe(state.b, info)\n",
        )
    ],
    "decoder.go": [
        _at_end("type Decoder struct {", "raftkitAt *raftkitStep"),
        _at_end("\tdec := new(Decoder)", "; dec.raftkitAt = raftkitFirstStep()"),
        _at_end(
            "func (dec *Decoder) recvType(id typeId) {",
            "if dec.raftkitAt != nil { dec.raftkitRecvType(id); return }",
        ),
    ],
    "decode.go": [
        _at_end(
            "getDecEnginePtr(remoteId typeId, ut *userTypeInfo) (enginePtr **decEngine, err error) {",
            "if dec.raftkitAt != nil { return dec.raftkitEngine(remoteId, ut) }",
        ),
        _at_end(
            "getIgnoreEnginePtr(wireId typeId) (enginePtr **decEngine, err error) {", "dec.raftkitOwnTables()"
        ),
        # Compiled code must use the decoder that runs it, not the one that has compiled it.
        ("\tdec.decodeStruct(*enginePtr, value)\n", "\tstate.dec.decodeStruct(*enginePtr, value)\n"),
    ],
}


def add_gob_caches(seen: Replacements, toolchain: Toolchain) -> None:
    """Let a build in virtual time see gob with the caches, unless they are turned off or its source is unknown."""
    is_off = PLAIN_GOB_TAG in toolchain.flags.get("tags", "").split(",")
    folder = toolchain.root / "src" / "encoding" / "gob"
    if is_off or gob_digest(folder) != KNOWN_SOURCES.get(toolchain.release):
        return
    for name, hooks in _HOOKS.items():
        text = seen.read(folder / name)
        for old, new in hooks:
            assert text.count(old) == 1, old
            text = text.replace(old, new)
        seen.put(folder / name, text)
    for file in sorted(_CACHES.glob("*.go")):
        seen.put(folder / f"raftkit_{file.name}", file.read_text("utf-8"))


def share_gob_engines(seen: Replacements, toolchain: Toolchain, *, race: bool) -> None:
    """Let all decoders share the code that reads descriptions of types, if this release of Go has the known lines.

    ``labrpc`` makes a decoder for each message, and each compiles that code again: a fifth of a test's time. That
    changes the run of a seed, so only a lab's own tests have it.
    """
    file = toolchain.root / "src" / "encoding" / "gob" / "decode.go"
    text = seen.read(file)
    lookup, call = "\tdecoderMap, ok := dec.decoderCache[rt]\n", "dec.decodeStruct(*enginePtr, value)\n"
    if text.count(lookup) == text.count(call) == 1:
        shared = (
            "; if remoteId == tWireType && rt == raftkitWireType { decoderMap, ok = raftkitEngines, true }\n"
        )
        text = text.replace(lookup, lookup.rstrip() + shared)
        text = text.replace(f"\t{call}", f"\tstate.{call}")  # unless the caches of gob have done so
        variables = "raftkitWireType, raftkitEngines = reflect.TypeOf(&wireType{}), map[typeId]**decEngine{}"
        seen.put(file, f"{text}\nvar {variables}\n")
        if race:  # the first goroutine that decodes would write what all others read. Go runs the files' init by name.
            start = "NewDecoder(nil).getDecEnginePtr(tWireType, userType(raftkitWireType))"
            seen.put(file.with_name("zraftkit.go"), f"package gob\n\nfunc init() {{ {start} }}\n")


def gob_digest(folder: Path) -> str:
    """Return a hash of the files of gob that the caches rely on; empty if one is missing."""
    try:
        return hashlib.sha256(b"".join((folder / name).read_bytes() for name in _FILES)).hexdigest()[:16]
    except FileNotFoundError:
        return ""
