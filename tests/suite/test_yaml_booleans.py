"""Suites and rubrics take true and false as YAML spells them."""

import pytest
import yaml

from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.errors import SuiteError
from raftkit.suite import load_suite
from raftkit.suite.expressions import Name


def loaded(steps, more=""):
    text = f"part: mine\ntests:\n  TestMine: {{servers: 3, steps: [{steps}], {more}}}"
    return load_suite("mine.yaml", text=text.encode()).tests[0]


def agree(retry):
    return f"{{agree: {{command: 1, servers: all, retry: {retry}}}}}"


@pytest.mark.parametrize("word", ["True", "FALSE", "yes", "No", "ON", "off"])
def test_each_spelling_means_what_it_does_in_yaml(tmp_path, word):
    test = loaded(agree(word), f"slow_places: {word}, title: {word}")
    (tmp_path / "rubric.yaml").write_text(f"seeds: 1\napart: {word}\nparts: {{2A: 1}}")
    values = {test.steps[0].retry.node.value, test.slow_places, load_rubric(tmp_path / "rubric.yaml").apart}
    assert (values, test.title) == ({yaml.safe_load(word)}, word)


@pytest.mark.parametrize(
    "first", ["{let: {off: true}}", "{start: {server: 0, command: 1, save_accepted: off}}"]
)
def test_a_variable_with_such_a_name_stays_one(first):
    assert isinstance(loaded(f"{first}, {agree('off')}").steps[1].retry.node, Name)


def test_within_an_expression_the_advice_is_the_small_word():
    with pytest.raises(SuiteError, match="write `false`"):
        loaded(agree("not False"))
