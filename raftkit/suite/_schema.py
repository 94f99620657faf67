"""The JSON schema of suites, made from the code's own types: editors complete and check by it.

The schema knows shapes and words; whether a variable exists and an expression makes sense, only
``load_suite`` knows.
"""

import json
from typing import Any, get_args

from raftkit.model import NEEDS, SCHEDULE, TIMEOUT_LENGTHS
from raftkit.oracles import FACTS, ORACLES, describe_oracle, explain_fact
from raftkit.suite import steps as _steps  # registers every step
from raftkit.suite._background_faults import AT, PAUSE
from raftkit.suite._draw import MAX_VALUES
from raftkit.suite._field_types import MAX_TEXT, Schema
from raftkit.suite._fields import object_schema, specs
from raftkit.suite._loader import MAX_COST, MAX_SERVERS, MAX_SNAPSHOT_BYTES
from raftkit.suite._model import HandlerPace, Judgement, NetworkKind, ServiceKind, Share
from raftkit.suite._service_tests import MAX_CLERKS
from raftkit.suite._step import STEPS, Step, sentence
from raftkit.suite.steps import FaultStep

assert _steps

SCHEMA = "https://json-schema.org/draft/2020-12/schema"
_TEXT: Schema = {"type": "string", "minLength": 1, "maxLength": MAX_TEXT}
_CHOSEN_TIMEOUT: Schema = {
    "type": "object",
    "properties": {"server": {"type": "integer"}, "at": _TEXT, "length": {"enum": list(TIMEOUT_LENGTHS)}},
    "required": ["server", "at", "length"],
    "additionalProperties": False,
}
_DRAW: Schema = {
    "type": "object",
    "minProperties": 1,
    "additionalProperties": {
        "type": ["array", "object"],
        "maxItems": MAX_VALUES,
        "maxProperties": MAX_VALUES,
    },
}
_ANY_TEST: Schema = {  # with `draw`, any value may be a `$name`
    "if": {"type": "object", "required": ["draw"]},
    "then": {"properties": {"draw": _DRAW}},
    "else": {"$ref": "#/$defs/test"},
}
_SIZES: Schema = {
    "type": "array",
    "minItems": 1,
    "items": {"type": "integer", "minimum": 1, "maximum": MAX_SERVERS},
}
_STEPS: Schema = {"$ref": "#/$defs/steps"}


def schema() -> dict[str, Any]:
    """Make the schema, draft 2020-12."""
    return {
        "$schema": SCHEMA,
        "title": "A raftkit suite",
        "description": "Tests for Raft implementations. `raftkit docs suites` explains how to write a suite.",
        **_object(
            {
                "part": _described({"type": "string"}, "The part to which the suite belongs, such as 2C."),
                "title": _described(_TEXT, "What the suite is about."),
                "shared": _described(
                    {
                        "type": "object",
                        "minProperties": 1,
                        "additionalProperties": {"$ref": "#/$defs/shared"},
                    },
                    "Steps that several tests can use. Each list of steps has a name.",
                ),
                "tests": _described(
                    {"type": "object", "minProperties": 1, "additionalProperties": _ANY_TEST},
                    "The tests, each under its name. If only one test runs at a time, they run in this order.",
                ),
                "slow_places": _described(
                    {
                        "anyOf": [
                            {"type": "boolean"},
                            {"type": "array", "minItems": 1, "items": {"type": "string"}},
                        ]
                    },
                    "The tests that have slow places: `true` for all, or a list of their names. A test's own "
                    "field `slow_places` overrides this. Default: `false`.",
                ),
                "other_sizes": _described(
                    {
                        "type": "object",
                        "additionalProperties": _object(
                            {"servers": _SIZES, "steps": _STEPS}, required=["servers"]
                        ),
                    },
                    "By the name of a test, other numbers of `servers` with which it runs on an app that has a "
                    "`cluster_size`, and its `steps` for them, if they differ.",
                ),
            },
            required=["part", "tests"],
        ),
        "$defs": {
            "test": _test(),
            "shared": _object(
                {
                    "parameters": {"type": "array", "items": {"type": "string"}, "uniqueItems": True},
                    "steps": _STEPS,
                },
                required=["steps"],
            ),
            "steps": {"type": "array", "minItems": 1, "items": {"$ref": "#/$defs/step"}},
            "fault": {"anyOf": [_fault(cls) for cls in STEPS.values() if issubclass(cls, FaultStep)]},
            "step": {"anyOf": [_bare(), *({"$ref": f"#/$defs/step_{name}"} for name in STEPS)]},
            **{f"step_{name}": _step(cls) for name, cls in STEPS.items()},
        },
    }


def rendered() -> str:
    """Give the schema as it stands in its file."""
    return json.dumps(schema(), indent=1, ensure_ascii=False) + "\n"


def _test() -> Schema:
    cost = {"type": "number", "exclusiveMinimum": 0, "maximum": MAX_COST}
    return _object(
        {
            "title": _described(_TEXT, "The title that reports show."),
            "source": _described(_TEXT, "The section of the Raft paper that this test checks."),
            "draw": _described(
                _DRAW,
                "Settings that the seed chooses at random, such as `size: [3, 5, 7]`. To use a setting, "
                "write its name in place of a whole value, as in `servers: $size`. A setting has up to "
                f"{MAX_VALUES} choices: either a list of single words, or a mapping from names to any "
                "values. If `$name` is an item of a list and the chosen value is a list, too, its items "
                "are inserted there. A choice may refer to an earlier setting whose choices are single "
                "words. raftkit makes numbered copies of the test, as many as the longest setting has "
                "choices, and the seed distributes the choices among these copies. Reports list the "
                "chosen settings, except choices that are named `none`.",
            ),
            "servers": _described(
                {"type": "integer", "minimum": 1, "maximum": MAX_SERVERS},
                f"The size of the cluster, 1 to {MAX_SERVERS}.",
            ),
            "network": _described(
                {"enum": list(get_args(NetworkKind))},
                "The network at the beginning: reliable, unreliable or steady. The step `network` "
                "explains the first two. A steady network is reliable, and each message takes 275 "
                "µs. Default: reliable.",
            ),
            "service": _described(
                {"enum": list(get_args(ServiceKind))},
                "What the service does. With `plain`, it takes no snapshots. With `snapshotting`, "
                "it takes a snapshot every ten entries. With `staggered`, it also takes a snapshot "
                "every ten entries, but at different indexes on each server. `slow` is like "
                "`staggered`, but the service of one server waits 250 ms after some entries. The "
                "slow server changes during the test. Default: plain.",
            ),
            "snapshot_every": _described(
                {"anyOf": [{"type": "integer", "minimum": 1}, {"const": "never"}]},
                "The service takes a snapshot after this many entries, instead of ten. With a number, the default "
                "of `service` is `staggered`.",
            ),
            "largest_snapshot": _described(
                {"type": "integer", "minimum": 1, "maximum": MAX_SNAPSHOT_BYTES},
                "The service pads each snapshot to a random size, up to about this many bytes. Each order "
                "of magnitude is equally likely, so a snapshot may be much smaller than the one before "
                "it. Default: no padding.",
            ),
            "clerks": _described(
                {"type": "integer", "minimum": 1, "maximum": MAX_CLERKS},
                f"Makes this a test of a key/value service, with 1 to {MAX_CLERKS} clerks. Only the service gives "
                "commands to its Raft, so steps such as `agree` are not allowed. An RPC to a server that cannot be "
                "reached fails within 100 ms.",
            ),
            "max_raft_state": _described(
                {"type": "integer", "minimum": -1, "not": {"const": 0}},
                "In a test with `clerks`: the service takes a snapshot when the saved Raft state nears this many "
                "bytes. Default: -1, which means never.",
            ),
            "handlers": _described(
                {"enum": list(get_args(HandlerPace))},
                "In a test with `clerks`: with `slow`, every third call of `start()` that a server's Raft "
                "accepts returns 40 ms late. The calling thread is delayed by another 40 ms before it "
                "takes its next lock. So a command can be applied before its handler waits for it. "
                "Default: usual.",
            ),
            "voters": _described(
                {
                    "type": "array",
                    "minItems": 1,
                    "uniqueItems": True,
                    "items": {"type": "integer", "minimum": 0},
                },
                "The voters of the initial configuration, in a test of membership changes. The other "
                "servers run, but are not members until the test adds them. The Raft must support "
                "`members` (see `needs`). A step that waits for a number of servers counts only current "
                "members, so `agree` with `servers: all` waits for all members.",
            ),
            "needs": _described(
                {"type": "array", "minItems": 1, "items": {"enum": list(NEEDS)}},
                "The optional features that the test needs. For a Raft that lacks one of them, the test "
                "is *not applicable*. A step that calls `read_index` or `transfer_leadership` needs that "
                "feature even if it is not listed here. "
                + " ".join(f"`{name}`: {text}." for name, (text, _) in NEEDS.items()),
            ),
            "cost": _described(
                cost,
                "How much processor time the test needs: 2 means twice as much as an ordinary test. "
                "If three or more tests run at the same time, one with a high cost may start before its turn. "
                "Default: 1.",
            ),
            "deviations": _described(
                {"type": "integer", "minimum": 0},
                "How many times the seed decides which thread runs next. After these decisions, "
                "threads run in the order in which they become ready. Default: no limit.",
            ),
            "timeouts": _described(
                _object(
                    {
                        "order": _described(
                            {
                                "type": "array",
                                "items": {"type": "integer"},
                                "minItems": 1,
                                "uniqueItems": True,
                            },
                            "All servers, in the order in which they time out.",
                        ),
                        "first": _described(
                            {"type": "array", "items": {"enum": list(TIMEOUT_LENGTHS)}},
                            "The length of the first timeout of server 0, of server 1, and so on. "
                            "Then `order` applies only to later timeouts.",
                        ),
                        "later": _described(
                            {"type": "array", "items": _CHOSEN_TIMEOUT},
                            "Exceptions to `order`: the length of the timeout that a server draws in "
                            "the millisecond `at`.",
                        ),
                        "for": _described(
                            _TEXT,
                            "How long this order lasts, from the beginning of the test. After that, the "
                            "order is random.",
                        ),
                    },
                    required=["order", "for"],
                ),
                "The order in which servers time out, such as {order: [2, 0, 1], for: 3s}. To get "
                "this order, raftkit always gives the lowest random numbers to the first server in "
                "the list. The last server gets the highest numbers. With `first` and `later`, single "
                "timeouts get their shortest, middle or longest length. Default: random.",
            ),
            "schedule": _described(
                {"type": "integer", "minimum": 1, "maximum": SCHEDULE},
                "The version of raftkit's scheduler, which decides when threads run. In version 1, code "
                "takes no time. In version 2, threads are sometimes late. Default: the value of the "
                "option --schedule. If the test has the field `deviations`, the default is 1.",
            ),
            "slow_places": _described(
                {"type": "boolean"},
                "With `true`, three seeds in four make some places in the implementation's code slow, until "
                "the step `heal`, and for at most 10 s. This needs schedule 4, and a Raft in Go or Python. "
                "Default: the suite's field `slow_places`.",
            ),
            "background": _described(
                {"type": "array", "minItems": 1, "items": {"$ref": "#/$defs/fault"}},
                "Faults that happen while the steps run, until the step `heal`. Faults with `for:` happen "
                "again and again, each after its `pause`. To target a fault at an unusual moment, give "
                f"it the field `at`. {AT.doc}",
            ),
            "must_bite": _described(
                {"enum": list(get_args(Share))},
                "With `each`, every fault must have an effect. With `any`, at least one fault must "
                "have an effect. Otherwise the test proves nothing: it is vacuous. Default: `each`.",
            ),
            "must_happen": _described(
                {"type": "array", "minItems": 1, "items": _facts()},
                "Facts that must happen during the test. If one of them does not happen, the test "
                "proves nothing: it is vacuous.",
            ),
            "ruled_out_by": _described(
                {"type": "array", "minItems": 1, "items": _facts()},
                "If one of these facts happens, the result is *not applicable* instead of *vacuous*. Such a fact "
                "shows that the implementation's design avoids the situation that the test is about. This design can "
                "be correct.",
            ),
            "not_judged_by": _described(
                {"type": "array", "minItems": 1, "items": _oracles()},
                "Oracles that do not check this test, because even a correct implementation breaks "
                "their rules in this test.",
            ),
            "judged_by": _described(
                {"enum": list(get_args(Judgement))},
                "What can make the test fail. With `all`, every check can make it fail. With "
                "`safety`, it fails only if a safety rule of Raft is broken, or if the code itself "
                "has an error, such as an exception or a deadlock. If any other check fails, the "
                "result is then *vacuous* instead of *failed*. Default: `all`.",
            ),
            "steps": _described(_STEPS, "The steps of the test, in order."),
        },
        required=["servers", "steps"],
    )


def _facts() -> Schema:
    return {"oneOf": [{"const": name, "description": _sentence(explain_fact(name))} for name in FACTS]}


def _oracles() -> Schema:
    return {"oneOf": [{"const": name, "description": _sentence(describe_oracle(name))} for name in ORACLES]}


def _sentence(text: str) -> str:
    return f"{text[0].upper()}{text[1:]}."


def _step(cls: type[Step]) -> Schema:
    """A step is a mapping with its name; its other fields stand beside the name or behind it."""
    known = specs(cls)
    fields = object_schema(cls)["properties"]
    if cls.beside:
        properties = {cls.name if name == cls.main else name: field for name, field in fields.items()}
        required = [cls.name if name == cls.main else name for name, (_, needed) in known.items() if needed]
    else:
        properties = {cls.name: _value(cls, fields)}
        required = [cls.name]
    return {"description": sentence(cls), **_object(properties, required=required)}


def _fault(cls: type[Step]) -> Schema:
    """A fault under ``background:`` is its step, with a pause beside it."""
    schema = _step(cls)
    pause = _described(PAUSE.schema(), f"{PAUSE.doc} Default: {PAUSE.default}.")
    return {
        **schema,
        "properties": {**schema["properties"], "pause": pause, "at": _described(AT.schema(), AT.doc)},
    }


def _value(cls: type[Step], fields: Schema) -> Schema:
    if not cls.main:
        return object_schema(cls)
    if specs(cls)[cls.main][0].takes_mapping:
        main: Schema = fields[cls.main]
        return main
    return {"anyOf": [fields[cls.main], object_schema(cls)]}


def _bare() -> Schema:
    """Steps that need no field may stand as a word alone."""
    names = [name for name, cls in STEPS.items() if not any(needed for _, needed in specs(cls).values())]
    return {"enum": names, "description": "A step without fields."}


def _object(properties: Schema, *, required: list[str]) -> Schema:
    return {"type": "object", "properties": properties, "required": required, "additionalProperties": False}


def _described(schema: Schema, text: str) -> Schema:
    return {**schema, "description": text}
