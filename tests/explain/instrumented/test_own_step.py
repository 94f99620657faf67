"""Where no rule applies, as with reads and changes of members, the code shows the step that an oracle has convicted."""

from pathlib import Path

import pytest
from watching import watch

from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow


def blamed(mutant: str, test: str, folder: Path):
    return watch(impls_dir() / "mutants" / f"{mutant}.py", test, folder).blamed()


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("mutant", "test", "marked", "shown"),
    [
        ("reads_without_a_round", "reads::TestReadAtOldLeader", "return index", "return True"),
        (
            "reads_by_the_logs_index",
            "reads::TestReadWithoutWrites",
            "else self.commit_index",
            "super().read_index()",
        ),
        ("counts_its_learners", "members::TestLearnersDoNotCountMembers", "self._commit(index)", ".learners"),
        (
            "changes_before_it_commits",
            "members::TestChangeInNewTermMembers",
            "self._begin_change(wanted)",
            "self._may_begin_change()",
        ),
    ],
)
def test_the_convicted_step_is_marked_among_the_lines_that_allowed_it(
    mutant: str, test: str, marked: str, shown: str, tmp_path: Path
) -> None:
    code = blamed(mutant, test, tmp_path).code
    assert marked in next(
        each.text for each in code.lines if (each.file, each.line) == (code.file, code.line)
    )
    assert any(shown in each.text for each in code.lines)


def test_a_wrong_configuration_is_no_step_and_gets_no_line(tmp_path: Path) -> None:
    failure = blamed("restarts_with_its_first_members", "members::TestRestartMembers", tmp_path)
    assert (failure.kind, failure.code) == ("WrongMembers", None)
