"""``raftkit new --adapter`` neither writes nor prints a value of an env file."""

import pytest
from socket_rafts import socket_raft

from raftkit.cli.app_adapter import _print_findings
from raftkit.commands.new_app_adapter import EnvValues, TrialOutcome, read_project
from raftkit.commands.new_app_adapter._adapter_text import AdapterDraft
from raftkit.errors import ContractError

LONG = "".join(map(str, range(200)))


@pytest.mark.parametrize(("value", "text", "shown"), [
    ("hunter2", "KeyError: 'xhunter2'", "KeyError: 'x${KEY}'"),
    ("4711", "wrong PIN 4711, not 47110", "wrong PIN ${KEY}, not 47110"),
    ("db://ann:hunter2@host/x", "wrong password hunter2", "wrong password ${KEY}"),
    ("db://ann:hunter2/x9@host/x", "invalid port 'hunter2'", "invalid port '${KEY}'"),
    ("db://ann:hunter%402@host/x", "wrong password hunter@2", "wrong password ${KEY}"),
    ("--password hunter2", "--password: invalid int 'hunter2'", "--password: invalid int '${KEY}'"),
    ("first-line\nsecond-line", "'first-line\\nsecond-line' second-line", "'${KEY}' ${KEY}"),
    (LONG, f"bad {LONG[:20]}…", "bad ${KEY}"),
    ("1", "server 1 raised", "server 1 raised"),
    ("node", "node.py:5 in node_id", "node.py:5 in node_id"),
    ("localhost", "calls localhost:9000", "calls localhost:9000"),
], ids=lambda value: value[:20])  # fmt: skip
def test_a_value_is_hidden_unless_that_would_only_garble_the_text(tmp_path, value, text, shown):
    (tmp_path / "node.py").write_text("parser.add_argument('--password')")
    (tmp_path / ".env").write_text(f"KEY='{value}'")
    assert EnvValues(tmp_path).hide(text) == shown


@pytest.mark.parametrize(("name", "is_env_file"), [
    (".env.local", True), ("prod.env", True), (".envrc", True), (".flaskenv", True), ("src/.env", True),
    (".envs/.production", True), ("env.py", False), ("inventory.txt", False),
])  # fmt: skip
def test_the_values_of_each_env_file_are_hidden(tmp_path, name, is_env_file):
    (tmp_path / name).parent.mkdir(exist_ok=True)
    (tmp_path / name).write_text("KEY=hunter2")
    assert EnvValues(tmp_path).hide("hunter2") == ("${KEY}" if is_env_file else "hunter2")


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_an_env_file_that_windows_saved_is_hidden_too(tmp_path, encoding):
    (tmp_path / "env").mkdir()
    (tmp_path / "prod.env").write_bytes("KEY=hunter2\r\n".encode(encoding))
    assert EnvValues(tmp_path).hide("hunter2") == "${KEY}"


@pytest.mark.parametrize("command", ["$KEY node.py", "python $KEY", "python -$KEY node.py"])
@pytest.mark.parametrize("can_draft", [True, False])
def test_a_mistake_in_the_procfile_shows_no_value(tmp_path, command, can_draft):
    (tmp_path / "node.py").write_text("import socket\nserver.listen()" if can_draft else "")
    (tmp_path / ".env").write_text("KEY=hunter2 second-word")
    (tmp_path / "Procfile").write_text("".join(f"{name}: {command}\n" for name in "abc"))
    try:
        mistake = read_project(tmp_path).mistake
    except ContractError as raised:
        mistake = raised
    assert "${KEY}" in mistake.message
    assert "hunter2" not in str(mistake)


def test_a_draft_copies_no_value_from_a_script(tmp_path):
    (tmp_path / "node.py").write_text("import socket\nserver.listen()")
    (tmp_path / ".env").write_text("KEY=hunter-x")
    (tmp_path / "run.sh").write_text(
        "".join(f"KEY=hunter-x python node.py {port} --key hunter-x\n" for port in (5000, 5001, 5002))
    )
    for maker in read_project(tmp_path).makers[:2]:
        procfile = maker([5000, 5001, 5002])
        assert procfile.servers[1].command == 'KEY=${KEY} python node.py 5001 --key "${KEY}"'
        assert "hunter" not in AdapterDraft(procfile).text


def test_no_part_of_the_error_of_a_trial_shows_a_value(tmp_path, capsys):
    (tmp_path / "node.py").write_text("import socket\nserver.listen()")
    (tmp_path / ".env").write_text("KEY=hunter2")
    project = read_project(tmp_path)
    mistake = ContractError("hunter2", **dict.fromkeys(("where", "found", "wanted", "advice"), "hunter2"))
    draft = AdapterDraft(project.makers[0]([1, 2, 3]))
    _print_findings(TrialOutcome(draft, mistake=mistake), project.env_values)
    assert capsys.readouterr().out.count("${KEY}") == 5


@pytest.mark.slow
def test_an_app_whose_hosts_are_in_dotenv_commits_with_an_adapter_that_has_none(new_adapter, tmp_path):
    folder = socket_raft(tmp_path, "tcp")
    (folder / "raftkit_adapter.py").unlink()
    (folder / ".env").write_text("FIRST=walrus-a\nOTHERS=walrus-b:5001 Walrus-C:5002")
    lines = "".join(f"s{me}: python node.py {me} $FIRST:5000 $OTHERS\n" for me in range(3))
    (folder / "Procfile").write_text(lines)
    # The second time, the folder has the first adapter.
    for _ in range(2):
        output = new_adapter(folder)
        assert "committed a command" in output
        assert "walrus" not in (output + (folder / "raftkit_adapter.py").read_text()).lower()


@pytest.mark.slow
def test_no_getter_has_a_value_of_dotenv(new_adapter, tmp_path):
    folder = socket_raft(tmp_path, "tcp")
    (folder / "raftkit_adapter.py").unlink()
    code = (folder / "node.py").read_text().replace('"leader"', 'os.environ["TITLE"]')
    (folder / "node.py").write_text(code)
    (folder / ".env").write_text("TITLE=lead-walrus")
    lines = "".join(f"s{me}: python node.py {me} a:5000 b:5001 c:5002\n" for me in range(3))
    (folder / "Procfile").write_text(lines)
    output = new_adapter(folder, 4)  # the user has to write the getter of the role
    assert "current_term" in output
    assert "walrus" not in output + (folder / "raftkit_adapter.py").read_text()
