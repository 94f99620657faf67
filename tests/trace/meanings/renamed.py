"""The reference implementation, or a mutant of it, with messages of another shape, under names that tell nothing.

A *template* says what a message looks like: records, tuples and lists inside each other, with the reference's field names where
their values go, ``!flag`` where the opposite stands, and ``=word`` where a word stands that never changes. Methods of one name are
one method.
"""

from dataclasses import dataclass, field
from pathlib import Path
from shutil import copyfile
from typing import Any

MUTANTS = Path(__file__).parents[3] / "impls/mutants"
FIELDS = (
    "term candidate_id last_log_index last_log_term vote_granted leader_id prev_log_index prev_log_term entries leader_commit success "
    "conflict_index last_included_index last_included_term data command"
)
METHODS = {"request_vote": "ask", "append_entries": "tell", "install_snapshot": "move"}
VOTE = {"epoch": "term", "who": "candidate_id", "far": "last_log_index", "when": "last_log_term"}
VOTED = {"epoch": "term", "yes": "vote_granted"}
APPEND = {
    "epoch": "term",
    "boss": "leader_id",
    "behind": "prev_log_index",
    "behind_epoch": "prev_log_term",
    "news": "entries",
    "sure": "leader_commit",
}
APPENDED = {"epoch": "term", "fine": "success", "hint": "conflict_index"}
INSTALL = {"epoch": "term", "boss": "leader_id", "upto": "last_included_index", "upto_epoch": "last_included_term", "stuff": "data"}  # fmt: skip
INSTALLED = {"epoch": "term"}
ENTRY = {"epoch": "term", "what": "command"}


@dataclass(frozen=True)
class Shape:
    """What messages look like; those that are left out have strange names and nothing else."""

    vote: Any = field(default_factory=lambda: VOTE)
    voted: Any = field(default_factory=lambda: VOTED)
    append: Any = field(default_factory=lambda: APPEND)
    appended: Any = field(default_factory=lambda: APPENDED)
    install: Any = field(default_factory=lambda: INSTALL)
    installed: Any = field(default_factory=lambda: INSTALLED)
    entry: Any = field(default_factory=lambda: ENTRY)
    methods: dict[str, str] = field(default_factory=lambda: METHODS)
    record: str = "dict"
    """What records are: ``dict``, ``SimpleNamespace``, or ``Record``, a dataclass."""


SHAPES = {
    "strange-names": Shape(),
    "objects": Shape(record="SimpleNamespace", methods=METHODS | {"append_entries": "prepare"}),
    "dataclasses": Shape(record="Record"),
    "letters": Shape(
        vote={"a": "term", "b": "candidate_id", "c": "last_log_index", "d": "last_log_term"},
        voted={"a": "vote_granted", "b": "term"},
        append={"a": "leader_commit", "b": "entries", "c": "prev_log_term", "d": "prev_log_index", "e": "leader_id", "f": "term"},
        appended={"a": "conflict_index", "b": "success", "c": "term"},
        entry={"a": "command", "b": "term"},
    ),
    "tuples": Shape(
        vote=("term", "candidate_id", "last_log_index", "last_log_term"),
        voted=("term", "vote_granted"),
        append=("term", "leader_id", "prev_log_index", "prev_log_term", "entries", "leader_commit"),
        appended=("success", "term", "conflict_index"),
        install=("term", "last_included_index", "last_included_term", "data"),
        installed=("term",),
        entry=("term", "command"),
    ),
    "nested": Shape(
        vote={"head": {"epoch": "term", "speaker": "candidate_id"}, "log": ("last_log_index", "last_log_term")},
        voted={"head": {"epoch": "term"}, "body": {"yes": "vote_granted"}},
        append={"head": {"epoch": "term", "speaker": "leader_id"}, "body": {"place": ("prev_log_index", "prev_log_term"), "items": "entries", "sure": "leader_commit"}},
        appended={"head": {"epoch": "term"}, "body": {"fine": "success", "hint": "conflict_index"}},
        entry={"meta": {"epoch": "term"}, "what": "command"},
        record="Record",
    ),
    "names-of-other-fields": Shape(
        voted={"term": "term", "ok": "vote_granted"},
        append={"term": "term", "leader": "leader_id", "last_index": "prev_log_index", "last_term": "prev_log_term", "log": "entries", "commit": "leader_commit"},
        appended={"term": "term", "granted": "success", "next_index": "conflict_index"},
        entry={"term": "term", "command": "command"},
    ),
    "entries-as-tuples": Shape(entry=("command", "term")),
    "usual-methods": Shape(methods={}),
    "usual-entries": Shape(entry={"term": "term", "command": "command"}, record="SimpleNamespace"),
    "one-method": Shape(
        vote=VOTE | {"what": "=canvass"}, append=APPEND | {"what": "=news"}, install=INSTALL | {"what": "=archive"},
        methods=dict.fromkeys(METHODS, "receive"),
    ),
    "one-method-for-classes": Shape(record="Record", methods=dict.fromkeys(METHODS, "receive")),
    "refusals": Shape(voted={"epoch": "term", "reject": "!vote_granted"}, appended={"epoch": "term", "reject": "!success", "hint": "conflict_index"}),
    "answers-with-a-refusal": Shape(voted="!vote_granted"),
    "answers-with-a-flag": Shape(voted="vote_granted", appended={"epoch": "term", "fine": "success", "xlen": "conflict_index"}),
}  # fmt: skip

WIRE = '''
from reference import *
from {mutant} import Raft as Plain

from dataclasses import make_dataclass
from types import SimpleNamespace


def Record(**fields):
    """A dataclass with these fields; each server must know it by its name before one arrives."""
    name = "_".join(["Record", *fields])
    if name not in globals():
        globals()[name] = make_dataclass(name, list(fields), namespace={{"__module__": __name__}})
    return globals()[name](**fields)


RECORD = {record}
METHODS = {methods!r}
ENTRY = {entry!r}


def pack(shape, message):
    if type(shape) is str and shape[0] == "=":
        return shape[1:]
    if type(shape) is str and shape[0] == "!":
        return not getattr(message, shape[1:])
    if type(shape) is str:
        value = getattr(message, shape)
        return [pack(ENTRY, entry) for entry in value] if shape == "entries" else value
    if type(shape) is tuple:
        return tuple([pack(part, message) for part in shape])
    return RECORD(**{{name: pack(part, message) for name, part in shape.items()}})


def unpack(shape, value, fields):
    if type(shape) is str and shape[0] == "!":
        fields[shape[1:]] = not value
    elif type(shape) is str:
        fields[shape] = [Entry(**unpack(ENTRY, entry, {{}})) for entry in value] if shape == "entries" else value
    elif type(shape) is tuple:
        for part, item in zip(shape, value):
            unpack(part, item, fields)
    else:
        for name, part in shape.items():
            unpack(part, value[name] if RECORD is dict else getattr(value, name), fields)
    return fields


def missing(cls, fields, asked):
    """What a shape leaves out follows from the request, or matters to nobody."""
    return cls(**{{name: fields.get(name, getattr(asked, name, 0)) for name in cls.__dataclass_fields__}})


SHAPES = {{
    "request_vote": (RequestVoteArgs, {vote!r}, RequestVoteReply, {voted!r}),
    "append_entries": (AppendEntriesArgs, {append!r}, AppendEntriesReply, {appended!r}),
    "install_snapshot": (InstallSnapshotArgs, {install!r}, InstallSnapshotReply, {installed!r}),
}}


class Wrapped:
    def __init__(self, peer):
        self.peer = peer

    def call(self, method, args):
        _, asked, cls, answered = SHAPES[method]
        reply = self.peer.call(METHODS.get(method, method), pack(asked, args))
        return None if reply is None else missing(cls, unpack(answered, reply, {{}}), args)


class Raft(Plain):
    def __init__(self, peers, me, persister, apply_ch):
        super().__init__([Wrapped(peer) for peer in peers], me, persister, apply_ch)


def matches(shape, message):
    """Whether a message is of a shape, as far as its fields and unchanging words tell."""
    fields = message if type(message) is dict else getattr(message, "__dict__", {{}})
    return type(shape) is not dict or list(fields) == list(shape) and all(
        part[0] != "=" or fields[name] == part[1:] for name, part in shape.items()
    )


def one_of(handlers):
    return lambda self, message: next(handle for asked, handle in handlers if matches(asked, message))(self, message)


def handler(method):
    cls, asked, _, answered = SHAPES[method]
    handle = getattr(Plain, method)

    def answer(self, message):
        return pack(answered, handle(self, missing(cls, unpack(asked, message, {{}}), None)))

    return answer


HANDLERS = {{}}
for method, (_, asked, _, answered) in SHAPES.items():
    HANDLERS.setdefault(METHODS.get(method, method), []).append((asked, handler(method)))
for name, handlers in HANDLERS.items():
    setattr(Raft, name, one_of(handlers) if len(handlers) > 1 else handlers[0][1])
for _, asked, _, answered in SHAPES.values():
    for shape in (asked, answered, ENTRY):
        pack(shape, SimpleNamespace(**dict.fromkeys("{fields}".split(), ())))
'''


def write(folder: Path, shape: Shape, mutant: str = "reference") -> Path:
    """Write an implementation whose messages have this shape, and all that it needs."""
    for name in {"reference", mutant}:
        copyfile(MUTANTS / f"{name}.py", folder / f"{name}.py")
    file = folder / "raft.py"
    file.write_text(WIRE.format(**vars(shape), fields=FIELDS, mutant=mutant))
    return file
