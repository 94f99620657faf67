"""A test with ``draw`` becomes ordinary tests, whose values the seed deals out."""

from collections import Counter
from random import Random

import pytest

from raftkit.commands.shrink.suite_tree import isolate_test, the_test
from raftkit.errors import SuiteError
from raftkit.suite import describe_test, find_tests, load_drawn, load_suite, suites_dir

SUITE = """
part: mine
tests:
  TestPlain: {servers: 1, steps: [sleep: 1ms]}
  TestDrawn:
    draw:
      servers: [3, 3, 5, 7]
      lasts: [10ms, 1min]
      fault:
        none: []
        pause: {freeze: {servers: 0, for: $lasts}}
    servers: $servers
    background: [$fault]
    steps: [sleep: $lasts]
"""


@pytest.fixture
def path(tmp_path):
    (tmp_path / "my.yaml").write_text(SUITE)
    return tmp_path / "my.yaml"


def drawn(path, seed):
    return [load_drawn(test, seed) for test in load_suite(path).tests[1:]]


def test_each_seed_deals_every_value(path):
    for seed in range(20):
        tests = drawn(path, seed)
        assert [test.id for test in tests] == ["TestDrawn1", "TestDrawn2", "TestDrawn3", "TestDrawn4"]
        assert Counter(test.servers for test in tests) == {3: 2, 5: 1, 7: 1}
        assert sorted(len(test.background) for test in tests) == [0, 0, 1, 1]


def test_seeds_combine_the_values_differently_and_repeatably(path):
    texts = {test.drawn for seed in range(20) for test in drawn(path, seed)}
    assert len(texts) == 3 * 2 * 2
    assert {"servers: 7, lasts: 1min, fault: pause", "servers: 3, lasts: 10ms"} <= texts
    assert drawn(path, 9) == drawn(path, 9)


def test_an_ordinary_test_is_the_same_for_all_seeds(path):
    plain, first, *_ = load_suite(path).tests
    assert load_drawn(plain, 7) is plain
    assert (plain.drawn, plain.draws, first.draws) == ("", False, True)
    assert first.drawn in describe_test(first)


def test_shrinking_begins_with_what_the_seed_has_drawn(path):
    for seed in range(5):
        test = drawn(path, seed)[2]
        body = the_test(isolate_test(test, seed))
        assert (body["servers"], "background" in body) == (str(test.servers), bool(test.background))
        assert "draw" not in body


@pytest.mark.parametrize(
    ("old", "new", "line", "words"),
    [
        ("servers: $servers", "servers: $server", 12, "not a `draw` setting"),
        ("[3, 3, 5, 7]", "[3, 100]", 7, "1 to 99"),
        ("[3, 3, 5, 7]", "[]", 7, "1 to 32 values"),
        ("[3, 3, 5, 7]", str([3] * 33), 7, "1 to 32 values"),
        ("[3, 3, 5, 7]", "3", 7, "1 to 32 values"),
        ("[3, 3, 5, 7]", "[[3]]", 7, "short name"),
        ("[3, 3, 5, 7]", '["\\e[2J"]', 7, "short name"),
        ("      lasts:", "      Lasts:", 8, "name of a setting"),
        ("for: $lasts", "for: $fault", 11, "not a `draw` setting"),
        ("TestPlain", "TestDrawn2", 5, "another test"),
    ],
)
def test_a_mistake_is_refused_at_its_line(old, new, line, words):
    with pytest.raises(SuiteError, match=words) as refusal:
        load_suite("my.yaml", text=SUITE.replace(old, new).encode())
    assert refusal.value.line == line


@pytest.mark.slow
def test_a_large_value_that_is_used_often_is_refused():
    many = ", ".join(["heal"] * 1000)
    text = f"{{part: x, tests: {{T: {{draw: {{a: {{b: [{many}]}}}}, servers: 1, steps: [{many.replace('heal', '$a')}]}}}}}}"
    with pytest.raises(SuiteError, match="more than 200,000"):
        load_suite("my.yaml", text=text.encode())


@pytest.mark.slow
def test_a_damaged_suite_loads_or_is_refused():
    random, ends = Random(1), Counter()
    for _ in range(300):
        at = random.randrange(len(SUITE))
        text = (
            SUITE[:at]
            + random.choice(["", "$", "$fault", "[]", "{}", "3"])
            + SUITE[at + random.randrange(4) :]
        )
        try:
            ends[bool(load_suite("my.yaml", text=text.encode()).tests)] += 1
        except SuiteError:
            ends["refused"] += 1
    assert ends.keys() == {True, "refused"}


@pytest.mark.slow
@pytest.mark.parametrize(("name", "numbers"), [("TestSwarm", "12345678"), ("swarm::TestSwarm2", "2")])
def test_the_name_without_a_number_means_all_drawn_tests(name, numbers):
    assert [test.id for test in find_tests([name], suites_dir=suites_dir())] == [
        f"TestSwarm{n}" for n in numbers
    ]


def one_test(fields):
    return load_suite("my.yaml", text=f"{{part: x, tests: {{T: {{servers: 3, {fields}}}}}}}".encode()).tests[
        0
    ]


def test_steps_under_if_offered_do_not_need_that_part():
    steps = "[{read: 0}, {transfer_leadership: {server: 0, to: 1}}]"
    assert one_test(f"steps: {steps}").needs == ("reads", "transfer")
    assert one_test(f"steps: [{{if_offered: reads, steps: {steps}}}]").needs == ("transfer",)


def test_snapshot_every_chooses_the_service():
    assert one_test("snapshot_every: 2, steps: [heal]").service == "staggered"
    assert one_test("snapshot_every: never, steps: [heal]").service == "plain"
    for wrong in ("0", "2, service: plain", "never, service: slow"):
        with pytest.raises(SuiteError):
            one_test(f"snapshot_every: {wrong}, steps: [heal]")


@pytest.mark.parametrize(
    ("fields", "words"),
    [
        ("largest_snapshot: 5000", "needs a service that takes snapshots"),
        ("snapshot_every: 2, largest_snapshot: 0", "expected 1 to"),
        ("snapshot_every: 2, largest_snapshot: 4000001", "expected 1 to"),
    ],
)
def test_largest_snapshot_needs_snapshots_and_has_a_limit(fields, words):
    assert one_test("snapshot_every: 2, largest_snapshot: 5000, steps: [heal]").largest_snapshot == 5000
    with pytest.raises(SuiteError, match=words):
        one_test(f"{fields}, steps: [heal]")
