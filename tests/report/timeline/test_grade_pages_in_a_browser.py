"""The pages of a grading as people use them: on a phone, with keys, without a script."""

import re

import msgspec
import pytest
from example_classes import book, broken, good, hostile, whole_class, write_class_page

from raftkit.commands.grade.output.pages import write_student_page

pytestmark = pytest.mark.slow

PHONE = {"width": 375, "height": 740}
READY = "footer"


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("grading")
    for grade in (broken(folder), hostile()):
        write_student_page(grade, "Lab 2", folder)
    write_class_page(whole_class(folder), folder)
    return folder


PAGES = pytest.mark.parametrize("page", ["students/ben/report.html", "students/x/report.html", "index.html"])


@pytest.mark.nightly
@PAGES
@pytest.mark.parametrize("scheme", ["light", "dark"])
@pytest.mark.sweep(by=["page", "scheme"])
def test_a_phone_shows_a_page_without_scrolling_sideways(open_page, folder, page, scheme):
    """Wide tables scroll within themselves; the policy lets the page's own style and script through."""
    opened = open_page(folder / page, ready=READY, viewport=PHONE, color_scheme=scheme)
    assert opened.evaluate("document.documentElement.scrollWidth") == 375
    paper = opened.evaluate("getComputedStyle(document.body).backgroundColor")
    assert (sum(map(int, paper[4:-1].split(","))) > 600) == (scheme == "light")


@pytest.mark.nightly
@PAGES
def test_a_page_is_read_without_a_script(open_page, folder, page):
    """All of it is there, and what is folded can be unfolded."""
    with_script = open_page(folder / page, ready=READY).inner_text("main")
    assert open_page(folder / page, ready=READY, java_script_enabled=False).inner_text("main") == with_script


@pytest.mark.nightly
def test_the_picture_is_a_press_away(open_page, folder):
    """By keyboard: the first thing to reach on the page."""
    page = open_page(folder / "students/ben/report.html", ready=READY)
    page.keyboard.press("Tab")
    page.keyboard.press("Enter")
    page.wait_for_selector("body[data-ready]")
    assert page.title() == "TestPersist12C failed – raftkit timeline"


@pytest.mark.nightly
def test_students_are_sorted_by_a_column(open_page, folder):
    """Best first, then worst first; who has no sum yet is below zero."""
    page = open_page(folder / "index.html", ready=READY)
    heading = page.locator("#students ~ .scroll th", has_text=re.compile("^Points"))
    names = page.locator("#students ~ .scroll tbody th")
    heading.get_by_role("button").press("Enter")
    assert heading.get_attribute("aria-sort") == "descending"
    assert names.first.inner_text() == "Ada Lovelace"
    assert {name.strip() for name in names.all_inner_texts()[-2:]} == {"Cleo", "Eve"}
    heading.get_by_role("button").click()
    assert heading.get_attribute("aria-sort") == "ascending"
    assert names.last.inner_text() == "Ada Lovelace"


@pytest.mark.nightly
@pytest.mark.parametrize("count", [3, 200])
def test_a_laptop_shows_first_who_has_lost_points(open_page, tmp_path, count):
    """However large the class is, the table does not scroll inside the page, and a link leads past it."""
    others = [msgspec.structs.replace(good(), key=f"s{number}") for number in range(count - 1)]
    write_class_page(book(*others, broken(tmp_path)), tmp_path)
    page = open_page(tmp_path / "index.html", ready=READY, viewport={"width": 1366, "height": 768})
    first = page.locator("#students ~ .scroll tbody th").first
    assert first.inner_text() == broken(tmp_path).student
    assert first.bounding_box()["y"] < 768
    assert page.locator("#students ~ .scroll").evaluate("box => box.scrollHeight == box.clientHeight")
    way_to_tests = page.locator('a[href="#tests"]' if count > 20 else "#tests")
    assert way_to_tests.bounding_box()["y"] < 768
    assert page.locator("#tests").bounding_box()["y"] < page.locator("#distribution").bounding_box()["y"]


@pytest.mark.nightly
def test_a_laptop_shows_the_grades_and_their_causes_above_the_questions(open_page, folder):
    page = open_page(folder / "index.html", ready=READY, viewport={"width": 1366, "height": 768})
    cause = page.locator("#students ~ .scroll tr", has_text="Ben").locator(".why p").first
    assert "in TestPersist12C" in cause.inner_text()
    assert cause.bounding_box()["y"] < min(768, page.locator("#to-decide").bounding_box()["y"])


@pytest.mark.nightly
def test_a_name_is_broken_only_if_it_is_too_long_for_any_column(open_page, tmp_path):
    def lines_and_page_width(name):
        write_class_page(book(msgspec.structs.replace(good(), student=name), broken(tmp_path)), tmp_path)
        page = open_page(tmp_path / "index.html", ready=READY, viewport={"width": 1280, "height": 720})
        cell = page.locator("#students ~ .scroll tbody th", has_text=name)
        assert cell.evaluate("cell => cell.scrollWidth <= cell.clientWidth")
        lines = cell.locator("bdi").evaluate(
            "name => { const text = new Range(); text.selectNodeContents(name); return text.getClientRects().length }"
        )
        return lines, page.evaluate("document.documentElement.scrollWidth")

    assert lines_and_page_width("Mohammadzadehm") == (1, 1280)
    lines, width = lines_and_page_width("W" * 100)
    assert lines > 1
    assert width == 1280


@pytest.mark.nightly
def test_a_report_begins_with_its_failures(open_page, tmp_path):
    """Notes about files come last, and hidden files are not listed."""
    files = {".gitignore": "a" * 64, "raft.py": "b" * 64}
    write_student_page(
        msgspec.structs.replace(broken(tmp_path), notes=("a note",), handed_in=files), "L", tmp_path
    )
    page = open_page(tmp_path / "students/ben/report.html", ready=READY)
    text = page.text_content("main")
    assert text.split()[:2] == ["What", "broke"]
    assert text.index("Points") < text.index("a note") < text.index("b" * 64)
    assert ".gitignore" not in page.content()


def test_a_hostile_name_owns_nothing(open_page, folder):
    """Its markup is shown, not run."""
    page = open_page(folder / "students/x/report.html", ready=READY)
    assert page.title() != "owned"
    assert page.locator("img").count() == 0
