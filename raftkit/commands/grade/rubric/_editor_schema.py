"""The JSON schema of rubrics, by which editors complete and check. ``make schema`` writes it.

It knows shapes and words; whether points add up and suites exist, only the reader knows (``reader``).
"""

import json
from pathlib import Path
from typing import Any

from raftkit.commands.grade.gradebook import Visibility
from raftkit.commands.grade.rubric.reader import FIELDS, MOST_POINTS, MOST_SEEDS, PART_FIELDS, TEST_FIELDS

FILE = Path(__file__).parents[4] / "docs" / "rubric.schema.json"
Schema = dict[str, Any]

_PERCENT: Schema = {"type": "string", "pattern": r"^\d{1,3}(\.\d{1,3})?\s?%$"}
_POINTS: Schema = {
    "type": "number",
    "minimum": 0,
    "maximum": MOST_POINTS,
    "description": "Points, such as 20 or 7.5.",
}
_FIELD: dict[str, Schema] = {
    "title": {"type": "string", "description": "The assignment's title."},
    "seeds": {
        "description": "The seeds, as a number, a range or a list. 5 means the seeds 1 to 5. 1000..1019 is a range, "
        "and 7,9 is a list.",
        "anyOf": [
            {"type": "integer", "minimum": 1, "maximum": MOST_SEEDS},
            {"type": "string", "pattern": r"^\d+(\.\.\d+)?(,\d+(\.\.\d+)?)*$"},
            {"type": "array", "minItems": 1, "items": {"type": ["integer", "string"]}},
        ],
    },
    "points_for": {
        "description": "How a test's runs earn points. rate: in proportion to the passed runs. "
        "all: only if all runs pass. "
        "Or thresholds, such as {90%: 50%, 100%: 100%}. Default: rate.",
        "anyOf": [
            {"enum": ["rate", "all"]},
            {
                "type": "object",
                "minProperties": 1,
                "propertyNames": {"pattern": _PERCENT["pattern"]},
                "additionalProperties": _PERCENT,
            },
        ],
    },
    "students_see": {"enum": [*Visibility], "description": "What a student sees of a test. Default: all."},
    "apart": {"type": "boolean", "description": "Whether each server has its own process. Default: true."},
    "calm": {
        "type": "boolean",
        "description": "Whether the course's tests run as on an idle machine. With false, "
        "raftkit sometimes delays goroutines, which exposes more bugs. Default: true.",
    },
    "schedule": {
        "type": "integer",
        "minimum": 1,
        "description": "Make no run unless raftkit has this simulator version, so that an upgrade cannot change "
        "a grade. A finished grading run of that version still takes new decisions.",
    },
    "deadline": {
        "type": "string",
        "pattern": r"^\d{4}-\d\d-\d\d[ T]\d\d:\d\d( [+-]\d\d:?\d\d)?$",
        "description": "The deadline: 2026-09-24 23:59 in the course system's time zone, or 2026-09-24 23:59 +0200.",
    },
    "late": {
        **_PERCENT,
        "description": "The deduction for each late day, such as 10%. One minute late counts as a day.",
    },
    "limits": {
        "type": "object",
        "description": "The limits of a run, and of all tests together.",
        "additionalProperties": False,
        "properties": {
            "test": {"type": "string", "description": "The limit on a run's virtual time, such as 120s."},
            "total": {
                "type": "string",
                "description": "The limit on the total virtual time of all tests with one seed, such as 600s. "
                "Without this key, a slow submission is reported but loses no points.",
            },
            "cpu": {"type": "string", "description": "The limit on a run's CPU time, such as 120s."},
            "memory": {"type": "string", "description": "The limit on a run's memory, such as 1GiB."},
        },
    },
    "points": _POINTS,
    "scale_to": {
        **_POINTS,
        "minimum": 0.01,
        "description": "The maximum points in the course system, such as 100. Only the import files change.",
    },
    "tests_from": {
        "type": "string",
        "description": "The folder with your copy of the course's repository. "
        "raftkit grades with its Go tests. Default: raftkit, "
        "for raftkit's own tests.",
    },
    "solution": {
        "type": "string",
        "description": "The folder or file with your own solution. "
        "Grading begins only if this solution gets all points.",
    },
    "lab": {
        "type": "string",
        "description": "With the course's tests, the lab of this part, such as kvraft.",
    },
    "suite": {
        "type": "string",
        "description": "The file of your own suite, in the folder of the rubric. Default: "
        "raftkit's suite with the same name as this part, such as 2A.",
    },
}


def schema() -> Schema:
    """Make the schema, draft 2020-12."""
    test = {"anyOf": [_POINTS, _object(TEST_FIELDS, {})]}
    tests = _named(test, "Tests with their own points or rules. The other tests share the remaining points.")
    some = {
        "type": "array",
        "minItems": 1,
        "items": {"type": "string"},
        "description": "Only these tests run.",
    }
    tests = {"anyOf": [tests, some]}
    part = {"anyOf": [_POINTS, _object(PART_FIELDS, {"tests": tests}, required=["points"])]}
    parts = _named(part, "Parts of the lab, tests, or your own suites, with their points.")
    return {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "A raftkit rubric",
        "description": "Which tests run, and how many points they give. `raftkit docs grading` explains rubrics.",
        **_object(FIELDS, {"parts": parts}, required=["seeds", "parts"]),
    }


def rendered() -> str:
    """Give the schema as it stands in its file."""
    return json.dumps(schema(), indent=1, ensure_ascii=False) + "\n"


def _object(names: tuple[str, ...], others: Schema, *, required: list[str] | None = None) -> Schema:
    fields = {name: others[name] if name in others else _FIELD[name] for name in names}
    return {"type": "object", "additionalProperties": False, "properties": fields, "required": required or []}


def _named(one: Schema, text: str) -> Schema:
    return {"type": "object", "minProperties": 1, "additionalProperties": one, "description": text}


if __name__ == "__main__":
    FILE.write_text(rendered())
