"""Rewrites the reference, or a mutant of it, in a coding style: other names, records, encodings, extra RPCs, prints.

None of this changes what the Raft decides, so a bug stays a bug, and a correct Raft stays correct.
"""

import random
from dataclasses import dataclass

import renamed
from renamed import Shape

PAPER = {name: name for name in renamed.FIELDS.split()}
NAMES = {
    "paper": PAPER,
    "long": PAPER | {
        "term": "CurrTerm", "last_log_index": "CandidateLastEntryIndex", "last_log_term": "CandidateLastEntryTerm",
        "vote_granted": "IsVoteGranted", "prev_log_index": "PreviousEntryIndex", "prev_log_term": "PreviousEntryTerm",
        "leader_commit": "LeaderCommittedIndex", "success": "IsSuccessful",
    },
    "own": PAPER | {
        "term": "epoch", "candidate_id": "who", "last_log_index": "far", "last_log_term": "when", "vote_granted": "yes",
        "prev_log_index": "behind", "prev_log_term": "behind_epoch", "entries": "news", "leader_commit": "sure",
        "success": "fine", "command": "what",
    },
}  # fmt: skip
MESSAGES = {
    "vote": "term candidate_id last_log_index last_log_term",
    "voted": "term vote_granted",
    "append": "term leader_id prev_log_index prev_log_term entries leader_commit",
    "appended": "term success conflict_index",
    "install": "term leader_id last_included_index last_included_term data",
    "installed": "term",
    "entry": "term command",
}
NESTINGS = ("flat", "header", "wrapped entries")
EXTRA_RPCS = {
    "none": None,
    "numbers": '{"sender": me, "count": count}',
    "labels": '{"header": {"node": f"node-{me}", "state": "alive"}, "load": [count % 7, 3, me]}',
    "bytes": '{"token": f"{me}/{count}".encode()}',
    "status": """{"text": f"S{me}: up, it's fine (ok)"}""",
}
"""What an unrelated RPC has in its request and in its reply. Only the last two have room for entries."""
ENCODINGS = {
    "none": None,
    "json": ("as_json(message)", "from_json(sent)"),
    "pickle": ("pickle.dumps(message)", "pickle.loads(sent)"),
    "json in a field": ('{"body": as_json(message).encode()}', 'from_json(sent["body"])'),
    "pickle in a field": ("SimpleNamespace(body=pickle.dumps(message))", "pickle.loads(sent.body)"),
}
"""How a Raft encodes each of its messages itself, and how it decodes them."""
PRE_VOTES = ("none", "with a term", "without a term", "flag", "type")
PRINTS = (0, 40)

EXTRA_RPC = """

import threading as _threading
import time as _time

WithoutPings = Raft


class Raft(WithoutPings):
    def __init__(self, peers, me, persister, apply_ch):
        super().__init__(peers, me, persister, apply_ch)
        self.pings_as = me
        _threading.Thread(target=self.run_pings, args=(peers, me), daemon=True).start()

    def run_pings(self, peers, me):
        count = 0
        while not self._is_dead:
            count += 1
            if count % len(peers) != me:
                message = {message}
                _threading.Thread(target=peers[count % len(peers)].call, args=("ping", message), daemon=True).start()
            _time.sleep(0.23)  # with more pings, TestCount2B would rightly fail

    def ping(self, message):
        me, count = self.pings_as, 0
        return {message}
"""

ENCODING = """

import base64
import json
import pickle

WithoutEncoding = Raft


def as_json(message):
    return json.dumps(message, default=lambda data: "base64:" + base64.b64encode(data).decode())


def with_bytes(record):
    encoded = [name for name, value in record.items() if str(value).startswith("base64:")]
    return record | {{name: base64.b64decode(record[name].removeprefix("base64:")) for name in encoded}}


def from_json(text):
    return json.loads(text, object_hook=with_bytes)


def encode(message):
    return {0}


def decode(sent):
    return {1}


class Encodes:
    def __init__(self, peer):
        self.peer = peer

    def call(self, method, args):
        reply = self.peer.call(method, encode(args))
        return None if reply is None else decode(reply)


class Raft(WithoutEncoding):
    def __init__(self, peers, me, persister, apply_ch):
        super().__init__([Encodes(peer) for peer in peers], me, persister, apply_ch)


def decoding(handler):
    return lambda self, sent: encode(handler(self, decode(sent)))


for name in [*HANDLERS, "request_pre_vote"]:
    if hasattr(Raft, name):
        setattr(Raft, name, decoding(getattr(Raft, name)))
"""

PRE_VOTE = """

STYLE, VOTE_METHOD = {style!r}, {method!r}
WithoutPreVote = Raft
vote_handler = getattr(Raft, VOTE_METHOD)


def marked(message, is_pre_vote):
    if STYLE == "flag":
        return message | {{"is_pre_vote": is_pre_vote}}
    return message | {{"vote_type": 1 if is_pre_vote else 2}} if STYLE == "type" else message


class MarksVotes:
    def __init__(self, peer):
        self.peer = peer

    def call(self, method, args):
        return self.peer.call(method, marked(args, False) if method == VOTE_METHOD else args)


class Raft(WithoutPreVote):
    def __init__(self, peers, me, persister, apply_ch):
        self.plain_peers = peers
        super().__init__([MarksVotes(peer) for peer in peers], me, persister, apply_ch)

    def _stand_for_election(self):
        # It stands whatever the others answer. A real PreVote would prevent the elections in which some bugs show.
        last = self.log.last_index
        args = RequestVoteArgs(self.current_term + 1, self._me, last, self.log.term_at(last))
        for peer in self._others:
            threading.Thread(target=self.poll, args=(peer, args), daemon=True).start()
        time.sleep(0.002)
        super()._stand_for_election()

    def poll(self, peer, args):
        message = pack(SHAPES["request_vote"][1], args)
        if STYLE == "without a term":
            message = {{"last_log_index": args.last_log_index, "last_log_term": args.last_log_term}}
        method = VOTE_METHOD if STYLE in ("flag", "type") else "request_pre_vote"
        self.plain_peers[peer].call(method, marked(message, True))

    def request_pre_vote(self, message):
        return pack(SHAPES["request_vote"][3], RequestVoteReply(self.current_term, True))


pre_vote_handler = Raft.request_pre_vote


def handle_vote(self, message):
    is_pre_vote = message.pop("is_pre_vote", False) or message.pop("vote_type", 2) == 1
    return pre_vote_handler(self, message) if is_pre_vote else vote_handler(self, message)


setattr(Raft, VOTE_METHOD, handle_vote)
"""

PRINT = """

WithoutPrints = Raft


class Raft(WithoutPrints):
    def _postpone_election(self):
        for line in range({lines}):
            print("restarts its timer", line)
        super()._postpone_election()
"""


@dataclass(frozen=True)
class Style:
    names: str = "paper"
    nesting: str = "flat"
    extra_rpc: str = "none"
    pre_vote: str = "none"
    prints: int = 0
    encoding: str = "none"

    def __str__(self):
        words = (
            f"{self.names}-{self.nesting}-rpc {self.extra_rpc}-prevote {self.pre_vote}-{self.prints} prints"
        )
        if self.encoding != "none":
            words += f"-{self.encoding}"
        return words.replace(" ", "_")

    @property
    def shape(self):
        names = NAMES[self.names]
        parts = {part: self._record(part, fields.split(), names) for part, fields in MESSAGES.items()}
        return Shape(**parts, methods=renamed.METHODS if self.names == "own" else {})

    def _record(self, part, fields, names):
        record = {names[field]: field for field in fields}
        if self.nesting == "header" and part != "entry":
            term = names["term"]
            record = {"header": {term: record.pop(term)}} | record
        if self.nesting == "wrapped entries" and part == "append":
            record[names["entries"]] = {"items": "entries"}
        return record


def draw_styles(seed, count):
    """Return random styles. Each choice of each trait is in one of them, if there are at least five."""
    rng = random.Random(seed)
    columns = []
    for choices in (NAMES, NESTINGS, EXTRA_RPCS, PRE_VOTES, PRINTS, ENCODINGS):
        column = (list(choices) * count)[:count]
        rng.shuffle(column)
        columns.append(column)
    return [Style(*row) for row in zip(*columns, strict=True)]


def extra_rpc(kind):
    """Return source that adds an unrelated RPC to the class ``Raft`` above it."""
    return EXTRA_RPC.format(message=EXTRA_RPCS[kind])


def write(folder, style, mutant="reference"):
    """Write a Raft in a style, and return its file."""
    shape = style.shape
    file = renamed.write(folder, shape, mutant)
    source = file.read_text()
    if style.pre_vote != "none":
        source += PRE_VOTE.format(
            style=style.pre_vote, method=shape.methods.get("request_vote", "request_vote")
        )
    if style.encoding != "none":
        source += ENCODING.format(*ENCODINGS[style.encoding])
    if style.extra_rpc != "none":
        source += extra_rpc(style.extra_rpc)
    if style.prints:
        source += PRINT.format(lines=style.prints)
    file.write_text(source)
    return file
