"""The field ``seeds`` of a test."""

import pytest

from raftkit.commands.shrink.suite_tree import isolate_test, suite_text, the_test, with_seeds
from raftkit.errors import SuiteError
from raftkit.suite import describe_test, load_suite

SUITE = "part: mine\ntests:\n  TestMine:\n    servers: 3\n    steps: [check_one_leader]\n"


def load(more: str):
    return load_suite("mine.yaml", text=(SUITE + more).encode()).tests


@pytest.mark.parametrize("seeds", [[7], [19, 0, 2**63 - 1], list(range(100))])
def test_seeds_are_read_in_their_order(seeds):
    (test,) = load(f"    seeds: {seeds}")
    assert test.seeds == tuple(seeds)
    assert "pinned seed" in describe_test(test)


def test_a_test_has_none_by_default():
    (test,) = load("")
    assert test.seeds == ()
    assert "pinned" not in describe_test(test)


@pytest.mark.parametrize(
    "value",
    [
        "7",
        "1..5",
        "[]",
        "[-1]",
        "[1.5]",
        "['7']",
        "[[7]]",
        "[x]",
        f"[{2**63}]",
        "[7, 07]",
        str(list(range(101))),
    ],
)
def test_a_wrong_value_is_refused_with_its_line(value):
    with pytest.raises(SuiteError) as raised:
        load(f"    seeds: {value}")
    assert raised.value.line == 6


def test_an_edition_cannot_change_them():
    with pytest.raises(SuiteError) as raised:
        load("editions: {2021: {TestMine: {seeds: [7]}}}")
    assert raised.value.line == 6


def test_each_test_of_a_draw_has_them():
    tests = load("    seeds: [7]\n    draw: {network: [reliable, steady]}\n    network: $network")
    assert [test.seeds for test in tests] == [(7,), (7,)]


def test_a_test_that_is_shrunk_again_gets_new_ones(tmp_path):
    path = tmp_path / "mine.yaml"
    path.write_text(SUITE + "    seeds: [7]")
    tree = isolate_test(load_suite(path).tests[0])
    assert "seeds" not in the_test(tree)
    text = suite_text(with_seeds(tree, [9, 2]))
    assert load_suite("new.yaml", text=text.encode()).tests[0].seeds == (9, 2)
