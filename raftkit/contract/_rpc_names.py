"""What the paper calls things, and how an implementation says that it calls them otherwise.

Oracles, explanations and columns read messages by the names of Figure 2 and Figure 13. An
implementation with other names has a class attribute::

    rpc_names = {"ask": "request_vote", "before": "prev_log_index"}

Its own name stands first. Traces then show the paper's. In a Go lab a line of its package raft says the same::

    //raftkit:names Ask=RequestVote Before=PrevLogIndex

A dot names a field inside a record: ``"batch.items": "entries"``.

Where a reply says yes by a value of an enum, the value follows the field: ``"status:ok": "success"`` or
``Err:1=Success``. All other values then mean no.

Where every log begins with entries of the library, ``rpc_first_index = 2`` or ``//raftkit:first_index 2`` says at which
index messages have the first entry that a leader adds.
"""

import difflib
import re
from pathlib import Path
from typing import Any

from raftkit.course.forks import NAMED, is_own_name
from raftkit.course.go.text import go_directives
from raftkit.errors import ContractError

PAPER_METHODS = ("request_vote", "append_entries", "install_snapshot")
PAPER_FIELDS = (
    "term",
    "candidate_id",
    "last_log_index",
    "last_log_term",
    "vote_granted",
    "prev_log_index",
    "prev_log_term",
    "entries",
    "leader_commit",
    "success",
    "last_included_index",
    "last_included_term",
    "command",
    "match_index",
)
"""Fields of messages, and of the entries in them."""
_KNOWN = (*PAPER_METHODS, *PAPER_FIELDS)
_MOST = 100
"""Names; the paper has seventeen."""
FIRST_INDEXES = range(1 << 32)
_IN_GO = {name.title().replace("_", ""): name for name in _KNOWN}


def rpc_names(cls: type) -> dict[str, str]:
    """The paper's names by a class's own; empty when it says nothing."""
    return dict(getattr(cls, "rpc_names", None) or {})


def rpc_first_index(cls: type, *, file: str = "") -> int | None:
    """The index of the first entry that a leader adds; None when the class does not say.

    Raises:
        ContractError: It is not an index.
    """
    index = getattr(cls, "rpc_first_index", None)
    if index is None or (type(index) is int and index in FIRST_INDEXES):
        return index
    raise _not_an_index(f"{cls.__name__}.rpc_first_index", file, f"{index!r:.60}")


def _not_an_index(what: str, where: str, found: str) -> ContractError:
    wanted = f"the index of the first entry that a leader adds, from 0 to {FIRST_INDEXES[-1]}"
    return ContractError(f"{what} is not an index", where=where, found=found, wanted=wanted)


def check_names(cls: type, *, file: str) -> None:
    """Check that every name on the right is one of the paper's.

    Raises:
        ContractError: One is not, or ``rpc_names`` is no such dict.
    """
    rpc_first_index(cls, file=file)
    names: Any = getattr(cls, "rpc_names", None)
    if names is None:
        return
    wanted = 'rpc_names = {"your name": "the paper\'s name", ...}; the paper\'s names are ' + ", ".join(
        _KNOWN
    )
    if type(names) is not dict or len(names) > _MOST:
        raise ContractError(
            f"{cls.__name__}.rpc_names is not a dict of names",
            where=file,
            found=f"rpc_names = {type(names).__name__}",
            wanted=wanted,
        )
    for own, papers in names.items():
        if type(own) is not str or papers not in _KNOWN:
            close = difflib.get_close_matches(str(papers), _KNOWN, n=1)
            raise ContractError(
                f"{cls.__name__}.rpc_names: {papers!r} is not one of the paper's names",
                where=file,
                found=f"{own!r}: {papers!r}",
                wanted=wanted,
                advice=f"did you mean {close[0]}?" if close else "",
            )


def go_rpc_names(file: Path) -> dict[str, str]:
    """The paper's names by those of a Go package, from its ``//raftkit:names`` lines; ``file`` is one of its files.

    Raises:
        ContractError: A line is not understood.
    """
    names: dict[str, str] = {}
    for where, line in go_directives(file, "names"):
        for pair in line.split():
            own, _, papers = pair.partition("=")
            if is_own_name(own, papers):
                continue
            if papers in NAMED:
                raise ContractError(
                    f"//raftkit:names: {own!r} is not a name in Go", where=where, wanted=f"YourName={papers}"
                )
            if not own or papers not in _IN_GO:
                close = difflib.get_close_matches(papers, [*_IN_GO, *NAMED], n=1)
                raise ContractError(
                    f"//raftkit:names: {papers or pair!r} is not one of the paper's names",
                    where=where,
                    found=pair,
                    wanted=f"YourName=PapersName; the paper's names are {', '.join(_IN_GO)}, "
                    f"and the lab's are {', '.join(NAMED)}",
                    advice=f"did you mean {close[0]}?" if close else "",
                )
            names[own] = _IN_GO[papers]
    return names


def go_first_index(file: Path) -> int | None:
    """What the ``//raftkit:first_index`` line of a Go package says; None without one.

    Raises:
        ContractError: It is not an index.
    """
    for where, line in go_directives(file, "first_index"):
        if not re.fullmatch("[0-9]{1,10}", line) or int(line) not in FIRST_INDEXES:
            raise _not_an_index("the value after //raftkit:first_index", where, line[:60] or "nothing")
        return int(line)
    return None
