"""A Procfile is data: its lines mean what a shell would make of them, or they are refused. No app runs here."""

import io
import shlex
from unittest.mock import Mock

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from raftkit.cli.app_adapter import _print_findings
from raftkit.commands.new_app_adapter import EnvValues, TrialOutcome, read_project
from raftkit.commands.new_app_adapter._adapter_text import AdapterDraft
from raftkit.commands.new_app_adapter._examples import for_any_size
from raftkit.commands.new_app_adapter._procfile import ProcessLine, Procfile, read_procfile
from raftkit.commands.new_app_adapter._submit import submit_for
from raftkit.contract import MOST_CONFIG_BYTES, read_dotenv
from raftkit.errors import ContractError
from raftkit.support.output_files import APP_ADAPTER

SERVERS = "a: python node.py 1\nb: python node.py 2\nc: python node.py 3\n"


@pytest.fixture(scope="module")
def read(tmp_path_factory):
    file = tmp_path_factory.mktemp("app") / "Procfile"

    def write_and_read(text):
        file.write_bytes(text if isinstance(text, bytes) else text.encode())
        return read_procfile(file)

    return write_and_read


def adapter_of(draft, me=0):
    exec(draft.text, names := {})
    return names["Raft"](Mock(), me, len(draft.procfile.servers))


@pytest.mark.parametrize(("command", "argv", "env"), [
    ("python3.12 -u node.py --peers 'a b' \"c\\\"d\" e\\ f  # the last", ["node.py", "--peers", "a b", 'c"d', "e f"], {}),
    ("ID=c URL='a=b' .venv/bin/python -m kv.node x=1", ["-m", "kv.node", "x=1"], {"ID": "c", "URL": "a=b"}),
    ("env ID=c uv run uvicorn main:app --host [::]", ["uvicorn", "main:app", "--host", "[::]"], {"ID": "c"}),
    ("./node.py '$HOME; *' a#b ''", ["./node.py", "$HOME; *", "a#b", ""], {}),
])  # fmt: skip
def test_a_line_is_split_as_by_a_shell(read, command, argv, env):
    line = read(f"{SERVERS}d: {command}").servers[3]
    assert (list(line.argv), dict(line.env), line.number) == (argv, env, 4)


@pytest.mark.parametrize("encode", [
    lambda text: text.replace("\n", "\r\n").encode("utf-8-sig"),
    lambda text: text.encode("utf-16"),
    lambda text: text.replace("\n", " \t\r").encode(),
    lambda text: text.replace(" ", "\xa0").encode(),
    lambda text: (text + "# caf\xe9").encode("latin-1"),
])  # fmt: skip
def test_the_editor_makes_no_difference(read, encode):
    assert read(encode(SERVERS)) == read(SERVERS)


@pytest.mark.parametrize(("line", "named", "advised"), [
    ("d: cd src && python node.py", "`&&`", "move the Procfile"),
    ("d: python node.py &", "`&`", "remove it"),
    ("d: python node.py > out.log", "`>`", "raftkit logs"),
    ("d: python node.py $HOST", "`$HOST`", "the value itself"),
    ('d: python node.py "$(id)"', "`$(`", "the value itself"),
    ("d: python node.py `id`", "```", "the value itself"),
    ("d: python node.py *.json", "`*`", "quotes"),
    ("d: python node.py ~/data", "`~`", "write out"),
    ("d: python node.py $WORD", "`$WORD`", "Only the line `client`"),
    ("d: echo 1 | python node.py", "`|`", "only the line `client`"),
    ("d: python node.py || true", "`||`", "one command"),
    ("d: python node.py 'a", "not closed", "close it"),
    ("d: python node.py \\", "backslash", "one line"),
    ("d: python node.py \u201ca\u201d", "typographic quote", "instead"),
    ("d: python node.py \x1b[2J", "U+001B", "remove it"),
    ("d: python -c pass", "option -c", "name a script"),
    ("d: go run .", "`go`", "python FILE"),
    ("d: ID=1", "no program", "a: python"),
    ("python node.py 4", "name and a colon", "a: python"),
    ("a: python node.py 4", "line 1", "a name of its own"),
    ("client: cat a | python client.py", "`|`", "echo"),
    ("client: python client.py $LEADER", "`$LEADER`", "$SERVER_HOST"),
    ("client: curl -u me a", "option -u", "-X"),
    ("client: curl a -d @file", "on this line", "value=$WORD"),
    ("d: python node.py " + "a" * 4_000, "4,000 characters", "into a file"),
], ids=lambda value: value[:25])  # fmt: skip
def test_a_mistake_is_named_with_its_line_and_a_remedy(read, line, named, advised):
    with pytest.raises(ContractError) as refused:
        read(SERVERS + line)
    assert refused.value.where.endswith("Procfile:4")
    assert named in refused.value.message
    assert advised in refused.value.advice
    assert "\x1b" not in str(refused.value)


@pytest.mark.parametrize(("text", "named"), [
    ("", "starts 0"),
    ("a: python node.py\nclient: python client.py", "starts 1"),
    ("".join(f"s{number}: python node.py\n" for number in range(10)), "starts 10"),
    (SERVERS + "#" * MOST_CONFIG_BYTES, "64 KiB"),
], ids=["empty", "one server", "ten servers", "too large"])  # fmt: skip
def test_the_size_is_limited(read, text, named):
    with pytest.raises(ContractError, match=named):
        read(text)


@pytest.mark.parametrize("text", ["web: gunicorn app:app", "a: cd src && python node.py", SERVERS.replace("node", "gone")])  # fmt: skip
def test_a_foreign_procfile_is_passed_over_unless_there_is_an_adapter(tmp_path, text):
    (tmp_path / "node.py").write_text("import socket\nserver.listen()")
    (tmp_path / "Procfile").write_text(text)
    project = read_project(tmp_path)
    assert project.mistake.where == f"{tmp_path / 'Procfile'}:1"
    assert project.makers[0]([1, 2, 3]).servers[0].command == "python node.py"
    (tmp_path / "raftkit_adapter.py").touch()
    with pytest.raises(ContractError):
        read_project(tmp_path)


def test_a_missing_script_is_looked_for(tmp_path):
    (tmp_path / "src").mkdir()
    (tmp_path / "src" / "node.py").touch()
    (tmp_path / "Procfile").write_text(SERVERS)
    with pytest.raises(ContractError) as refused:
        read_project(tmp_path)
    assert refused.value.where.endswith("Procfile:1")
    assert refused.value.advice.endswith("src/node.py")


WORDS = st.text("ab1 '\"\\$`{}#|&;<>*~=:\xe9\U0001f600", max_size=8)


@settings(max_examples=60)
@given(st.lists(WORDS, max_size=4), WORDS)
def test_any_words_come_through_a_draft_and_its_adapter_unchanged(read, words, value):
    lines = tuple(ProcessLine(name, ("node.py", *words), (("ID", value),)) for name in "abc")
    adapter = adapter_of(AdapterDraft(read(Procfile(lines, source="a test").draft_text)), me=2)
    assert (adapter.argv(), adapter.env()) == (["node.py", *words], {"ID": value})


@settings(max_examples=150)
@given(st.text("ab '\"\\$`{},|&;>*~", max_size=10))
def test_a_line_is_refused_or_has_the_words_that_shlex_finds(read, rest):
    try:
        line = read(f"{SERVERS}d: python node.py {rest}").servers[3]
    except ContractError:
        return
    if not any(
        escaped in rest for escaped in ("\\$", "\\`")
    ):  # within quotes, shlex differs from a shell there
        assert list(line.argv[1:]) == shlex.split(rest)


@settings(max_examples=50)
@given(st.binary(max_size=30))
def test_any_bytes_are_read_or_refused_with_advice(read, data):
    try:
        advice = read(SERVERS.encode() + data) and "none is needed"
    except ContractError as refused:
        advice = refused.advice
    assert advice


def starts(folder, procfile, dotenv=""):
    """Return the arguments and variables of each server."""
    (folder / "Procfile").write_text(procfile)
    (folder / ".env").write_text(dotenv)
    draft = AdapterDraft(read_procfile(folder / "Procfile"))
    adapters = [adapter_of(draft, me) for me in range(len(draft.procfile.servers))]
    for adapter in adapters:
        adapter._raftkit.dotenv = read_dotenv(folder).get
        adapter._raftkit.dotenv_values = lambda: read_dotenv(folder)
    return [(adapter.argv(), adapter.env()) for adapter in adapters]


@pytest.mark.parametrize(("dotenv", "first"), [("", 5000), ("PORT=", 5000), ("PORT=7000", 7000)])
def test_each_line_has_its_own_port_as_in_honcho(tmp_path, dotenv, first):
    procfile = "a: python n.py $PORT\n\n# why\nclient: python c.py\nb: python n.py h:${PORT}\nc: python n.py"
    assert starts(tmp_path, procfile, dotenv) == [
        (["n.py", f"{first}"], {"PORT": f"{first}"}),
        (["n.py", f"h:{first + 200}"], {"PORT": f"{first + 200}"}),
        (["n.py"], {"PORT": f"{first + 300}"}),
    ]


@pytest.mark.parametrize(("command", "arguments", "env"), [
    ("python n.py $PEERS x${PEERS}y", ["a", "b", "xa", "by"], {}),
    ('python n.py "$PEERS" $EMPTY "$EMPTY"', ["a b", ""], {}),
    ("python n.py '$ID' ${ID:-2} ${EMPTY:-3} ${UNSET-4} \\$PORT", ["1", "1", "3", "4", "$PORT"], {}),
    ("ID=2 ALL=$PEERS:$ID python n.py $ID", ["1"], {"ID": "2", "ALL": "a b:2"}),
    ("PORT=80 python $SCRIPT $PORT", ["5000"], {"PORT": "80"}),
])  # fmt: skip
def test_variables_expand_as_in_a_shell_and_a_server_gets_those_of_dotenv(tmp_path, command, arguments, env):
    dotenv = {"PEERS": "a b", "EMPTY": "", "ID": "1", "SCRIPT": "n.py"}
    text = "".join(f"{name}='{value}'\n" for name, value in dotenv.items())
    first = starts(tmp_path, f"x: {command}\n{SERVERS}", text)[0]
    assert first == (["n.py", *arguments], dotenv | {"PORT": "5000"} | env)


@pytest.mark.parametrize(("command", "value", "argv"), [
    ("python n.py $X", "--password hunter2", ["n.py", "--password", "hunter2"]),
    ("python n.py a${X}b $X", "hunter2 c", ["n.py", "ahunter2", "cb", "hunter2", "c"]),
    ("python n.py $X", " hunter2 ", ["n.py", "hunter2"]),
    ("python $X 1", "hunter2.py", ["hunter2.py", "1"]),
    ("python $X/n.py", "hunter2", ["hunter2/n.py"]),
    ("A=1 $X 1", "python -u n.py hunter2", ["n.py", "hunter2", "1"]),
    ("$X 1", "uvicorn hunter2:app", ["uvicorn", "hunter2:app", "1"]),
    ("$X n.py", "/hunter2/bin/python", ["n.py"]),
    ("A=$X python n.py", "hunter2 c", ["n.py"]),
])  # fmt: skip
def test_the_adapter_reads_a_value_of_dotenv_and_has_no_copy(tmp_path, command, value, argv):
    assert starts(tmp_path, f"x: {command}\n{SERVERS}", f"X='{value}'")[0][0] == argv
    procfile = read_procfile(tmp_path / "Procfile")
    assert "hunter2" not in AdapterDraft(procfile).text + procfile.servers[0].command


@pytest.mark.parametrize(("source", "port"), [("compose.yaml", "7000"), ("the options in the code", "7200")])
def test_a_draft_has_only_the_variables_of_its_lines(tmp_path, source, port):
    head = Procfile((), source=source).draft_text
    lines = "".join(f"{name}: python n.py $PORT\n" for name in "abc")
    assert starts(tmp_path, head + lines, "PORT=7000\nOTHER=1")[2] == (["n.py", port], {})


@pytest.mark.parametrize(("line", "dotenv", "named"), [
    ("", "PORT=http", "not a port number"),
    ("d: python n.py \\$ID", "ID=1", "no literal"),
    ("d: env $ALL python n.py", "ALL=A=1 B=2", "on the line itself"),
    ("d: python n.py 'x y'$ALL", "ALL=a b", "an argument of its own"),
], ids=["a port", "a dollar", "assignments", "a mixed word"])  # fmt: skip
def test_a_mistake_with_dotenv_is_named(tmp_path, line, dotenv, named):
    with pytest.raises(ContractError, match=named):
        starts(tmp_path, SERVERS + line, dotenv)


def test_a_mistake_in_dotenv_does_not_discard_the_procfile(tmp_path):
    for name, text in {
        "node.py": "import socket\nserver.listen()",
        "Procfile": SERVERS,
        ".env": "PORT=$BASE",
    }.items():
        (tmp_path / name).write_text(text)
    with pytest.raises(ContractError, match="not a port number"):
        read_project(tmp_path)


@pytest.mark.parametrize(("variable", "fits"), [(("X", "2"), True), (("X", "${A}"), False), (("WRITE_QUORUM", "2"), False)])  # fmt: skip
def test_a_value_that_may_depend_on_the_number_of_servers_fixes_it(variable, fits):
    lines = [
        ProcessLine(f"s{me}", ("x.py", str(me), "h:1,h:2,h:3"), (variable,), variables=("A",))
        for me in range(3)
    ]
    assert (for_any_size(lines, ("h:1", "h:2", "h:3")) is not None) == fits


def submitted(read, client):
    procfile = read(f"{SERVERS}client: {client}")
    adapter = adapter_of(
        AdapterDraft(procfile, ("h:1", "h:2", "h:3"), submit=submit_for(procfile.client)), me=1
    )
    adapter.submit("w")
    return adapter._raftkit


def test_the_client_gets_its_variables(read):
    app = submitted(
        read, """echo 'set {k} $WORD\\nexit' | A=${WORD}s python client.py "$SERVER_HOST":$SERVER_PORT"""
    )
    env = {"WORD": "w", "SERVER_HOST": "h", "SERVER_PORT": "2", "A": "ws"}
    app.run_client.assert_called_once_with(["client.py", "h:2"], "set {k} w\nexit\n", env)


def test_a_command_of_curl_becomes_a_request(read):
    app = submitted(
        read, """curl -sL -XPUT http://$SERVER_HOST:$SERVER_PORT/kv/k?a=1 --json '{"v": "$WORD"}'"""
    )
    app.http.assert_called_once_with("PUT", "/kv/k?a=1", '{"v": "w"}', {"content-type": "application/json"})


def test_a_changed_adapter_is_told_from_a_written_one(read):
    text = AdapterDraft(read(SERVERS)).text
    assert APP_ADAPTER.is_kind_of(io.BytesIO(text.encode()))
    for other in (text + "    saves = True\n", "mine", ""):
        assert not APP_ADAPTER.is_kind_of(io.BytesIO(other.encode()))


def test_a_procfile_that_an_earlier_release_drafted_from_compose_starts_the_same_servers(tmp_path):
    head = "# One line starts one server. raftkit has drafted these from docker-compose.yml.\n"
    command = """PORT=${PORT} URL=a:${KEY}@b python node.py "${KEY}"'x y'"""
    lines = "".join(f"n{number}: ID={number} {command}\n" for number in (1, 2, 3))
    argv, env = starts(tmp_path, head + lines, "PORT=80\nKEY=hunter2\nOTHER=1")[2]
    assert argv == ["node.py", "hunter2x y"]
    assert env == {"ID": "3", "PORT": "80", "URL": "a:hunter2@b"}


def draft_for_any_size(read, commands):
    procfile = read("".join(f"s{number}: {command}\n" for number, command in enumerate(commands)))
    addresses = ("n1:80", "n2:80", "n3:80")
    return AdapterDraft(procfile, addresses, any_size=for_any_size(procfile.servers, addresses))


@pytest.mark.parametrize(("commands", "argv", "env"), [
    (["x.py 0 h:10 h:20 h:30", "x.py 1 h:10 h:20 h:30", "x.py 2 h:10 h:20 h:30"], "x.py 3 h:10 h:20 h:30 h:40 h:50", {}),
    (["x.py 1 2 3 -t 3", "x.py 2 1 3 -t 3", "x.py 3 1 2 -t 3"], "x.py 4 1 2 3 5 -t 3", {}),
    ([f"ID={me} PEERS={peers} NUM_NODES=3 x.py '{{}}'" for me, peers in (("A", "B,C"), ("B", "A,C"), ("C", "A,B"))], "x.py {}", {"ID": "D", "PEERS": "A,B,C,E", "NUM_NODES": 5}),
    (["x.py n0 3", "x.py n1 3", "x.py n2 3"], "x.py n3 5", {}),
])  # fmt: skip
def test_lines_that_count_up_start_any_number_of_servers(read, commands, argv, env):
    exec(draft_for_any_size(read, commands).text, names := {})
    adapter = names["Raft"](Mock(), 3, 5)
    assert (" ".join(map(str, adapter.argv())), adapter.env()) == (argv, env)
    assert (adapter.cluster_size, adapter.address(4)) == (None, "n5:80")


@pytest.mark.parametrize("commands", [
    ["x.py 1", "x.py 2", "x.py 3"],
    ["x.py 1", "x.py 2 --join 1", "x.py 3 --join 1"],
    ["x.py 1 2,4", "x.py 2 1,4", "x.py 4 1,2"],
], ids=["the app has its own table", "a join", "a gap"])  # fmt: skip
def test_other_lines_fix_the_number_of_servers(read, commands):
    assert adapter_of(draft_for_any_size(read, commands)).cluster_size == 3


def test_curl_may_have_a_variable_as_a_whole_value(read):
    app = submitted(read, 'curl $SERVER_HOST/k/$WORD -H "Host: $SERVER_HOST"')
    app.http.assert_called_once_with("GET", "/k/w", "", {"host": "h"})


def test_the_error_of_a_trial_has_no_commands_for_the_terminal(read, tmp_path, capsys):
    mistake = ContractError("it ends with \x1b[2J", found="\x1b]0;title\x07a", advice="set \x9b2JA")
    _print_findings(TrialOutcome(AdapterDraft(read(SERVERS)), mistake=mistake), EnvValues(tmp_path))
    assert capsys.readouterr().out.replace("\n", "").isprintable()
