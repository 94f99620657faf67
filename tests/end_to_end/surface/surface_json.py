"""The fields of all JSON that raftkit writes: of reports made from examples, and of the types that it stores."""

import dataclasses
import json
import tempfile
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import msgspec
from msgspec import inspect
from msgspec.structs import replace

from raftkit.commands.bisect.run import Bisect
from raftkit.commands.bisect.summary import bisect_report
from raftkit.commands.grade.execution.fingerprint import ResumeFingerprint as GradingAsked
from raftkit.commands.grade.execution.journal import JournalEntry
from raftkit.commands.grade.gradebook import Gradebook, StudentGrade, Visibility
from raftkit.commands.grade.gradescope_autograder import results_so_far
from raftkit.commands.stress.command import stress_report
from raftkit.commands.zoo.columns import COLUMNS
from raftkit.commands.zoo.matrix import KillMatrix, cell
from raftkit.commands.zoo.mutants import Mutant
from raftkit.commands.zoo.run_journal import MutantTestRun
from raftkit.model import BehaviourWarning, Result, Verdict
from raftkit.report.ending import CommandEnding
from raftkit.report.files.json_report import encode_test, json_report
from raftkit.report.reported_result import ReportedResult
from raftkit.runner.repeating.recipe import Recipe
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.journal import JOURNAL_FILE, Entry, Journal
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.trace import Event

Tree = dict[str, "Tree"]
"""Words, and the words below each; the last ones have none."""


def words(names: Iterable[str]) -> Tree:
    """Words with nothing below them."""
    return {str(name): {} for name in names}


def json_fields() -> Tree:
    """The fields of each file, by the command that writes it; ``x`` stands for names that are data."""
    with tempfile.TemporaryDirectory() as folder:
        book = _book(Path(folder))
        stress, bisect = stress_report(book), bisect_report(Bisect(book, ("x", "y"), neighbours=1))
        book.write_run()
        stress_run = json.loads((book.folder / "run.json").read_bytes())
    run = _run()
    return {
        "test --json": fields(run),
        "test result.json": words(["schema_version"]) | fields(run["tests"]) | {"recipe": typed(Recipe)},
        "stress --json": fields(stress),
        "stress run.json": fields(stress_run),
        "stress stress.json": typed(BatchSpec),
        "stress journal.jsonl": typed(Entry),
        "bisect --json": fields(bisect),
        "zoo --json": fields(_matrix().as_json()),
        "zoo zoo.jsonl": typed(MutantTestRun),
        "grade grades.json": typed(Gradebook),
        "grade results.json": fields(results_so_far(_student(), 1, 1, ["x"])),
        "grade asked.json": typed(GradingAsked),
        "grade journal.jsonl": typed(JournalEntry),
    }


def event_fields() -> Tree:
    """The fields of each event in a trace."""
    events = [
        typed(event) | {"event": words([event.__struct_config__.tag])} for event in Event.__subclasses__()
    ]
    return {name: event for event in events for name in event.pop("event") if name}


def fields(value: Any) -> Tree:
    """The keys of a JSON value, and of what is below; a list has those of all its members."""
    found: Tree = {}
    if isinstance(value, dict):
        found = {key: fields(below) for key, below in value.items()}
    elif isinstance(value, list | tuple):
        for each in value:
            _add(found, fields(each))
    return found


def _add(tree: Tree, more: Tree) -> None:
    for key, below in more.items():
        _add(tree.setdefault(key, {}), below)


# --- examples ---


def typed(kind: Any) -> Tree:
    """The fields of a type."""
    return fields(msgspec.to_builtins(example(kind)))


def example(kind: Any) -> Any:
    """Something of a type, with all its fields: each text is ``x``, each number 2, each choice the last."""
    return msgspec.convert(_data(inspect.type_info(kind)), kind)


def _data(info: Any) -> Any:
    match info:
        case inspect.StructType() | inspect.DataclassType():
            tag = {info.tag_field: info.tag} if getattr(info, "tag", None) is not None else {}
            return tag | {field.encode_name: _data(field.type) for field in info.fields}
        case inspect.UnionType():
            return _data(next(each for each in info.types if not isinstance(each, inspect.NoneType)))
        case inspect.VarTupleType() | inspect.ListType():
            return [_data(info.item_type)]
        case inspect.TupleType():
            return [_data(each) for each in info.item_types]
        case inspect.NamedTupleType():
            return [_data(field.type) for field in info.fields]
        case inspect.DictType():
            return {}
        case inspect.EnumType():
            return list(info.cls)[-1].value
        case inspect.BoolType():
            return True
        case inspect.StrType() | inspect.AnyType():
            return "x"
        case _:
            return 2  # no field's default, which would be left out


def _run() -> Any:
    record = ReportedResult(result=example(Result), repeat="x", folder="x")
    report = json_report(
        implementation="x",
        seeds=[1],
        ending=dataclasses.replace(
            CommandEnding.of([record.result]), go_test_refusal=example(BehaviourWarning)
        ),
        wall_seconds=1.0,
        results=[record.result],
        tests=[encode_test(record)],
    )
    return json.loads(report)


def _book(folder: Path) -> RunProgress:
    """Two versions: one seed is fixed, one broke, one fails still, and so do neighbours."""
    asked = replace(example(BatchSpec), seeds=Seeds(listed=(1, 2, 3)))
    asked = replace(asked, versions=asked.versions * 2)
    journal = Journal(folder / JOURNAL_FILE)
    failed, passed = Verdict.FAILED, Verdict.PASSED
    for seed, verdicts in enumerate([(failed, passed), (passed, failed), (failed, failed)], 1):
        for version, verdict in enumerate(verdicts):
            for salt in (0, 1):
                run = replace(example(Entry), seed=seed, verdict=verdict, version=version, salt=salt)
                journal.append(run if verdict is failed else replace(run, broke=None))
    journal.close()
    book = RunProgress(folder, asked, jobs=1)
    book.resume()
    return book


def _matrix() -> KillMatrix:
    """One mutant, convicted."""
    mutant = Mutant(path=Path("x.py"), caught={})
    killed = cell([replace(example(MutantTestRun), verdict=Verdict.FAILED)])
    return KillMatrix(
        mutants=[mutant], columns=(COLUMNS["lab"],), control=None, cells={(mutant.name, "lab"): killed}
    )


def _student() -> StudentGrade:
    """Who sees one test, and not another."""
    student = example(StudentGrade)
    return replace(student, tests=(*student.tests, replace(student.tests[0], sees=Visibility.ALL)))
