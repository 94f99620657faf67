"""The seeds that a shrunk test pins, and what ``shrink`` says and writes about them."""

from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

import pytest
from shrink_fakes import failing, tree

from raftkit.commands.shrink import candidate_check
from raftkit.commands.shrink.candidate_check import ShrinkTarget
from raftkit.commands.shrink.session import keep_lines, page
from raftkit.commands.shrink.suite_tree import the_test
from raftkit.commands.suite_output import portable_message
from raftkit.model import Failure, Limits, RunMode, Verdict
from raftkit.runner.child.client import RunCancelled
from raftkit.runner.request import RunRequest
from raftkit.suite import load_suite

WRONG, SOUND = "/lab/wrong.py", "/sound.py"
SMALLEST = replace(failing(tree("part: X\ntests:\n  T:\n    servers: 3\n    steps: [heal]\n")), seed=77)
BUG = SMALLEST.result
OTHER_BUG = replace(BUG, failure=Failure(kind="Other", summary="it broke"))
PASS = replace(BUG, verdict=Verdict.PASSED, failure=None)
VACUOUS = replace(PASS, verdict=Verdict.VACUOUS)


@pytest.fixture
def survey(monkeypatch):
    """Survey ``SMALLEST``. ``wrong`` gives the result of a request, and ``sound`` that of a test and a seed."""

    def survey(wrong, sound=lambda test, seed: PASS, **mode):
        class Runner(ThreadPoolExecutor):
            close = ThreadPoolExecutor.shutdown

            def run(self, suite, request):
                if request.implementation == SOUND:
                    return sound(the_test(suite), request.seed)
                return wrong(request)

        monkeypatch.setattr(candidate_check, "TreeRunner", lambda jobs, should_stop: Runner(jobs))
        request = RunRequest(
            suite="/usr/2C.yaml",
            test="T",
            implementation=WRONG,
            seed=1,
            limits=Limits(),
            mode=RunMode(**mode),
        )
        return candidate_check.survey_seeds(
            SMALLEST, ShrinkTarget(request=request, named=WRONG, sound=SOUND), 1
        )

    return survey


def screen(found):
    return "\n".join(keep_lines(found, Path("kept.yaml")))


def test_only_seeds_that_fail_in_the_same_way_are_pinned(survey):
    found = survey(lambda request: {77: BUG, 3: BUG, 4: OTHER_BUG}.get(request.seed, PASS))
    assert (found.pinned_seeds, found.others_failed, found.others_tried) == ([77, 3], 1, 20)
    assert found.tree == SMALLEST.tree
    assert "settings" in screen(found)
    assert "warning" not in screen(found)
    assert "finding" not in screen(found)


def test_a_seed_that_the_sound_raft_fails_is_not_pinned(survey):
    found = survey(lambda request: BUG, lambda test, seed: OTHER_BUG if seed == 2 else PASS)
    assert (found.pinned_seeds, found.unfair_seeds) == ([77, 1, 3, 4, 5], [2])
    assert "warning" in screen(found)


def test_one_fault_with_an_effect_is_enough_if_the_sound_raft_needs_that(survey):
    found = survey(
        lambda request: BUG, lambda test, seed: PASS if seed % 2 or "must_bite" in test else VACUOUS
    )
    assert (the_test(found.tree)["must_bite"], found.unfair_seeds) == ("any", [])


def test_an_option_that_the_bug_does_not_need_is_dropped(survey):
    found = survey(lambda request: BUG if request.mode.race or request.seed == 4 else PASS, race=True)
    assert found.pinned_seeds == [4]
    assert "--race" not in screen(found)


def test_an_option_that_the_bug_needs_is_named(survey):
    found = survey(lambda request: BUG if request.mode.race else PASS, race=True)
    assert found.pinned_seeds[0] == 77
    assert "--race" in screen(found)
    assert "settings" not in screen(found)


def test_a_finding_is_not_promised_to_fail_the_command(survey):
    found = survey(
        lambda request: BUG if request.mode.sought_step else PASS, sought_step="x", checks_rules=True
    )
    assert "finding" in screen(found)
    assert "--oracles=all" in screen(found)


def test_isolated_code_stays_isolated(survey):
    modes = []
    survey(lambda request: modes.append(request.mode) or PASS, isolate=True, race=True)
    assert {(mode.isolate, mode.race) for mode in modes} == {(True, False), (True, True)}


@pytest.mark.parametrize("ending", [RunCancelled, KeyboardInterrupt])
def test_without_any_run_the_seed_of_the_search_is_pinned_with_its_options(survey, ending):
    def end(request):
        raise ending

    found = survey(end, race=True)
    assert (found.pinned_seeds, found.others_tried, found.target.request.mode.race) == ([77], 0, True)
    assert found.was_interrupted is (ending is KeyboardInterrupt)


def test_the_file_has_the_seeds_and_no_absolute_path(survey, tmp_path):
    found = survey(lambda request: BUG)
    failure = Failure(kind="OSError", summary="cannot open '/var/lab/log'")
    smallest = replace(SMALLEST, result=replace(BUG, failure=failure))
    text = page(smallest, found.target, found, sizes="", path=tmp_path / "kept.yaml")
    assert load_suite("kept.yaml", text=text.encode()).tests[0].seeds == (77, 1, 2, 3, 4)
    assert not [word for word in text.split() if word.lstrip("'").startswith("/")]


def test_a_message_loses_only_absolute_paths():
    assert portable_message(f"{Path.cwd()}/a/raft.py:3 reads /var/x/log") == "a/raft.py:3 reads .../log"
    plain = "2/3/5 of them, and/or http://host/a/b, 4 / 2"
    assert portable_message(plain) == plain
