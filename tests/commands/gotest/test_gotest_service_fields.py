"""The fields of a service have a history, and a report shows those that were read for the failed call."""

import re
import shutil
from pathlib import Path

import pytest
from packages import needs_go, results
from raftkit_command import run_raftkit
from test_gotest_failed_call import make_lab

from raftkit.explain.instrumented.field_changes import read_changes
from raftkit.report.failure.field_listing import service_field_lines
from raftkit.report.timeline._embedded_data import fields_for_page

pytestmark = [needs_go, pytest.mark.slow]

SERVICE = Path(__file__).with_name("fields_lab")
SOURCE = (SERVICE / "src/shardkv/server.go").read_text().split("\n")


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    return shutil.copytree(SERVICE, make_lab(tmp_path_factory.mktemp("fields")), dirs_exist_ok=True)


@pytest.fixture(scope="module")
def failed(lab):
    return results(lab, "shardkv", "--test-limit", "15s", "--seed", "1", "-j", "1")


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("test", "name", "change", "comment"),
    [
        ("TestPulling", "shards[0].State", "Serving → Pulling at index 1", "stays so"),
        ("TestSharedMap", "configs[1].Groups", "{1} → {1 2} at index 2", "shares the map"),
        ("TestTwice", "latest[0]", "1 → absent at index 2", "forgets the clerks"),
    ],
)
def test_the_first_fact_is_the_change_that_has_decided_the_answer(failed, test, name, change, comment):
    fact = failed[test]["failure"]["fields"][0]
    assert (fact["name"], fact["is_background"]) == (name, False)
    assert fact["text"].startswith(change)
    assert SOURCE[fact["line"] - 1].endswith(comment)


def test_why_lists_each_command_for_a_shard_also_if_it_has_changed_nothing(lab, failed):
    listing = run_raftkit("why", "TestPulling", "--field", "shards[0].State", "--server", "4", cwd=lab).stdout
    assert re.search(
        r"S4 of server-101  index 1: Kind=Move.*\n.*Serving → Pulling  shardkv/server.go:", listing
    )
    assert re.search(r"index 2: Kind=Install.*\n +no change, nor in 1 similar command up to index 3", listing)
    assert "Shard=1" not in listing


def test_a_timer_in_the_appliers_select_is_not_the_work_of_a_command(failed):
    stored = read_changes(failed["TestPulling"]["trace_file"])
    assert {
        change.command for each in stored.histories if each.name == "ticks" for change in each.changes
    } == {None}


def test_a_large_slice_has_only_its_size_and_a_cycle_is_not_followed(failed):
    stored = read_changes(failed["TestPulling"]["trace_file"])
    last = {each.name: each.changes[-1].new for each in stored.histories if each.server == 4}
    assert (last["filled"], last["filled[0]"]) == ("300 elements", "not recorded")
    assert not any(name.startswith(("self.", "rf", "mu")) for name in last)


def test_changes_before_make_are_kept_and_values_are_escaped(failed):
    stored = read_changes(failed["TestTwice"]["trace_file"])
    assert "nil → empty" in "".join(service_field_lines(stored, "kv.latest", 0))
    listing = "".join(service_field_lines(stored, "Values[k]"))
    assert r'"<\x1b><\x1b>"' in listing
    assert listing.isprintable()


def test_the_page_names_the_command_of_a_change(failed):
    fields = fields_for_page(read_changes(failed["TestPulling"]["trace_file"]), [])
    lanes = dict(next(each for each in fields if each["name"] == "shards[0].State")["lanes"])
    assert "index 1: Kind=Move" in lanes[4][-1].text
