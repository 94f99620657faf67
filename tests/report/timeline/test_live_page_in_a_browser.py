"""The page of long work as people use it while its numbers change."""

import pytest

from raftkit.runs.batch.views.live_page import LivePage, PageProblem, PageProgress, PageRow, PageTest

pytestmark = pytest.mark.slow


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
        return page.locator("#numbers > span").all_inner_texts()[1:], page.locator("#hunt").is_visible()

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
