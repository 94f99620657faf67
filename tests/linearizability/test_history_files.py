"""``raftkit linearizable``: files as others write them, and what it says of them."""

import contextlib
import json
import re
import tracemalloc
from pathlib import Path
from random import Random
from typing import Any

import pytest
from histories import served_history

from raftkit.cli.commands import run
from raftkit.cli.linearizable import linearizable
from raftkit.linearizability import Kind, Operation, Outcome, Register
from raftkit.linearizability.formats import read_history
from raftkit.linearizability.formats._edn import EdnError, read_edn
from raftkit.linearizability.formats._requests import DEEPEST, HistoryError

STALE = """\
{"client": 0, "call": 0, "return": 100, "input": ["put", "x", 1]}
{"client": 1, "call": 200, "return": 300, "input": {"op": "put", "key": "x", "value": "2"}}
{"client": "c", "call": 400.5, "return": 500, "input": ["get", "x"], "output": 1}
"""
FRESH = STALE.replace('"output": 1', '"output": 2')
JEPSEN = """\
{:type :invoke, :f :read, :value nil, :process 0, :time 3291485317, :index 0}
{:type :info, :f :start, :value [:isolated {"n1" #{"n2"}}], :process :nemesis, :time 3291485318, :index 1}
{:type :ok, :f :read, :value nil, :process 0, :time 3301485317, :index 2}
{:type :invoke, :f :cas, :value [0 3], :process 0, :time 3391485317, :index 3}
{:type :fail, :f :cas, :value [0 3], :process 0, :time 3491485317, :index 4}
{:type :invoke, :f :write, :value 3, :process 1, :time 3491485318, :index 5}
{:type :info, :f :write, :value 3, :process 1, :error [:timeout "n1"], :time 3491485319, :index 6}
{:type :invoke, :f :read, :value nil, :process 0, :time 3691485317, :index 7}
{:type :ok, :f :read, :value 3, :process 0, :time 3701485317, :index 8}
"""


def jepsen(*events: tuple[int, str, str, str]) -> str:
    return "\n".join(f"{{:process {p}, :type :{t}, :f :{f}, :value {v}}}" for p, t, f, v in events) + "\n"


KEYED = jepsen((0, "invoke", "write", "[5 1]"), (0, "ok", "write", "[5 1]"),
               (1, "invoke", "cas", "[5 [1 2]]"), (1, "ok", "cas", "[5 [1 2]]"),
               (0, "invoke", "read", "[5 nil]"), (0, "ok", "read", "[5 2]"))  # fmt: skip
LIST = jepsen((0, "invoke", "txn", "[[:append 5 1]]"), (0, "ok", "txn", "[[:append 5 1]]"),
              (1, "invoke", "txn", "[[:append 5 2]]"), (1, "ok", "txn", "[[:append 5 2]]"),
              (0, "invoke", "txn", "[[:r 5 nil]]"), (0, "ok", "txn", "[[:r 5 [1 2]]]"))  # fmt: skip

KEY_FIELDS = jepsen((0, "invoke", "put", '"1", :key "a"'), (0, "ok", "put", '"1", :key "a"'),
                    (0, "invoke", "get", 'nil, :key "b"'), (0, "ok", "get", '"", :key "b"'))  # fmt: skip
LOG = """\
INFO  jepsen.core - Worker 0 starting
INFO  jepsen.util - 0\t:invoke\t:write\t3
INFO  jepsen.util - :nemesis\t:info\t:start\t"Cut off {:n1"
INFO  jepsen.util - 0   :info   :write  :timed-out
2026-12-24 08:00:00,125{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:invoke\t:cas\t[3 4]
2\t:invoke\t:write\t9
2\t:fail\t:write\t9\tno leader (try "later
INFO [2026-12-24 08:00:01,125] jepsen worker 1 - jepsen.util 1\t:ok\t:cas\t[3 4]
INFO  jepsen.util - 1\t:invoke\t:read\tnil
INFO  jepsen.util - 1\t:ok\t:read\t4
"""
KEY_BESIDE_INPUT = """\
{"client": 0, "call": 0, "return": 1, "key": "a", "input": ["put", 1]}
{"client": 0, "call": 2, "return": 3, "key": "b", "input": {"op": "PUT", "value": 2}}
{"client": 0, "call": 4, "return": 5, "key": "a", "input": ["get"], "output": 1}
"""

TABLE = """\
Client,Call,Return,op,key,value,expected,output
0,0,100,put,x,1,,
1,200,300,put,x,2,,
1,301,,put,y,9,,
"c",400.5,500,get,x,,,2
0,501,502,cas,x,1,2,TRUE
"""
DATES = """\
{"client": 0, "call": "2026-12-24T08:00:00.123456788Z", "return": "2026-12-24 10:00:00.123456789+02:00", "op": "put", "value": 1}
{"client": 0, "call": "2026-12-24T08:00:00.123456790Z", "return": "2026-12-24T08:00:01Z", "op": "get", "output": 1}
"""


@pytest.mark.parametrize(
    ("text", "wrong"),
    [
        pytest.param(FRESH, ("2}\n", "1}\n"), id="json"),
        pytest.param("[" + FRESH.strip().replace("}\n", "},\n") + "]", ("2}]", "1}]"), id="json-list"),
        pytest.param(FRESH.replace("{", "{\n"), ("2}\n", "1}\n"), id="json-over-several-lines"),
        pytest.param(DATES, ('put": 1', 'put": 5'), id="dates"),
        pytest.param(TABLE, (",2\n", ",1\n"), id="table"),
        pytest.param(TABLE.replace(",", ";").replace(".", ","), (";2\n", ";1\n"), id="table-with-semicolons"),
        pytest.param(JEPSEN, (":value 3, :process 0, :time 37", ":value 4, :process 0, :time 37"), id="jepsen-register"),
        pytest.param(TABLE.replace(",", ", "), (" 2\n", " 1\n"), id="table-with-spaces"),
        pytest.param(TABLE.replace("\n", "\n   \n"), (",2\n", ",1\n"), id="table-with-blank-lines"),
        pytest.param("sep=,\nRun 4, all keys\n\n" + TABLE, (",2\n", ",1\n"), id="table-below-titles"),
        pytest.param(FRESH.replace('"client": 1', '"client": 1.0'), ("2}\n", "1}\n"), id="client-as-a-float"),
        pytest.param(KEY_BESIDE_INPUT, ('put": 1', 'put": 2'), id="key-beside-input"),
        pytest.param(KEY_FIELDS, ('""', '"1"'), id="porcupine-keys"),
        pytest.param(KEY_FIELDS.replace("process 0", 'process "c"'), ('""', '"1"'), id="named-process"),
        pytest.param(LIST.replace(":r ", ":read "), ("[1 2]", "[2 1]"), id="knossos-transaction"),
        pytest.param(LOG, (":read\t4", ":read\t9"), id="jepsen-log"),
        pytest.param(KEYED, ("[5 2]}", "[5 1]}"), id="jepsen-map"),
        pytest.param(LIST, ("[1 2]", "[2 1]"), id="jepsen-list"),
        pytest.param("[" + KEYED + "]", ("[5 2]}", "[5 1]}"), id="one-vector"),
        pytest.param(KEYED.replace("{", "#jepsen.history.Op{"), ("[5 2]}", "[5 1]}"), id="tagged"),
    ],
)  # fmt: skip
def test_a_right_history_and_the_same_with_a_wrong_read(
    text: str, wrong: tuple[str, str], tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Whatever marks, line ends and encoding the file was saved with."""
    forged = text.replace(*wrong)
    assert forged != text
    for number, data in enumerate((
        text.encode(), text.replace("\n", "\r\n").encode("utf-8-sig"), text.encode("utf-16"), text.rstrip().encode(),
        text.replace("\n", "\r").encode(),
    )):  # fmt: skip
        file = tmp_path / str(number)
        file.write_bytes(data)
        assert linearizable(str(file)) == 0, data
        assert capsys.readouterr().out.startswith("Linearizable: ")
    file.write_text(forged)
    assert linearizable(str(file)) == 1
    out = capsys.readouterr().out
    assert out.startswith("Not linearizable: ")
    assert "├─" in out
    assert "impossible in any order" in out


def test_what_cannot_be_ordered_is_told_with_the_files_own_names(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Times as they stand there, clients by name, and nothing that would command a terminal."""
    file = tmp_path / "h.jsonl"
    file.write_text(STALE)
    assert linearizable(str(file)) == 1
    assert capsys.readouterr().out.splitlines() == [
        "Not linearizable: 3 operations of 3 clients on 1 key.",
        "",
        "client 0 put x = 1, 0 to 100: number 1 in the order",
        "client 1 put x = 2, 200 to 300: number 2 in the order",
        "client c read x = 1, 400.5 to 500: impossible in any order",
        "",
        "client 0   ├─put x=1─┤",
        "client 1               ├─put x=2─┤",
        "client c                           ├─get x → 1─┤  impossible in any order",
    ]
    file.write_text(STALE.replace('"x"', r'"x\u001b[31m"'))
    assert linearizable(str(file)) == 1
    assert "\x1b" not in capsys.readouterr().out


def test_a_register_may_hold_something_from_the_start(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Knossos' registers often begin at 0: the hint says how to say so, and is quiet where a write explains the value."""
    file = tmp_path / "h.edn"
    file.write_text(jepsen((0, "invoke", "read", "nil"), (0, "ok", "read", "0")))
    assert linearizable(str(file)) == 1
    assert "--initial" in capsys.readouterr().out
    assert linearizable(str(file), "0") == 0
    file.write_text(STALE)
    assert linearizable(str(file)) == 1
    assert "--initial" not in capsys.readouterr().out


def test_a_last_line_that_was_cut(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """The missing line may be a violation. If it is a whole operation, it may also explain the rest."""
    file = tmp_path / "h"
    file.write_text(JEPSEN.rstrip()[:-30])
    assert linearizable(str(file)) == 3
    assert "last line (9) is not complete, so it was ignored" in capsys.readouterr().out
    file.write_text(KEYED.replace("[5 2]}", "[5 1]}") + "{:process 0, :ty")
    assert linearizable(str(file)) == 1
    file.write_text(STALE + '{"client": 3, "call": 350, "ret')
    assert linearizable(str(file)) == 3
    assert "the ignored line may contain a missing operation" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ('{"client": 0, "call": 1, "input": ["push", 1]}\n', "h:1: push is not an operation on a register, a map or a list"),
        ('\n{"client": 0, "call": "now", "input": ["get"]}\n', "h:2: 'now' is not a time"),
        ('{"client": 0, "call": 9, "return": 5, "input": ["put", 1]}\n', "h:1: the operation returns at 5, before its call at 9"),
        ('{"client": 0, "call": 1, "return": 5, "input": ["get", "x"]}\n', "h:1: this read has no output"),
        ('{"client": 0, "call": 1, "return": 5, "input": ["cas", 1, 2]}\n', "h:1: the output of a compare-and-set must be true or false"),
        ('{"client": 0, "call": 1, "input": {"op": "put", "key": 1}}\n', "h:1: put needs 'value'"),
        ('{"client": 0, "ca\n{"client": 0}\n', "h:1: Input data was truncated"),
        ("\n# Notes\n", "h is not a history: line 2 is '# Notes'\n  try: one of these formats"),
        ("- [x] read\n", "h is not a history: line 1 is '- [x] read'"),
        ("hello\n", "h is neither JSON nor EDN; if it is a table, these columns are missing: client, call, return, op"),
        ("client,call,return,op,key,value,output\na,2,1,put,x,1,\n", "h:2: the operation returns at 1, before its call at 2"),
        ("client,call,return,op,key\na,1,2,get,x\n", "h:2: this read has no output"),
        ("client,call,return,op\na,nan,2,get\n", "h:2: 'nan' is not a time"),
        ('[{"client": 0, "call": 1, "return": "2026-12-24 08:00:00Z", "input": ["put", 1]}]', "h: operation 1: '2026-12-24 08:00:00Z' cannot be compared"),
        ('[{"client": 0, "call": 1, "input": ["get"]}\n', "h: this is not JSON: "),
        ('{"client": 0, "call": 1, "key": "a", "input": ["get", "b"]}\n', "h:1: this operation has two keys: 'a' and 'b'"),
        ("client,call,return,op,value\n0,1,2,put,1,5\n", "h:2: this row has more cells than the table has columns"),
        ("client,call,return,op,key,key\n", "h: two columns are called key"),
        ("{:process 0 :type {:a 1} :f :read}", 'h: event 1, of process 0: its :type is {"a":1}'),
        ("{:type :invoke :f :read}", "h: event 1: its :process must be a number or a name"),
        ("{:process 0 :type :invoke :f :get :key 1} {:process 1 :type :invoke :f :get}", "event 2, of process 1: this operation has no :key"),
        ("{:process 0 :type :invoke :f :get :key 1} {:process 0 :type :ok :f :get :key 2}", "but ends with another"),
        ("{:process 0 :type :invoke :f :cas :key 1 :value [1]}", "cas takes two values"),
        ("{:process 0 :type :invoke :f :txn :key 1 :value [[:r 2 nil]]}", "cannot have :key"),
        (jepsen((0, "invoke", "read", "nil"), (0, "ok", "write", "1")), "this process invoked read, but ends write"),
        ("0\t:invoke\t:read\tnil\nWARN other - 0\t:ok\t:read\t1\n", "h:2: expected a process, a type, a function and a value"),
        pytest.param('{"client": 0, "call": "1' + "0" * 400 + '", "input": ["get"]}\n', "is not a time", id="huge-time"),
        pytest.param('{"client": 0, "input": ' + "[" * 2000 + "]" * 2000 + "}\n", "h:1: collections are nested more than 100", id="deep-line"),
        pytest.param('[{"input": ' + "[" * 2000, "h: collections are nested more than 100", id="deep-list"),
        pytest.param("client,call,return,op,value\n0,1,2,put," + "[" * 2000, "h:2: collections are nested more than 100", id="deep-cell"),
        ("{:a 1} 5", "h: value 2 is not an event of a history"),
        ("{:process 0 :type :ok :f :read}", "h: event 1, of process 0: this process ends an operation that it has not invoked"),
        ("{:process 0 :type :invoke :f :add :value 1}", "h: event 1: add is not an operation"),
        (jepsen((0, "invoke", "txn", "[[:r 1 nil] [:r 2 nil]]")), "h: event 1: a transaction must have exactly one step"),
        (jepsen(*[(0, "invoke", "read", "nil")] * 2), "h: event 2, of process 0: this process invokes an operation before its previous operation has ended"),
        ("{:a 1}\n{:b ]}\n{:c 1}\n", "h:2: unexpected ']'"),
        ("{:a 1}\n{:b \n{:c 1}\n", "h:2: '{' is never closed"),
        pytest.param("[" * 100_000, "h:1: collections are nested more than 100 levels deep", id="deep"),
    ],
)  # fmt: skip
def test_what_is_no_history_is_refused_with_its_place(
    text: str, message: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The first fault, in a sentence."""
    monkeypatch.chdir(tmp_path)
    Path("h").write_text(text)
    with pytest.raises(HistoryError, match=re.escape(message)):
        linearizable("h")


@pytest.mark.parametrize(
    ("text", "fields"),
    [
        (FRESH.replace('"call": 200', '"status": "failed", "call": 200'), "status"),
        (FRESH.replace('"op": "put"', '"op": "put", "ttl": 5, "expected": 1'), "expected of put, ttl"),
        (FRESH.replace('"2"}}', '"2"}, "output": false}'), "output"),
        (TABLE.replace("output\n", "output,table\n").replace("x,2,,", "x,2,,,t"), "table"),
        (KEYED.replace(":f :write", ":f :write, :table 2"), ":table"),
    ],
)
def test_a_field_that_could_change_the_verdict_is_named(
    text: str, fields: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Histories without such fields get no such line: see the first test."""
    (tmp_path / "h").write_text(text)
    assert linearizable(str(tmp_path / "h")) == 3
    assert f"what these fields mean: {fields}.\n" in capsys.readouterr().out


@pytest.mark.slow
def test_a_damaged_file_is_read_or_refused(tmp_path: Path) -> None:
    """Random edits of each format raise nothing but HistoryError."""
    samples = (
        FRESH,
        f"[{FRESH.strip().replace(chr(10), ',')}]",
        TABLE,
        DATES,
        JEPSEN,
        KEYED,
        LIST,
        KEY_FIELDS,
        LOG,
    )
    pieces = [
        *'[]{}",\n\0',
        "",
        "nil",
        "null",
        "{:a 1}",
        "{[1] 2}",
        "{}",
        "[]",
        "9" * 400,
        "1e999",
        '"\\ud800"',
        "true",
    ]
    file = tmp_path / "h"
    for seed in range(800):
        rng = Random(seed)
        tokens = re.findall(r'"[^"\n]*"|[\w:.]+|\W', rng.choice(samples))
        for _ in range(rng.randint(1, 2)):
            tokens[rng.randrange(len(tokens))] = rng.choice(pieces)
        file.write_text("".join(tokens))
        with contextlib.suppress(HistoryError):
            assert linearizable(str(file)) in (0, 1, 3, 5), seed


@pytest.mark.slow
def test_reading_takes_little_memory_for_each_operation(tmp_path: Path) -> None:
    """The limits in docs/reference/linearizability.md rest on this."""
    count = 2000
    lines = [
        json.dumps({"client": 0, "call": n, "return": n + 0.5, "input": ["put", "x", n]})
        for n in range(count)
    ]
    events = [(0, kind, "write", str(n)) for n in range(count) for kind in ("invoke", "ok")]
    for text in ("\n".join(lines), f"[{','.join(lines)}]", f"[{jepsen(*events)}]"):
        (tmp_path / "h").write_text(text)
        tracemalloc.start()
        try:
            assert len(read_history(str(tmp_path / "h")).operations) == count
            assert tracemalloc.get_traced_memory()[1] < 750 * count
        finally:
            tracemalloc.stop()


@pytest.mark.parametrize("text", [FRESH, KEYED, LOG + LOG], ids=["rows", "edn", "log"])
def test_too_many_operations_are_refused(text: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Short lines would otherwise need much more memory than their size suggests."""
    monkeypatch.setattr("raftkit.linearizability.formats._requests.MOST_OPERATIONS", 2)
    (tmp_path / "h").write_text(text)
    with pytest.raises(HistoryError, match="more than 2 operations"):
        read_history(str(tmp_path / "h"))


def test_files_without_operations_and_no_files(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Nothing was judged, so that nothing has passed."""
    file = tmp_path / "h"
    for text in ("", "\n \n", "[]", JEPSEN.splitlines()[1]):
        file.write_text(text)
        assert linearizable(str(file)) == 5, text
    assert run(["linearizable", str(tmp_path / "other")]) == 4
    assert "No such file" in capsys.readouterr().err


def test_a_served_history_reads_as_it_was(tmp_path: Path) -> None:
    """Written as JSON lines, with all kinds of operations and lost answers."""
    history = served_history(Random(3), Register(), operations=500, clients=4, keys=3, uncertain=0.1)
    file = tmp_path / "h.jsonl"
    file.write_text("".join(json.dumps(_line(o)) + "\n" for o in history if o.outcome is not Outcome.FAIL))
    read = read_history(str(file))
    assert [(o.client, o.action, int(read.moment_name(o.called_ns)), o.result) for o in read.operations] == [
        (o.client, o.action, o.called_ns, o.result) for o in history if o.outcome is not Outcome.FAIL
    ]


def _line(operation: Operation) -> dict[str, Any]:
    action = operation.action
    words = [str(action.kind), action.key]
    words += [action.expected] * (action.kind is Kind.COMPARE_AND_SET) + [action.value] * (
        action.kind is not Kind.GET
    )
    line = {"client": operation.client, "call": operation.called_ns, "input": words}
    if operation.outcome is Outcome.OK:
        line |= {"return": operation.returned_ns, "output": operation.result}
    return line


# -- EDN


def _random_edn(rng: Random, depth: int = 0) -> tuple[str, Any]:
    """A value as Clojure may print it, and as it is read."""
    space = lambda: rng.choice((" ", ", ", "\n", " ; a ] remark\n", " #_ [1 {2 3}] ", ' #_#_ a "}" '))  # noqa: E731
    if depth < 4 and rng.random() < 0.5:
        items = [_random_edn(rng, depth + 1) for _ in range(rng.randrange(4))]
        opened, closed = rng.choice(("[]", "()", ("#{", "}")))
        if rng.random() < 0.4:
            text = "".join(f":k{number}{space()}{item}{space()}" for number, (item, _) in enumerate(items))
            return f"{{{text}}}", {f"k{number}": value for number, (_, value) in enumerate(items)}
        return opened + "".join(text + space() for text, _ in items) + closed, tuple(
            value for _, value in items
        )
    return rng.choice((
        ("nil", None), ("true", True), ("-12", -12), ("7N", 7), ("1.5e3", 1500.0), ("2M", 2.0), (":a/b", "a/b"), ("x#", "x#"),
        ("\\newline", "\n"), ("\\a", "a"), ('"a\\n\\"\\u00e9}"', 'a\n"é}'), ('#inst "2026"', "2026"), ("1/2", "1/2"),
    ))  # fmt: skip


def _place_of_fault(text: str) -> int:
    try:
        list(read_edn(text))
    except EdnError as error:
        return error.place
    return 0


def test_edn_reads_what_was_written_and_refuses_it_cut() -> None:
    """Random values; cut anywhere they are read or refused, and nothing else happens."""
    for seed in range(300):
        rng = Random(seed)
        text, value = _random_edn(rng)
        assert list(read_edn(text)) == [value], (seed, text)
        assert list(read_edn(f"#_ [0] [{text} {text}]", unwrap=True)) == [value, value], (seed, text)
        for end in range(0, len(text), 1 + len(text) // 20):
            assert _place_of_fault(text[:end]) <= end, (seed, text[:end])
    assert list(read_edn("[" * DEEPEST + "]" * DEEPEST))


def test_a_file_that_is_too_large_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Before anything of it is read as a history."""
    monkeypatch.setattr("raftkit.linearizability.formats._history_file.MOST_BYTES", 1 << 20)
    file = tmp_path / "h"
    file.write_text("{" * ((1 << 20) + 1))
    with pytest.raises(HistoryError, match="more than 1 MiB"):
        read_history(str(file))


def test_a_compressed_file_is_refused_with_a_way_to_read_it(tmp_path: Path) -> None:
    """Logs of production systems are seldom plain."""
    (tmp_path / "a b.gz").write_bytes(b"\x1f\x8b\x08")
    with pytest.raises(HistoryError, match=r"a b.gz is compressed\n  try: gunzip -c '.*a b.gz' \| raftkit"):
        read_history(str(tmp_path / "a b.gz"))


def rows(*operations: tuple[Any, ...]) -> str:
    """One client's operations in sequence, as JSON lines. The last item of a get is its output."""
    lines = (
        {"client": 0, "call": 2 * place, "return": 2 * place + 1}
        | ({"input": ["get"], "output": each[1]} if each[0] == "get" else {"input": each})
        for place, each in enumerate(operations)
    )
    return "".join(json.dumps(line) + "\n" for line in lines)


def table(*operations: tuple[str, str]) -> str:
    lines = (
        f"0,{2 * place},{2 * place + 1},{op},{',' * (op == 'get')}{value}\n"
        for place, (op, value) in enumerate(operations)
    )
    return "client,call,return,op,value,output\n" + "".join(lines)


def edn(*operations: tuple[str, str]) -> str:
    return jepsen(
        *(
            (0, kind, op, "nil" if (kind, op) == ("invoke", "read") else value)
            for op, value in operations
            for kind in ("invoke", "ok")
        )
    )


LONG = "v" * 200_000


@pytest.mark.parametrize(
    ("text", "code"),
    [
        pytest.param(table(("put", "1"), ("get", "1.0")), 0, id="table-whole-number"),
        pytest.param(table(("put", "-20.00"), ("get", "-20")), 0, id="table-written-with-decimals"),
        pytest.param(table(("append", "1.0"), ("get", "[1]")), 0, id="table-list"),
        pytest.param(table((" put ", "1"), ("get", "1")), 0, id="table-spaces-around-a-name"),
        pytest.param(table(("put", "1.10"), ("get", "1.1")), 1, id="table-versions"),
        pytest.param(table(("put", "1"), ("get", "1.01")), 1, id="table-other-number"),
        pytest.param(table(("append", "1."), ("append", "0"), ("get", "1.0")), 0, id="table-joined-text"),
        pytest.param(table(("append", "1"), ("get", "1.0")), 1, id="table-longer-text"),
        pytest.param(table(("put", LONG), ("get", LONG)), 0, id="table-long-value"),
        pytest.param(table(("put", LONG), ("get", LONG + "w")), 1, id="table-other-long-value"),
        pytest.param(table(("put", '"a\nb"'), ("get", '"a\nb"')).rstrip(), 0, id="table-closed-quotes"),
        pytest.param(rows(("put", 1), ("get", 1.0)), 0, id="json-whole-number"),
        pytest.param(rows(("append", 1), ("get", [1.0])), 0, id="json-list"),
        pytest.param(rows(("put", 1.0), ("get", "1.0")), 0, id="json-number-and-its-text"),
        pytest.param(rows(("put", "1.0"), ("get", "1")), 1, id="json-texts"),
        pytest.param(edn(("write", "1"), ("read", '"1"')), 1, id="edn-number-and-text"),
        pytest.param(edn(("write", '"true"'), ("read", "true")), 1, id="edn-text-and-boolean"),
        pytest.param(edn(("write", "1"), ("read", "1.0")), 1, id="edn-decimals"),
        pytest.param(edn(("write", "1"), ("cas", '["1" 2]')), 1, id="edn-cas"),
        pytest.param(edn(("append", "1"), ("read", '["1"]')), 1, id="edn-list"),
        pytest.param(edn(("write", "1"), ("cas", '[1 "1"]'), ("read", '"1"')), 0, id="edn-both-written"),
        pytest.param(edn(("append", "1"), ("read", '"1"')), 0, id="edn-joined-text"),
    ],
)  # fmt: skip
def test_which_values_are_the_same(text: str, code: int, tmp_path: Path) -> None:
    (tmp_path / "history").write_text(text)
    assert linearizable(str(tmp_path / "history")) == code


@pytest.mark.parametrize("end", ["", "\n"])
def test_an_open_quote_does_not_hide_the_rows_behind_it(end: str, tmp_path: Path) -> None:
    (tmp_path / "h.csv").write_text(table(("put", "1"), ("put", '"2'), ("get", "3")).rstrip() + end)
    with pytest.raises(HistoryError, match=r"h\.csv:3: a quote in this line is never closed"):
        read_history(str(tmp_path / "h.csv"))
