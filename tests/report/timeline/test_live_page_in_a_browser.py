"""The page of long work as people use it while its numbers change."""

from dataclasses import replace
from pathlib import Path

import pytest

from raftkit.sessions.batch.views.live_page import LivePage, PageProblem, PageProgress, PageRow, PageTest

pytestmark = pytest.mark.slow

EIGHT_RUNS = PageProgress(
    title="raft.py", done=8, total=30, failed=8, seconds_left=9, problems=[], folder=Path("/lab/results")
)


def problems(*counts):
    """One problem for each count; the most frequent comes first, as stress sorts them."""
    found = [
        PageProblem(
            title=f"Cause{name}", count=count, where=f"TestA ({count})", repeat=f"raftkit test {name}"
        )
        for name, count in zip("abc", counts, strict=False)
    ]
    return tuple(sorted(found, key=lambda one: -one.count))


@pytest.fixture
def served():
    shown = LivePage()
    yield shown
    shown.close()


@pytest.mark.nightly
def test_what_is_marked_or_has_the_focus_stays_while_numbers_change(browser, served):
    """A command is selected to be copied, and a key is pressed later than the next look at the numbers."""

    def show(*counts):
        done = sum(counts)
        served.show(
            PageProgress(
                title="raft.py",
                done=done,
                total=99,
                failed=done,
                seconds_left=None,
                problems=problems(*counts),
            )
        )

    show(3, 2)
    page = browser.new_page()
    page.goto(served.address)
    page.wait_for_selector("li code")
    page.evaluate(
        """() => {
            const [first, second] = document.querySelectorAll("li");
            getSelection().selectAllChildren(first.querySelector("code"));
            second.tabIndex = 0;
            second.focus();
        }"""
    )
    for counts, order in (((4, 2, 1), "abc"), ((4, 5, 1), "bac"), ((6, 5), "ab")):
        show(*counts)
        page.wait_for_function(
            "n => document.querySelector('#numbers b').textContent == n", arg=str(sum(counts))
        )
        assert "".join(title[-1] for title in page.locator("li p:first-child").all_inner_texts()) == order
        assert page.locator("li > b").all_inner_texts() == [f"{one.count} ×" for one in problems(*counts)]
        assert page.evaluate("getSelection().toString()") == "raftkit test a"
        assert "Causeb" in page.evaluate("document.activeElement.innerText")
    page.close()


@pytest.mark.nightly
def test_findings_have_their_own_list_and_count_as_no_failure(browser, served):
    def show(done, **hunt):
        served.show(
            PageProgress(
                title="raft", done=done, total=99, failed=3, seconds_left=None, problems=problems(3), **hunt
            )
        )
        page.wait_for_function("n => document.querySelector('#numbers b')?.textContent == n", arg=str(done))
        return page.locator("#numbers > span").all_inner_texts()[1:], page.locator("#extra-runs").is_visible()

    page = browser.new_page()
    page.goto(served.address)
    assert show(3) == (["3 failed"], False)
    assert show(4, checked=1) == (["3 failed", "0 findings in 1 checked run"], False)
    assert show(5, checked=8, findings=problems(7)) == (["3 failed", "1 finding in 8 checked runs"], True)
    assert page.locator("#problems li > b").all_inner_texts() == ["3 ×"]
    assert page.locator("#findings li > b").all_inner_texts() == ["7 ×"]
    assert page.title().startswith("3 failed, 1 finding,")
    page.close()


def test_a_cause_arrives_later_and_the_timeline_can_be_reached_after_the_end(browser, served, tmp_path):
    def show(rows, verdict=""):
        problem = PageProblem(title="Lost", count=1, where="TestA", folder=tmp_path, rows=rows)
        test = PageTest(
            name="TestA", runs=4, failed=1, inconclusive=0, mean_seconds=2, slowest_seconds=3, rate="25%"
        )
        served.show(
            PageProgress(
                title="raft",
                done=4,
                total=4,
                failed=1,
                seconds_left=0,
                problems=[problem],
                tests=[test],
                verdict=verdict,
            )
        )

    show([])
    page = browser.new_page(viewport={"width": 390, "height": 800})
    page.goto(served.address)
    assert page.get_attribute("li a", "href") == "picture/0"
    assert page.inner_text("#counts").split() == ["TestA", "4", "1", "25%", "2.0", "3.0"]
    show(
        [
            PageRow("cause", ["<img>", "cut it"]),
            PageRow("code", ["  6 " + "x" * 99, "> 7 cut()"], is_listing=True),
        ],
        "FAIL",
    )
    assert page.inner_text("mark").strip() == "> 7 cut()"
    served.close()
    page.wait_for_selector("li a", state="detached")
    cause, code, command = page.locator("dd").all_inner_texts()
    assert (cause, code[:4], page.inner_text("#verdict")) == ("<img> cut it", "  6 ", "FAIL")
    assert command.startswith("raftkit timeline ")
    assert page.evaluate("document.documentElement.scrollWidth") == 390
    page.close()


@pytest.fixture
def sleeping_tab(browser, monkeypatch, served):
    """A tab that has seen 8 of 30 runs, and asks again only when the test moves its clock."""
    monkeypatch.setattr("raftkit.sessions.batch.views.live_page.LOOKS_SECONDS", 0)  # closing waits for no tab
    served.show(EIGHT_RUNS)
    page = browser.new_page()
    page.clock.install(time=0)
    page.clock.pause_at(3600)
    page.goto(served.address)
    page.wait_for_selector("#numbers b")
    yield page
    page.close()


def wake(page, note):
    """Let the tab ask once, and wait for the note that it should show then."""
    page.clock.run_for(1000)
    page.wait_for_selector(f"#note:has-text('{note}')")


def test_a_tab_that_misses_the_end_says_that_it_is_out_of_date(sleeping_tab, served):
    served.show(replace(EIGHT_RUNS, done=30, failed=30, is_final=True))
    served.close()
    wake(sleeping_tab, "out of date")
    assert sleeping_tab.title().startswith("Out of date: 8 failed")
    assert "The results are in /lab/results" in sleeping_tab.inner_text("body")


def test_only_final_counts_end_the_session_on_the_page(sleeping_tab, served):
    """The command first does not answer, as after Ctrl-Z, and then goes on to its end."""
    sleeping_tab.route("**/state", lambda route: route.abort(), times=1)
    wake(sleeping_tab, "out of date")
    served.show(replace(EIGHT_RUNS, done=30, failed=30, is_final=True))
    wake(sleeping_tab, "The session has ended.")
    assert sleeping_tab.title().startswith("30 failed, 30 done")
    assert "The results are in /lab/results" in sleeping_tab.inner_text("body")


def test_a_command_that_crashes_leaves_no_counts_as_final(sleeping_tab, served):
    served._is_over = True  # as while the page closes, and still answers
    wake(sleeping_tab, "out of date")
