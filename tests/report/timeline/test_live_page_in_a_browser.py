"""The page of long work as people use it while its numbers change."""

import pytest

from raftkit.runs.batch.live_page import LivePage, PageProblem, PageProgress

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
