"""The JSON schema of suites, made from the code's own types: editors complete and check by it.

The schema knows shapes and words; whether a variable exists and an expression makes sense, only
``load_suite`` knows.
"""

import json
from typing import Any, get_args

from raftkit.model import NEEDS, TIMEOUT_LENGTHS
from raftkit.model.metrics import METRICS
from raftkit.oracles import FACTS, ORACLES, describe_oracle, explain_fact
from raftkit.suite._background_faults import AT, PAUSE
from raftkit.suite._draw import MAX_VALUES
from raftkit.suite._field_types import MAX_TEXT, Schema, object_schema, specs
from raftkit.suite._loader import MAX_COST, MAX_SERVERS, MAX_SNAPSHOT_BYTES
from raftkit.suite._model import HandlerPace, Judgement, NetworkKind, ServiceKind, Share
from raftkit.suite._step import STEPS, Step, sentence
from raftkit.suite._test_fields import MAX_CLERKS, MAX_PINNED_SEEDS
from raftkit.suite.steps import FaultStep
from raftkit.support.option_values import SEED_BOUND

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
                    "The tests that get injected pauses: `true` for all, or a list of names. A test's own "
                    "`slow_places` overrides this. Default: `false`.",
                ),
                "other_sizes": _described(
                    {
                        "type": "object",
                        "additionalProperties": _object(
                            {"servers": _SIZES, "steps": _STEPS}, required=["servers"]
                        ),
                    },
                    "For apps with a fixed `cluster_size`: each test's other allowed numbers of `servers`, and "
                    "its `steps` for those sizes if they differ.",
                ),
                "editions": _described(
                    {
                        "type": "object",
                        "minProperties": 1,
                        "additionalProperties": {
                            "type": "object",
                            "additionalProperties": {"type": "object"},
                        },
                    },
                    "For Go labs of a year, or of a range such as 2025..2026: the fields in which each test differs.",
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
            "title": _described(_TEXT, "The title in reports."),
            "source": _described(_TEXT, "The section of the Raft paper that this test checks."),
            "draw": _described(
                _DRAW,
                "Settings that the seed picks at random, such as `size: [3, 5, 7]`. Use a setting in place of a "
                f"whole value: `servers: $size`. Each setting has up to {MAX_VALUES} choices: a list of words, "
                "or a mapping from names to any values. If `$name` is a list item and its value is a list, the "
                "value's items are inserted there. A choice may refer to an earlier setting whose choices are "
                "words. raftkit makes as many numbered variants of the test as the longest setting has choices, "
                "and the seed distributes the choices among them. Reports list all choices except `none`.",
            ),
            "servers": _described(
                {"type": "integer", "minimum": 1, "maximum": MAX_SERVERS},
                f"The cluster size, 1 to {MAX_SERVERS}.",
            ),
            "network": _described(
                {"enum": list(get_args(NetworkKind))},
                "The initial network: `reliable` (default), `unreliable`, or `steady` (reliable, with 275 µs "
                "per message).",
            ),
            "service": _described(
                {"enum": list(get_args(ServiceKind))},
                "The service's snapshots: `plain` (none; default), `snapshotting` (every ten entries), "
                "`staggered` (the same, at different indexes on each server), or `slow` (staggered, and one "
                "server at a time waits 250 ms after some entries).",
            ),
            "snapshot_every": _described(
                {"anyOf": [{"type": "integer", "minimum": 1}, {"const": "never"}]},
                "Entries between snapshots, instead of ten. With a number, `service` defaults to `staggered`.",
            ),
            "largest_snapshot": _described(
                {"type": "integer", "minimum": 1, "maximum": MAX_SNAPSHOT_BYTES},
                "Pads each snapshot to a random size, up to about this many bytes. Each order of magnitude is "
                "equally likely. Default: no padding.",
            ),
            "clerks": _described(
                {"type": "integer", "minimum": 1, "maximum": MAX_CLERKS},
                f"Tests a key/value service, with 1 to {MAX_CLERKS} clerks (clients). Steps that send commands "
                "to Raft, such as `agree`, are then not allowed. An RPC to an unreachable server fails within "
                "100 ms.",
            ),
            "max_raft_state": _described(
                {"type": "integer", "minimum": -1, "not": {"const": 0}},
                "With `clerks`: the service takes a snapshot when the persisted Raft state nears this many "
                "bytes. Default: -1 (never).",
            ),
            "handlers": _described(
                {"enum": list(get_args(HandlerPace))},
                "With `clerks`: `slow` makes every third accepted `start()` return 40 ms late, and delays the "
                "caller's next lock by another 40 ms. A command can then be applied before its handler waits. "
                "Default: `usual`.",
            ),
            "voters": _described(
                {
                    "type": "array",
                    "minItems": 1,
                    "uniqueItems": True,
                    "items": {"type": "integer", "minimum": 0},
                },
                "The initial voters, for tests of membership changes (needs `members`). The other servers run "
                "as non-members. Steps that wait for servers count only current members.",
            ),
            "needs": _described(
                {"type": "array", "minItems": 1, "items": {"enum": list(NEEDS)}},
                "Optional features that the test needs; without one, it is *not applicable*. Steps that call "
                "`read_index` or `transfer_leadership` imply their feature. "
                + " ".join(f"`{name}`: {text}." for name, (text, _) in NEEDS.items()),
            ),
            "cost": _described(
                cost,
                "CPU time relative to an ordinary test. With three or more parallel jobs, costly tests may "
                "start earlier. Default: 1.",
            ),
            "deviations": _described(
                {"type": "integer", "minimum": 0},
                "How many times the seed picks the next thread. Afterwards, threads run in the order in which "
                "they become ready. Default: no limit.",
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
                            "Exceptions to `order`: the length of the timeout that a server picks in the "
                            "millisecond `at`.",
                        ),
                        "for": _described(
                            _TEXT,
                            "How long this order lasts, from the beginning of the test. After that, the "
                            "order is random.",
                        ),
                    },
                    required=["order", "for"],
                ),
                "The order in which servers time out, such as `{order: [2, 0, 1], for: 3s}`: earlier servers "
                "get lower random numbers. `first` and `later` set single timeouts to their shortest, middle or "
                "longest length. Default: random.",
            ),
            "delays": _described(
                {"type": "boolean"},
                "With `false`, code takes no time, all clocks agree, no pause is injected, and only the test's "
                "own faults delay or duplicate a message. Default: `true`; but `false` with `schedule: 1`, and "
                "in a test that has `deviations` and no `schedule`.",
            ),
            "seeds": _described(
                {
                    "type": "array",
                    "minItems": 1,
                    "maxItems": MAX_PINNED_SEEDS,
                    "uniqueItems": True,
                    "items": {"type": "integer", "minimum": 0, "maximum": SEED_BOUND - 1},
                },
                f"Up to {MAX_PINNED_SEEDS} pinned seeds, such as `[7, 19]`. `raftkit test`, `raftkit stress` and "
                "pytest run them beside their random seeds, unless you give `--seed` or `--seeds`. `shrink` and "
                "`explore` write them.",
            ),
            "schedule": _described(
                {"type": "integer", "minimum": 1},
                "The simulator version with which the test's seeds were found. `shrink` writes it. With another "
                "version, the test runs all the same, and raftkit notes that its seeds give other runs.",
            ),
            "slow_places": _described(
                {"type": "boolean"},
                "With `true`, three seeds in four inject pauses into Go or Python code, until `heal` and for at "
                "most 10 s. A test without delays has none. Default: the suite's `slow_places`.",
            ),
            "background": _described(
                {"type": "array", "minItems": 1, "items": {"$ref": "#/$defs/fault"}},
                "Faults that happen while the steps run, until `heal`. Faults with `for` repeat, each after its "
                f"`pause`. A fault's field `at` targets unusual moments. {AT.doc}",
            ),
            "must_bite": _described(
                {"enum": list(get_args(Share))},
                "With `each` (default), every fault must take effect; with `any`, at least one. Otherwise the "
                "run is *vacuous*: it proves nothing.",
            ),
            "must_happen": _described(
                {"type": "array", "minItems": 1, "items": _facts()},
                "Facts that must happen, or the run is vacuous.",
            ),
            "ruled_out_by": _described(
                {"type": "array", "minItems": 1, "items": _facts()},
                "If one of these facts happens, a vacuous run is reported as *not applicable*: the Raft's "
                "design avoids the tested situation.",
            ),
            "not_judged_by": _described(
                {"type": "array", "minItems": 1, "items": _oracles()},
                "Oracles to turn off, because even a correct Raft violates them in this test.",
            ),
            "judged_by": _described(
                {"enum": list(get_args(Judgement))},
                "With `all` (default), any check can fail the test. With `safety`, only safety violations and "
                "errors in the code (exceptions, deadlocks) can; other failed checks make the run vacuous.",
            ),
            "measures": _described(
                {"type": "array", "minItems": 1, "items": {"enum": list(METRICS)}},
                "The [metrics](perf.md#metrics) that `raftkit perf` takes from this test. Default: all.",
            ),
            "steps": _described(_STEPS, "The steps, in order."),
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
