"""What a worker tells the controller.

Values cross to another process as JSON text, because pytest-xdist can send only Python's built-in types.
"""

import json
import os
from pathlib import Path
from typing import Any, TypeAlias

import msgspec

from raftkit.model import Result
from raftkit.sessions.test_session.plan import SessionPlan


class ItemsCollected(msgspec.Struct, frozen=True, kw_only=True, tag=True):
    """The worker has made its items. Under pytest-xdist, the controller makes none, so this is all it learns of them.

    Attributes:
        node_ids: pytest's id for each position of the plan.
        plan: None under ``raftkit test``, where the plan has come from the controller.
    """

    node_ids: list[str]
    plan: SessionPlan | None


class RunResult(msgspec.Struct, frozen=True, kw_only=True, tag=True):
    """A run has its verdict.

    Attributes:
        awaits_cause: Whether it is a failure that the worker is still explaining. Another message then follows.
    """

    position: int
    result: Result
    awaits_cause: bool = False


class ImplementationRefused(msgspec.Struct, frozen=True, kw_only=True, tag=True):
    """The implementation cannot be loaded, so no test can run."""

    reason: str


class FilesChanged(msgspec.Struct, frozen=True, kw_only=True, tag=True):
    """A run has no result, because these files are no longer those of the session's version."""

    paths: tuple[str, ...]
    is_only_rewritten: bool


WorkerMessage: TypeAlias = ItemsCollected | RunResult | ImplementationRefused | FilesChanged


def encode(value: object) -> str:
    """Return a message, the settings or a plan as text."""
    # Unlike msgspec's own encoder, `json` accepts every string, even the name of a file that is not UTF-8.
    return json.dumps(msgspec.to_builtins(value, enc_hook=os.fspath, str_keys=True))


def decode(text: str, expected_type: Any) -> Any:
    """Return the value that ``encode`` has turned into this text."""
    return msgspec.convert(json.loads(text), expected_type, dec_hook=_decode_path, str_keys=True)


def _decode_path(path_type: type, text: str) -> Path:
    """``Path`` is the only type in these values that msgspec does not know."""
    return Path(text)
