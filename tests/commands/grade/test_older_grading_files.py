"""Files of a grading that only an early release wrote, and that no stored grading has."""

import json

import pytest

from raftkit.commands.grade.execution.fingerprint import GradeError, read_fingerprint
from raftkit.commands.grade.execution.journal import read_journal
from raftkit.errors import Refusal
from raftkit.stored.decisions import upgrade_record
from raftkit.stored.grading import FORMAT


def test_a_refusal_in_words_gets_its_fields_and_a_cut_line_is_skipped(tmp_path):
    refusals = ["raft.py cannot be imported: No module named 'numpy'", "no Raft\n  found      b.py\n   c.py"]
    lines = [json.dumps({"student": "ada", "submission": "0", "refused": text}) for text in refusals]
    (tmp_path / "journal.jsonl").write_text("\n".join([lines[0], lines[1][:20], "[]", lines[1]]))
    found = [(entry.refusal, entry.found, entry.schedule) for entry in read_journal(tmp_path)]
    assert found == [(Refusal.MISSING_MODULE, "", 1), (Refusal.OTHER, "b.py", 1)]


def test_a_line_of_1_4_0_for_the_whole_class_covers_only_its_share():
    lines = {"whole class; copy": ["bcd of ada", "fgh of bob"], "ada; minus: 1": ["bcd"]}
    assert upgrade_record({"lines": lines}, {"ada"})["covered"] == {"whole class; copy": [["bcd of ada"]]}


def test_a_newer_format_is_refused(tmp_path):
    (tmp_path / "asked.json").write_text(json.dumps({"format": FORMAT + 1}))
    with pytest.raises(GradeError, match="update raftkit"):
        read_fingerprint(tmp_path)
