"""``suites check`` reports the independent mistakes of a file at once, and nothing that only follows from one."""

import json
import re
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.errors import SuiteError
from raftkit.suite import all_mistakes, load_suite, schema, suites_dir

WRONG = """\
part: mine
titel: mine  # wrong
shared:
  bounce:
    paramters: [victim]  # wrong
    steps:
      - kill: 0  # wrong
tests:
  TestOne:
    servers: five  # wrong
    snapshots: true  # wrong
    steps:
      - use: bounce
      - find_leader: {save: leader}  # wrong
      - let: {found: [leader]}
      - sleep: 500  # wrong
      - repeat: 2
        steps:
          - crash: {servers: leader, when: during_snapshot}  # wrong
          - agree: {comand: 1, servers: all}  # wrong
  TestTwo:
    servers: 3
    steps:
      - use: bounce
      - check_one_leader
  TestThree:
    servers: 3
    steps:
      - let: {commands: nobody}  # wrong
      - append: {to: commands, value: 1}
      - disconnect: commands
      - sleep: 7  # wrong
  TestFour:
    servers: 3
    voters: [0, 3]  # wrong
    background:
      - dealy: {by: 1ms}  # wrong
      - delay: {by: 5}  # wrong
      - dorp: {chance: 1%}  # wrong
    steps:
      - let:
          one: 1 +  # wrong
          two: 2 +  # wrong
      - repeat: 2s  # wrong
        steps:
          - sleep: 500  # wrong
      - agree:
          comand: 1  # wrong
          servers: 3s  # wrong
other_sizes:
  TestOne: {servers: [7]}
  TestTwo: {servers: 5}  # wrong
  TestThree: {servers: [5], steps: [sleep: 500]}  # wrong
  TestFive: {servers: [5]}  # wrong
"""


def lines_of_mistakes(text):
    with pytest.raises(SuiteError) as refusal:
        load_suite("my.yaml", text=text.encode())
    return [each.line for each in all_mistakes(refusal.value)]


def test_each_wrong_line_is_named_once_and_no_other():
    marked = [number for number, line in enumerate(WRONG.splitlines(), 1) if line.endswith("# wrong")]
    assert lines_of_mistakes(WRONG) == marked


@pytest.mark.parametrize("suite", sorted(suites_dir().rglob("*.yaml")), ids=lambda path: path.stem)
def test_a_violation_makes_no_right_step_look_wrong(suite):
    text = re.sub(r"(?m)^    steps:\n(?=      )", "    steps:\n      - nothing\n", suite.read_text())
    assert {text.split("\n")[line - 1] for line in lines_of_mistakes(text)} == {"      - nothing"}


@pytest.mark.slow
def test_the_list_ends_at_its_limit():
    steps = "      - nothing\n" * 5000
    assert len(lines_of_mistakes(f"part: x\ntests:\n  T:\n    servers: 3\n    steps:\n{steps}")) == 100


@pytest.mark.slow
def test_the_command_prints_them_all_and_a_broken_neighbour_hides_no_test(tmp_path):
    (tmp_path / "my.yaml").write_text(WRONG)
    done = run_raftkit("suites", "check", "my.yaml", cwd=tmp_path)
    assert (done.returncode, done.stderr.count("my.yaml:")) == (4, WRONG.count("# wrong"))
    (tmp_path / "good.yaml").write_text(
        "part: x\ntests:\n  TestGood: {servers: 3, steps: [check_one_leader]}\n"
    )
    assert run_raftkit("suites", "show", "TestGood", cwd=tmp_path).returncode == 0


@pytest.mark.slow
def test_the_command_prints_the_schema():
    assert json.loads(run_raftkit("suites", "schema").stdout) == schema()


@pytest.mark.slow
@pytest.mark.parametrize("number", [1, 2, 3])
def test_the_examples_of_the_page_pass(tmp_path, number):
    page = (Path(__file__).parents[2] / "docs/reference/suites.md").read_text()
    (tmp_path / "my.yaml").write_text(page.split("```yaml\n")[number].partition("```")[0])
    done = run_raftkit("test", "my.yaml", "--impl", "reference", "--seed", "1", cwd=tmp_path)
    assert done.returncode == 0, done.stdout
