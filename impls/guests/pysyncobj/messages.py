"""PySyncObj's messages by the paper's names and indexes, so that raftkit's checks can read them, and back.

The library's log begins with an entry that every server has from the start: that is the paper's index 0.
"""

import gzip
from typing import Any

from pysyncobj import syncobj

from raftkit.contract.adapter import Message

Entry = tuple[bytes, int, int]
"""An entry of the library's log: data, index and term."""


def voters_in(data: bytes) -> list[int] | None:
    """The voters after an entry, if it changes the members. The adapter has put them into the entry's node."""
    return syncobj.pickle.loads(data[1:])[2].voters if data[0] == syncobj._COMMAND_TYPE.MEMBERSHIP else None


def to_entry(data: bytes, index: int, term: int) -> dict[str, Any]:
    """An entry of the library's as the checks read it; only some are the service's."""
    if data[0]:
        voters = voters_in(data)
        return {"command": voters and {"voters": voters}, "call": data, "index": index - 1, "term": term}
    call, (command,) = syncobj.pickle.loads(data[1:])
    return {"command": command, "call": call, "index": index - 1, "term": term}


def from_entry(entry: dict[str, Any]) -> Entry:
    data = entry["call"]
    if not isinstance(data, bytes):
        data = b"\0" + syncobj.pickle.dumps((data, (entry["command"],)))
    return data, entry["index"] + 1, entry["term"]


def to_paper(message: Message, me: int, term: int) -> tuple[str, Message]:
    """The library's message by the paper's names and indexes."""
    message = dict(message)
    kind = message.pop("type")
    if kind == "request_vote":
        message.update(candidate_id=me, last_log_index=message["last_log_index"] - 1)
    elif kind == "response_vote":
        message["vote_granted"] = True
    elif kind == "next_node_idx":
        message.update(term=term, next_node_idx=message["next_node_idx"] - 1)
    elif message.get("serialized", True) is None:
        kind, message = "snapshot_not_ready", {"term": message["term"], "commit": message["commit_index"] - 1}
    elif "serialized" in message:
        dump = message.pop("serialized")
        last = syncobj.pickle.loads(gzip.decompress(dump))[1]
        kind = "install_snapshot"
        message.update(last_included_index=last[1] - 1, last_included_term=last[2])
        message["data"] = dump[:4] + bytes(4) + dump[8:]  # gzip has put the real time there
    elif message.get("prevLogIdx") is not None:
        message["prev_log_index"] = message.pop("prevLogIdx") - 1
        message["prev_log_term"] = message.pop("prevLogTerm")
        message["leader_commit"] = message.pop("commit_index") - 1
        message["entries"] = [to_entry(*entry) for entry in message["entries"]]
    return kind, message


def from_paper(kind: str, message: Message) -> Message:
    message = {**message, "type": kind}
    if kind == "request_vote":
        message["last_log_index"] += 1
    elif kind == "next_node_idx":
        message["next_node_idx"] += 1
    elif kind == "snapshot_not_ready":
        message.update(type="append_entries", serialized=None, commit_index=message["commit"] + 1)
    elif kind == "install_snapshot":
        message.update(type="append_entries", serialized=(message["data"], True, True))
    elif "prev_log_index" in message:
        message["prevLogIdx"] = message.pop("prev_log_index") + 1
        message["prevLogTerm"] = message.pop("prev_log_term")
        message["commit_index"] = message.pop("leader_commit") + 1
        message["entries"] = [from_entry(entry) for entry in message["entries"]]
    return message
