"""The search for what a defect needs, with a bug that is a function of the test and the seed."""

from concurrent.futures import Future
from random import Random

import pytest

from raftkit.commands.shrink.candidate_check import ShrinkTarget, failure_key
from raftkit.commands.shrink.passes import is_valid
from raftkit.commands.shrink.search import Candidate
from raftkit.commands.shrink.size import servers_of
from raftkit.commands.shrink.suite_tree import isolate_test, suite_text
from raftkit.commands.triggers.ingredients import INGREDIENTS, ingredients_of, take_out
from raftkit.commands.triggers.repeats import START_EVENTS, Repeats
from raftkit.commands.triggers.search import NeedsSearch
from raftkit.model import Failure, Limits, Result, Verdict, is_storm
from raftkit.runner.request import RunRequest
from raftkit.suite import find_tests, load_suite, suites_dir
from raftkit.suite._step import STEPS
from raftkit.suite.steps import FaultStep

SEED, EVENTS = 77, 2_000
SUITE = """\
part: storm
title: a storm
tests:
  TestAll:
    title: everything at once
    servers: {servers}
    slow_places: true
    must_bite: any
    background:
      - {{duplicate: {{chance: 10%, after: 1ms..300ms}}}}
      - {{freeze: {{servers: 0, for: 1s}}}}
      - {{down: {{servers: 0, for: 1s}}}}
    steps:
      - partition: isolate
      - sleep: 1s
"""
EVEN, TWICE, PAUSED, SLOW = (
    "an even number of servers",
    "duplicate messages",
    "paused servers",
    "a slow {thread}",
)


def result(kind: str = "") -> Result:
    return Result(
        id="TestAll",
        part="storm",
        title="",
        seed=SEED,
        verdict=Verdict.FAILED if kind else Verdict.PASSED,
        failure=Failure(kind=kind, summary="") if kind else None,
        events=EVENTS,
        trace_digest="digest",
    )


class Runner:
    """Makes each run at once. ``bug`` gets the words of the ingredients and the seed, and names the failure."""

    def __init__(self, bug, jobs):
        self.bug, self.jobs, self.runs = bug, jobs, []

    def submit(self, work, *arguments):
        future = Future()
        future.set_result(work(*arguments))
        return future

    def run(self, tree, request):
        self.runs.append((suite_text(tree), request.seed))
        if request.implementation == "/sound.py":
            return result(self.bug(None, request.seed))
        return result(self.bug({each.words for each in ingredients_of(tree)}, request.seed))


@pytest.fixture
def search(tmp_path):
    def run(bug, *, servers=4, jobs=1, events=100_000, kind="VotedTwice", is_like_course=True):
        (tmp_path / "suite.yaml").write_text(SUITE.format(servers=servers))
        tree = isolate_test(load_suite(tmp_path / "suite.yaml").tests[0])
        request = RunRequest(suite="", test="TestAll", implementation="/mine.py", seed=SEED, limits=Limits())
        run.runner = Runner(bug, jobs)
        repeats = Repeats(
            run.runner,
            ShrinkTarget(request=request, named="mine.py", sound="/sound.py"),
            own={failure_key(result(kind), "")},
            others={failure_key(result("TermWentBack"), "")},
            events=events,
            longest=2 * EVENTS,
        )
        first = Candidate(tree=tree, seed=SEED, result=result(kind))
        return NeedsSearch(repeats, first, thread="goroutine", is_like_course=is_like_course).run()

    return run


def needing(*needed, rate=1.0, salt=0):
    """A bug that shows in this share of the runs with the ingredients. Any change to a test draws anew."""

    def bug(has, seed):
        is_first = seed == SEED and {TWICE, PAUSED, "crashes", "partitions", SLOW} <= has
        is_hit = is_first or Random(f"{salt}/{sorted(has)}/{seed}").random() < rate
        return "VotedTwice" if is_hit and has >= set(needed) else ""

    return bug


@pytest.mark.parametrize(
    ("needed", "servers", "text", "can_cost_points"),
    [
        ([EVEN], 4, f"{EVEN}, but the course's tests have 3, 5 or 7.", False),
        ([TWICE, "crashes"], 4, "duplicate messages, which the course's tests do not have.", False),
        ([SLOW], 4, "a slow goroutine. This can cost you points in the course's tests.", True),
        ([], 3, "no fault is needed. This can cost you points in the course's tests.", True),
        (
            ["crashes", "{servers} servers"],
            7,
            "crashes and 7 servers. This can cost you points in the course's tests.",
            True,
        ),
    ],
)
def test_the_row_names_what_the_bug_needs(search, needed, servers, text, can_cost_points):
    needs = search(needing(*needed), servers=servers)
    assert (needs.text, needs.can_cost_points) == (text, can_cost_points)


def test_a_test_beyond_the_labs_says_nothing_about_points(search):
    needs = search(needing(TWICE), is_like_course=False)
    assert (needs.enough, needs.can_cost_points) == ((TWICE,), None)
    assert "course" not in needs.text


def test_seeds_that_pass_without_an_ingredient_prove_nothing_if_they_also_pass_with_it(search):
    needs = search(needing(rate=0))
    assert needs.can_cost_points is None
    assert (needs.comparison.failed, needs.is_known) == (0, False)


@pytest.mark.slow
@pytest.mark.parametrize("rate", [0.1, 0.3, 0.6])
def test_a_rare_bug_of_the_course_is_seldom_called_harmless(search, rate):
    answers = [search(needing(rate=rate, salt=salt), servers=3).can_cost_points for salt in range(6)]
    assert False not in answers
    assert True in answers


@pytest.mark.parametrize(
    ("other", "can_cost_points"), [("ElectionSafetyViolated", None), ("TermWentBack", False)]
)
def test_a_new_failure_without_the_ingredient_may_be_the_same_bug_but_a_known_one_is_not(
    search, other, can_cost_points
):
    needs = search(lambda has, seed: "VotedTwice" if EVEN in has else other if seed == 4 else "")
    assert needs.can_cost_points is can_cost_points


@pytest.mark.parametrize("is_fair", [True, False])
def test_a_check_that_a_correct_raft_fails_too_does_not_count(search, is_fair):
    def bug(has, seed):
        return "" if has is None and (is_fair or len(search.runner.runs) == 2) else "NoLeader"

    assert search(bug, kind="NoLeader", events=30_000).can_cost_points is (True if is_fair else None)


def test_a_failure_that_does_not_come_again_gets_no_row(search):
    assert search(lambda has, seed: "") is None


@pytest.mark.parametrize("events", [1, 10_000, 40_000])
def test_the_bound_holds_and_the_result_does_not_depend_on_the_jobs(search, events):
    bug = needing(EVEN, rate=0.5)
    needs = search(bug, events=events)
    runs = search.runner.runs
    assert len(set(runs)) == len(runs) == -(-events // (EVENTS + START_EVENTS))
    assert search(bug, events=events, jobs=4) == needs


# -- Ingredients


def storms():
    tests = find_tests(["storm", "swarm", "kv", "reads", "members"], suites_dir=suites_dir())
    return [test for test in tests if test.drawn or is_storm(test.part, test.id)]


@pytest.mark.nightly
def test_each_storm_stays_a_valid_test_without_each_of_its_ingredients():
    for test in storms():
        tree = isolate_test(test)
        present = ingredients_of(tree)
        lacking = [each for each in present if not each.is_in_course]
        for some in (present, lacking):
            less = take_out(some, tree, 1)
            assert is_valid(less), test.id
            assert not set(ingredients_of(less)) & set(some), test.id


def test_each_kind_of_fault_belongs_to_an_ingredient():
    """Else a defect that needs a new fault would be said to need none."""
    for name in (name for name, step in STEPS.items() if issubclass(step, FaultStep)):
        tree = {"tests": {"Test": {"servers": "3", "steps": [{name: {"for": "1s"}}]}}}
        assert take_out(INGREDIENTS, tree, 1)["tests"]["Test"]["steps"] == [{"sleep": "1ms"}], (
            f"add `{name}` to INGREDIENTS in raftkit/commands/triggers/ingredients.py"
        )


@pytest.mark.parametrize(
    ("step", "words"),
    [
        ({"drop": {"from": "1"}}, ["one-way links"]),
        ({"drop": {"from": "1", "count": "1"}}, ["lost messages"]),
        ({"delay": {"by": "1s"}}, ["very late requests", "late replies"]),
        ({"delay": {"by": "1s", "reply": "true"}}, ["late replies"]),
        ({"partition": "bridge"}, ["partial partitions", "partitions"]),
        ({"limit_clerk": {"clerk": "1", "to": []}}, ["a clerk that reaches no server", "partitions"]),
        ({"call": {"kind": "refused"}}, ["refused calls"]),
        ({"call": {"kind": "put"}}, []),
        ({"restart": "all"}, ["crashes"]),
        ({"restart": "crashed"}, []),
        ({"sleep": "1min"}, ["a very long outage"]),
    ],
)
def test_the_fields_of_a_step_decide_which_ingredients_it_is(step, words):
    tree = {"tests": {"Test": {"servers": "3", "steps": [step]}}}
    assert [each.words for each in ingredients_of(tree)] == words


def test_seeds_take_turns_among_the_nearest_sizes_of_the_course():
    def sizes(servers):
        tree = {"tests": {"Test": {"servers": str(servers), "steps": []}}}
        lacking = [each for each in ingredients_of(tree) if not each.is_in_course]
        return {servers_of(take_out(lacking, tree, seed)) for seed in (1, 2)}

    assert [sizes(servers) for servers in (1, 2, 3, 4, 6, 9)] == [{3}, {3}, {3}, {3, 5}, {5, 7}, {7}]
