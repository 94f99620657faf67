"""A verdict holds under every reading of the fields that may mark a failed operation."""

import csv
import io
import json
from pathlib import Path
from typing import Any

import pytest

from raftkit.cli.linearizable import linearizable

Row = dict[str, Any]
PASSES, FAILS, UNKNOWN = 0, 1, 3


def put(value: Any, **fields: Any) -> Row:
    return {"op": "put", "value": value, **fields}


def get(output: Any, **fields: Any) -> Row:
    return {"op": "get", "output": output, **fields}


def cas(expected: int, value: int, **fields: Any) -> Row:
    return {"op": "cas", "expected": expected, "value": value, **fields}


def as_table(rows: list[Row]) -> str:
    text = io.StringIO()
    writer = csv.DictWriter(text, list(dict.fromkeys(name for row in rows for name in row)))
    writer.writeheader()
    for row in rows:
        writer.writerow(
            {name: json.dumps(cell) if type(cell) is dict else cell for name, cell in row.items()}
        )
    return text.getvalue()


def exit_code(folder: Path, *operations: Row) -> int:
    """Return the exit code for one client's operations, which must be the same in each format."""
    rows = [{"client": 0, "call": 2 * n, "return": 2 * n + 1, **row} for n, row in enumerate(operations)]
    codes = set()
    for text in ("\n".join(map(json.dumps, rows)), json.dumps(rows), as_table(rows)):
        (folder / "history").write_text(text)
        codes.add(linearizable(str(folder / "history")))
    (code,) = codes
    return code


def after_a_marked_write(folder: Path, success: Row, mark: Row) -> list[int]:
    """Return the exit codes if a read then finds the old value, the new one, and one that nobody wrote."""
    of_read = {name: value for name, value in success.items() if name != "output"}
    return [exit_code(folder, put(1, **success), put(2, **mark), get(n, **of_read)) for n in (1, 2, 3)]


@pytest.mark.parametrize(
    ("success", "failure"),
    [
        ({"ok": True}, {"ok": False}),
        ({}, {"ok": False}),
        ({"Success": 1}, {"Success": 0}),
        ({"is_ok": "yes"}, {"is_ok": "no"}),
        ({"failed": False}, {"failed": True}),
        ({"error": None}, {"error": "no leader"}),
        ({"err": "OK"}, {"err": "ErrWrongLeader"}),
        ({"error_code": 0}, {"error_code": -1}),
        ({"status": 200}, {"status": 503}),
        ({"result": "success"}, {"result": "FAILED"}),
        ({"type": "ok"}, {"type": "fail"}),
        ({"output": "OK"}, {"output": False}),
        ({"output": {"ok": True}}, {"output": {"ok": False, "error": "refused"}}),
    ],
    ids=str,
)
def test_a_failed_write_may_have_taken_effect(success: Row, failure: Row, tmp_path: Path) -> None:
    assert after_a_marked_write(tmp_path, success, failure) == [PASSES, UNKNOWN, FAILS]
    assert after_a_marked_write(tmp_path, success, success) == [FAILS, PASSES, FAILS]


@pytest.mark.parametrize(
    "mark",
    [
        {"timed_out": 1},
        {"ok": False, "error": "read timed out"},
        {"outcome": "unknown"},
        {"output": "timeout"},
    ],
    ids=str,
)
def test_a_write_that_timed_out_has_an_unknown_outcome(mark: Row, tmp_path: Path) -> None:
    assert after_a_marked_write(tmp_path, {}, mark) == [PASSES, PASSES, FAILS]


@pytest.mark.parametrize(
    ("usual", "mark"),
    [
        ({}, {"lost": True}),
        ({"acked": True}, {}),
        ({"ok": True}, {}),
        ({"ok": True}, {"ok": None}),
        ({"ok": True}, {"ok": -1}),
        ({"status": 0}, {"status": 14}),
        ({}, {"ok": True, "error": "timeout"}),
        ({}, {"output": {"applied": False}}),
    ],
    ids=str,
)
def test_an_unclear_mark_gives_no_verdict(usual: Row, mark: Row, tmp_path: Path) -> None:
    assert after_a_marked_write(tmp_path, usual, mark)[:2] == [UNKNOWN, UNKNOWN]


@pytest.mark.parametrize(
    ("operations", "code"),
    [
        pytest.param([put(1, run=7, id=1), put(2, run=7, id=2), get(1, run=7)], FAILS, id="harmless-fields"),
        pytest.param([put(1, timeout=1), get(2, timeout=1)], FAILS, id="timeout-as-a-setting"),
        pytest.param([put(1), get(1, cached=True)], PASSES, id="read-holds-either-way"),
        pytest.param([put(1), get(1), cas(1, 2, output=True, lost=True)], UNKNOWN, id="cas-may-be-refused"),
        pytest.param([put(1, ttl=5), get(1), get(None)], UNKNOWN, id="value-may-expire"),
        pytest.param([put(1), put(2, status=7), put(1, status=8), get(1)], UNKNOWN, id="only-a-mix-fails"),
        pytest.param([put(n, status=n) for n in range(9)], UNKNOWN, id="too-many-readings"),
        pytest.param([put(1), get(None, error="no leader")], PASSES, id="failed-read"),
        pytest.param([put(1), get(None, ok=False)], UNKNOWN, id="failed-or-empty-read"),
        pytest.param([put(1), get(None, ok=False, error="ErrNoKey")], UNKNOWN, id="not-found"),
        pytest.param([put(1), get("timeout")], UNKNOWN, id="error-as-output"),
        pytest.param([put(1), get(500)], FAILS, id="number-as-output"),
        pytest.param([put("error"), put(1), get("error")], FAILS, id="error-as-value"),
        pytest.param([put({"ok": False}), put(1), get({"ok": False})], FAILS, id="mark-as-value"),
        pytest.param([put(1), get({"error": "timeout"}), get({"ok": True, "value": 1})], PASSES, id="nested"),
        pytest.param([put(1), get({"ok": True, "value": 2})], FAILS, id="nested-wrong-value"),
        pytest.param([get({"id": 1})], FAILS, id="map-that-nobody-wrote"),
        pytest.param([put(1, ok=False, **{"return": None}), get(1)], UNKNOWN, id="failed-without-return"),
        pytest.param([put(1), cas(5, 2, ok=False), get(1)], PASSES, id="cas-refused"),
        pytest.param([put(1), cas(1, 2, ok=False), get(1)], UNKNOWN, id="cas-failed-or-wrongly-refused"),
        pytest.param([put(1), cas(1, 2, output=False, error="timeout"), get(2)], PASSES, id="cas-timed-out"),
    ],
)  # fmt: skip
def test_a_verdict_holds_under_every_reading(operations: list[Row], code: int, tmp_path: Path) -> None:
    assert exit_code(tmp_path, *operations) == code


@pytest.mark.parametrize(
    ("end", "codes"),
    [
        (":fail, :error :no-leader", [PASSES, FAILS]),
        (":fail, :error :timeout", [PASSES, UNKNOWN]),
        (":info, :error :crashed", [PASSES, PASSES]),
        (":ok, :error nil, :node 3", [FAILS, PASSES]),
        (":ok, :success? false", [PASSES, UNKNOWN]),
        (":ok, :lost true", [UNKNOWN, UNKNOWN]),
    ],
)
@pytest.mark.parametrize("write", [":write, :value 1", ":cas, :value [nil 1]"])
def test_marks_in_jepsens_events(write: str, end: str, codes: list[int], tmp_path: Path) -> None:
    if "cas" in write and "success" in end:
        codes = [UNKNOWN, UNKNOWN]  # :ok says that it swapped
    for value, code in zip(("nil", "1"), codes, strict=True):
        (tmp_path / "history").write_text(
            f"{{:process 0, :f {write}, :type :invoke}}\n"
            f"{{:process 0, :f {write}, :type {end}}}\n"
            "{:process 1, :f :read, :value nil, :type :invoke}\n"
            f"{{:process 1, :f :read, :value {value}, :type :ok}}\n"
        )
        assert linearizable(str(tmp_path / "history")) == code


def test_a_timeout_in_jepsens_log(tmp_path: Path) -> None:
    lines = ["0 :invoke :write 1", "0 :fail :write 1 :timeout", "1 :invoke :read nil", "1 :ok :read 1"]
    (tmp_path / "history").write_text("\n".join(lines).replace(" ", "\t"))
    assert linearizable(str(tmp_path / "history")) == UNKNOWN


@pytest.mark.parametrize(
    ("mark", "code"),
    [
        ({"status": "NO_ERROR"}, FAILS),
        ({"error": "NA"}, FAILS),
        ({"error": "StatusCode.OK"}, FAILS),
        ({"err": "fine"}, UNKNOWN),
    ],
    ids=str,
)
@pytest.mark.parametrize("stale", [1, ""])
def test_a_word_for_success_hides_no_stale_read(tmp_path: Path, mark: Row, code: int, stale: Any) -> None:
    assert exit_code(tmp_path, put(1, **mark), put(2, **mark), get(stale, **mark)) == code


@pytest.mark.parametrize(
    ("usual", "mark"), [({"error": None}, {"error": {}}), ({"index": 1}, {"index": -1})], ids=str
)
def test_an_empty_error_or_a_negative_index_may_mark_a_failure(tmp_path: Path, usual: Row, mark: Row) -> None:
    assert exit_code(tmp_path, put(1, **usual), put(2, **mark), get(1, **usual)) == UNKNOWN


def test_a_timeout_does_not_make_an_unknown_word_for_success_a_failure(tmp_path: Path) -> None:
    assert exit_code(tmp_path, put(1, err="E_OK"), get("", err="E_OK"), put(2, err="E_TIMEOUT")) == UNKNOWN
