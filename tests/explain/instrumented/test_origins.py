"""``>`` marks the statement that made the wrong value or decision, and the excerpt is of one execution."""

import pytest
from watching import REFERENCE, edited, hinted_line, marked, watch

from raftkit.invariants.rules.tester import indexes_in_snapshots
from raftkit.model import CodeBasis

pytestmark = pytest.mark.slow


def blamed(folder, test, *edits, seed=1):
    return watch(edited(folder, *edits), test, folder, seed).blamed()


@pytest.mark.parametrize(
    ("old", "new", "test"),
    [
        pytest.param("index = have[(len(have) - 1) // 2]", "index = have[-1]", "TestAgree", id="variable"),
        pytest.param(
            "self._note_match(peer, prev + len(args.entries))",
            "self._note_match(peer, prev + len(args.entries) + 1)",
            "TestAgree",
            id="argument",
        ),
        pytest.param(
            "if 2 * len(self._votes) >",
            "if 4 * len(self._votes) >",
            "2B::TestFailNoAgree2B",
            id="condition",
        ),
        pytest.param(
            "args = AppendEntriesArgs(self.current_term, self._me, prev, prev_term, entries, self.commit_index)",
            "args = AppendEntriesArgs(self.current_term, self._me, prev, prev_term, entries, last)",
            "TestAgree",
            id="variable-of-another-meaning",
        ),
        pytest.param(
            "self.next_index = [self.log.last_index + 1]",
            "self.next_index = [self.log.last_index + 2]",
            "TestAgree",
            id="write-long-before-a-crash",
        ),
        pytest.param(
            "self.commit_index = self.last_applied = self.log.base_index",
            "self.commit_index = self.last_applied = 0",
            "TestSnapshot",
            id="first-value-after-a-restart",
        ),
    ],
)
def test_the_line_that_made_the_value_is_marked(old, new, test, tmp_path):
    failure = blamed(tmp_path, test, (old, new))
    if failure.kind == "IndexError":  # the mark stays on the crash
        assert failure.code.basis is CodeBasis.CRASH
        assert hinted_line(failure).startswith(new)
    else:
        assert failure.code.basis is CodeBasis.RULE
        assert marked(failure).startswith(new)


@pytest.mark.parametrize(
    ("old", "new"),
    [
        pytest.param(
            "index = have[(len(have) - 1) // 2]", "index = have[-1]", id="bound-of-a-loop-that-counts-up"
        ),
        pytest.param(
            "Follower(peer, self.log.last_index + 1)",
            "Follower(peer, self.log.last_index + 2)",
            id="crash-in-a-task",
        ),
    ],
)
def test_values_are_followed_in_an_event_loop(old, new, tmp_path):
    source = (REFERENCE.parents[1] / "reference_asyncio/raft.py").read_text()
    (tmp_path / "raft.py").write_text(source.replace(old, new))
    failure = watch(tmp_path / "raft.py", "TestAgree", tmp_path).blamed()
    assert new in (hinted_line(failure) if failure.kind == "IndexError" else marked(failure))


@pytest.mark.parametrize(
    ("first", "test", "wrong"),
    [
        (2, "match >= n", "count = 2"),
        (1, "match >= n - 1", "if match >= n - 1:"),
        (1, "match > n + 9", "if match > n + 9:"),
    ],
)
def test_a_wrong_count_leads_to_its_first_value_or_its_condition(first, test, wrong, tmp_path):
    counts = f"""n = self.log.last_index
        count = {first}
        for match in [self.match_index[peer] for peer in self._others]:
            if {test}:
                count += 1
        if 2 * count > len(self._peers) and n > self.commit_index:
            self._commit(n)"""
    source = REFERENCE.read_text()
    median = source[source.index("have = sorted(") :].partition("\n\n")[0]
    assert marked(blamed(tmp_path, "TestAgree", (median, counts))) == wrong


def test_an_index_inside_the_snapshot_is_blamed_without_a_reading_of_the_log(tmp_path):
    new = "return len(self.log.entries), self.current_term, True"
    run = watch(
        edited(tmp_path, ("return self.log.last_index, self.current_term, True", new)),
        "TestSnapshot",
        tmp_path,
    )
    assert next(indexes_in_snapshots(run.history())).text.startswith("After its snapshot at index 9")
    assert marked(run.blamed()) == new


def test_a_crash_without_a_wrong_value_is_only_a_crash(tmp_path):
    failure = blamed(tmp_path, "TestAgree", ("self._votes.add(voter)", "self._votes.append(voter)"))
    assert (failure.code.basis, failure.explanation.cause) == (CodeBasis.CRASH, "exception")


def test_a_condition_around_a_line_never_shows_the_outcome_of_another_turn(tmp_path):
    """The loop's head runs once more after the body, and is false then."""
    loop = "for index in range(self.log.last_index, self.commit_index, -1):\n            top = index"
    failure = blamed(
        tmp_path,
        "TestAgree",
        ("index = have[(len(have) - 1) // 2]", f"index = top = 0\n        {loop}\n        index = top"),
    )
    heads = [line for line in failure.code.lines if "for index in" in line.text]
    assert heads
    assert not any(line.values.startswith("False") for line in heads)


def test_a_breach_that_does_not_lead_to_a_crash_is_only_also_seen(tmp_path):
    """The follower commits too early, and later the leader's own code raises."""
    early = ("min(args.leader_commit, prev + len(entries))", "prev + len(entries) + 1")
    raises = (
        "self._note_match(peer, prev + len(args.entries))",
        "self._note_match(peer, prev // (len(args.entries) - 1))",
    )
    quiet = ("self.last_applied < self.commit_index", "False")
    failure = blamed(tmp_path, "TestAgree", early, raises, quiet)
    assert (failure.kind, failure.code.basis) == ("ZeroDivisionError", CodeBasis.CRASH)
    assert ["commit_index" in text for text in failure.explanation.also_seen] == [True]
