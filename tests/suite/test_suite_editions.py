"""A suite may say how its tests differ in some editions of the course."""

import pytest

from raftkit.commands.shrink.suite_tree import isolate_test
from raftkit.errors import SuiteError
from raftkit.suite import load_suite

SUITE = "part: 2B\ntests:\n  TestMine: {servers: 3, steps: [check_one_leader]}\neditions: "


def test_the_fields_of_a_year_replace_those_of_the_test(tmp_path):
    file = tmp_path / "mine.yaml"
    file.write_text(SUITE + "{2016..2018: {TestMine: {servers: 5}}, 2021: {TestMine: {network: unreliable}}}")
    (test,) = load_suite(file).tests
    found = [(test.in_year(year).servers, test.in_year(year).network) for year in (2016, 2018, 2020, 2021)]
    assert found == [(5, "reliable"), (5, "reliable"), (3, "reliable"), (3, "unreliable")]

    # A shrunk suite must have the test that has failed.
    trees = [isolate_test(test.in_year(year)) for year in (2018, 2020)]
    assert [tree["tests"]["TestMine"]["servers"] for tree in trees] == ["5", "3"]
    assert not any("editions" in tree for tree in trees)


@pytest.mark.parametrize(
    "editions",
    [
        "[2021]",
        "{old: {TestMine: {}}}",
        "{2022..2021: {TestMine: {}}}",
        "{2021: {TestOther: {}}}",
        "{2021: {TestMine: 5}}",
        "{2021: {TestMine: {servers: 0}}}",
    ],
)
def test_a_mistake_is_found_before_any_run(editions):
    with pytest.raises(SuiteError) as raised:
        load_suite("mine.yaml", text=(SUITE + editions).encode())
    assert raised.value.line == 4
