"""A record reaches the trace once, with its level, logger, fields and exception, and ``raftkit logs`` shows it."""

import json
import re
import shlex
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
from harmless_edits import ROOT
from packages import LAB, needs_go
from raftkit_command import run_raftkit

from raftkit.model import Limits, Result, RunMode, Verdict
from raftkit.report.log_view import LogFilter, events_to_lines, json_lines
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.trace import Logged, read_trace

pytestmark = pytest.mark.slow

RAFT = (ROOT / "bench/ordinary_raft.py").read_text()
SUITE = "part: logs\ntitle: logs\ntests:\n  TestLeader: {title: a leader, servers: 3, steps: [check_one_leader]}\n"
IMPORTS = "import enum, io, json, logging, logging.config, logging.handlers, queue, sys, structlog\n"


def trace_of_python(folder: Path, code: str) -> Path:
    """Run a Raft with code that runs once, at the start of each server."""
    result = run_python(folder, code)
    assert result.verdict is Verdict.PASSED, result.failure
    return folder / "trace.jsonl"


def run_python(folder: Path, code: str, mode: RunMode | None = None) -> Result:
    (folder / "raft.py").write_text(f"{RAFT}\n{IMPORTS}{code}\n")
    (folder / "short.yaml").write_text(SUITE)
    request = RunRequest(
        suite=str(folder / "short.yaml"),
        test="TestLeader",
        implementation=str(folder / "raft.py"),
        seed=1,
        limits=Limits(),
        trace_file=str(folder / "trace.jsonl"),
        mode=mode or RunMode(),
    )
    return run_and_explain(request)


def chosen_lines(folder: Path, source: str, *options: str) -> list[dict[str, Any]]:
    options = options or ("--just", "PRNT,debug,info,warning,error")
    done = run_raftkit("logs", source, "--json", "--server", "0", *options, cwd=folder)
    assert done.returncode == 0, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()]


STDLIB = "logger_factory=structlog.stdlib.LoggerFactory(), wrapper_class=structlog.stdlib.BoundLogger"
JSON = "structlog.processors.add_log_level, structlog.processors.TimeStamper('iso'), structlog.processors.JSONRenderer"
STRUCTLOG_SET_UPS = {
    "default": "",
    "recreated defaults": "structlog.stdlib.recreate_defaults()",
    "json": f"structlog.configure([{JSON}()])",
    "write logger": "structlog.configure(logger_factory=structlog.WriteLoggerFactory())",
    "bytes": f"structlog.configure([{JSON}(lambda event, **_: repr(event).encode())], "
    "logger_factory=structlog.BytesLoggerFactory(), cache_logger_on_first_use=True)",
    "file": "structlog.configure(logger_factory=structlog.WriteLoggerFactory(open('app.log', 'a')))",
    "filtering": "structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(logging.INFO))",
    "renamed event": "structlog.configure([structlog.processors.EventRenamer('msg'), "
    "structlog.processors.LogfmtRenderer()])",
    "through logging": "logging.basicConfig(handlers=[logging.StreamHandler(), logging.FileHandler('a.log')])\n"
    f"structlog.configure([structlog.stdlib.filter_by_level, {JSON}()], {STDLIB})",
    "rendered by logging": "logging.basicConfig()\n"
    f"structlog.configure([structlog.stdlib.render_to_log_kwargs], {STDLIB})",
    "processor formatter": "handler = logging.StreamHandler()\n"
    "handler.setFormatter(structlog.stdlib.ProcessorFormatter(processor=structlog.dev.ConsoleRenderer()))\n"
    "logging.getLogger().addHandler(handler)\n"
    f"structlog.configure([structlog.stdlib.ProcessorFormatter.wrap_for_formatter], {STDLIB})",
}
LOGGING_SET_UPS = {
    "none": "",
    "two handlers": "logging.basicConfig(handlers=[logging.StreamHandler(sys.stdout), logging.FileHandler('a.log')])",
    "dictConfig": "logging.config.dictConfig({'version': 1, 'root': {'handlers': ['file']}, 'handlers': {'file': "
    "{'class': 'logging.handlers.RotatingFileHandler', 'filename': 'logs/a.log', 'maxBytes': 10}}})",
    "queue": "waiting = queue.Queue()\nlogging.getLogger().addHandler(logging.handlers.QueueHandler(waiting))\n"
    "logging.handlers.QueueListener(waiting, logging.StreamHandler()).start()",
    "memory": "logging.getLogger().addHandler(logging.handlers.MemoryHandler(9, target=logging.StreamHandler()))",
    "own handler": "class Own(logging.Handler):\n    def emit(self, record): print(self.format(record))\n"
    "logging.getLogger().addHandler(Own())",
}
LOGURU_SET_UPS = {
    "default": "",
    "level": "logger.remove()\nlogger.add(sys.stdout, level='INFO', serialize=True)\nlogger.debug('off')",
    "file": "logger.add('out/{time}.log', rotation='10 B', retention=1, enqueue=True)",
}
FAILING = "try:\n    1 / 0\nexcept ZeroDivisionError:\n    {}\n"
CASES = {
    **{
        f"structlog, {name}": f"{code}\n"
        + FAILING.format("structlog.get_logger('a').bind(peer=7).exception('late')")
        for name, code in STRUCTLOG_SET_UPS.items()
    },
    **{
        f"logging, {name}": f"{code}\nlogging.getLogger('a').debug('off')\n"
        + FAILING.format("logging.getLogger('a').exception('%s', 'late', extra={'peer': 7})")
        for name, code in LOGGING_SET_UPS.items()
    },
    **{
        f"loguru, {name}": f"from loguru import logger\n{code}\n"
        + FAILING.format("logger.bind(peer=7).exception('{}', 'late')")
        for name, code in LOGURU_SET_UPS.items()
    },
    "raftkit": "from raftkit.contract import log\n"
    + FAILING.format("log.error('late', peer=7, exc_info=True)"),
}


@pytest.mark.parametrize("name", CASES)
def test_a_record_arrives_once_and_whole(tmp_path: Path, name: str) -> None:
    events = read_trace(trace_of_python(tmp_path, CASES[name]))
    own = [event for event in events if isinstance(event, Logged) and event.server == 0]
    (line,) = (json.loads(text or "") for text in json_lines(events_to_lines(own), LogFilter()))
    assert (line["topic"], line["level"], line["text"]) == ("ERRO", "error", "late")
    assert line["fields"]["peer"] == 7
    assert line["fields"]["error"] == "ZeroDivisionError: division by zero"
    assert line["fields"]["traceback"][-1].startswith("raft.py:")
    if "logging" in CASES[name].replace("logging.INFO", ""):
        assert line["fields"]["logger"] == "a"


@pytest.mark.parametrize("logger", ["log", "structlog.get_logger()"])
@pytest.mark.parametrize(
    ("own", "errors"),
    [
        ("", {"error": "ZeroDivisionError: division by zero"}),
        ("error='mine'", {"error": "mine", "exception_error": "ZeroDivisionError: division by zero"}),
    ],
)
def test_a_field_of_the_user_does_not_displace_the_exception(tmp_path, logger, own, errors):
    code = "from raftkit.contract import log\n" + FAILING.format(f"{logger}.exception('late', {own})")
    record = next(event for event in read_trace(trace_of_python(tmp_path, code)) if isinstance(event, Logged))
    assert {name: value for name, value in record.fields.items() if name.endswith("error")} == errors


RENAMED = (
    "structlog.configure([structlog.processors.EventRenamer('text'), structlog.processors.JSONRenderer()])\n"
)
CLASHING_FIELDS = {
    "logging": ("logging.error('own', extra={})", ["level", "event", "time"]),
    "structlog": ("structlog.get_logger().error('own', **{})", ["level", "msg", "message", "time"]),
    "renamed event": (RENAMED + "structlog.get_logger().error('own', **{})", ["level", "msg", "message"]),
    "loguru": (
        "from loguru import logger\nlogger.error('own', **{})",
        ["level", "msg", "message", "event", "time"],
    ),
    "raftkit": (
        "from raftkit.contract import log\nlog.error('own', **{})",
        ["level", "msg", "message", "time"],
    ),
}


@pytest.mark.parametrize("value", [2, "debug"])
@pytest.mark.parametrize("library", CLASHING_FIELDS)
def test_no_field_replaces_the_message_or_the_level(tmp_path: Path, library: str, value: object) -> None:
    code, names = CLASHING_FIELDS[library]
    fields = dict.fromkeys(names, value)
    events = read_trace(trace_of_python(tmp_path, code.format(fields | {"topic": "vote"})))
    own = [event for event in events if isinstance(event, Logged) and event.server == 0]
    (line,) = (json.loads(text or "") for text in json_lines(events_to_lines(own), LogFilter()))
    assert (line["topic"], line["level"], line["text"]) == ("VOTE", "error", "own")
    assert {name: line["fields"][name] for name in names} == fields


@pytest.mark.parametrize("folder", ["logs/2001-09-09T01:46:40.125", "logs/run_1.5", "logs/raft.v2"])
def test_the_folder_of_a_log_may_have_a_dot(tmp_path: Path, folder: str) -> None:
    code = f"""import os, pathlib
os.makedirs({folder!r})
pathlib.Path({folder!r}).mkdir()
print("first", file=open("{folder}/0.log", "a"))
print("second", file=open("{folder}/at_40.125", "a"))
"""
    events = read_trace(trace_of_python(tmp_path, code))
    assert [event.text for event in events if isinstance(event, Logged)][:2] == ["first", "second"]


@pytest.mark.parametrize(
    "code",
    [
        "open('raft.log', 'wb')",
        "open('logs/run_1.5/entries.db', 'w')",
        "open('log.json', 'w')",
        "import os; os.fsync(open('raft.log', 'a').fileno())",
    ],
)
def test_a_file_for_the_rafts_entries_is_no_log_file(tmp_path: Path, code: str) -> None:
    result = run_python(tmp_path, code)
    assert result.verdict is Verdict.FAILED
    assert "a file to write to" in result.failure.summary


RACE_IN_ARGUMENTS = """
class Counter:
    count = 0
counter = Counter()
def count():
    counter.count = 1
def show():
    logging.error("%d", counter.count)
go(count), go(show)
"""


def test_a_race_in_the_arguments_of_a_log_line_is_still_found(tmp_path: Path) -> None:
    result = run_python(tmp_path, RACE_IN_ARGUMENTS, RunMode(race=True))
    assert result.failure.kind == "DataRace"


VALUES = """
Role = enum.IntEnum("Role", "FOLLOWER LEADER")
events = structlog.get_logger()
events.info("seen", topic="election", voted_for=None, next={0: 1, 1: 2}, role=Role.LEADER, votes={2, 1}, pair=(1,))
events.warning("[bold]<b>\\x1b[31m", topic="vote", why="too late", log=list(range(20)), many=list(range(500)))
events.debug("odd", key={(1, 2): float("nan")}, huge=1 << 70)
logging.error("%d", "no number")
print(json.dumps({"levelname": "WARNING", "message": "printed", "vote": None}))
print("001234 TIMR S0 as in the blog")
print("no newline", end="")
"""


@pytest.fixture(scope="module")
def values(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return trace_of_python(tmp_path_factory.mktemp("values"), VALUES)


def shown(trace: Path, *options: str) -> str:
    return run_raftkit("logs", trace, "-c", "0", "--server", "0", *options, cwd=trace.parent).stdout


def test_values_read_as_in_the_source(values: Path) -> None:
    text = shown(values)
    assert "seen level=info voted_for=None next={0: 1, 1: 2} role=LEADER votes={1, 2} pair=(1,)" in text
    assert f"why='too late' log={list(range(20))} " in text
    assert "97, 98, … 401 more]" in text
    assert f"odd key={{(1, 2): nan}} huge={1 << 70}" in text
    assert "printed vote=null" in text
    assert "[bold]<b>" in text
    assert "\x1b" not in text


@pytest.mark.parametrize(
    ("options", "texts"),
    [
        (["--just", "election"], ["seen"]),
        (["--just", "info"], ["seen"]),
        (["--just", "warning", "--ignore", "vote"], ["printed"]),
        (["--just", "ERRO,TRCE"], ["odd", "%d"]),
        (["--just", "TIMR"], ["001234 TIMR S0 as in the blog"]),
        (["--just", "PRNT", "--ignore", "TIMR"], ["no newline"]),
    ],
)
def test_lines_are_chosen_by_any_topic_and_by_level(
    values: Path, options: list[str], texts: list[str]
) -> None:
    assert [line["text"] for line in chosen_lines(values.parent, str(values), *options)] == texts


def test_json_has_the_values_as_data(values: Path) -> None:
    (line,) = chosen_lines(values.parent, str(values), "--just", "election")
    assert line["time"] == line["at_ns"] / 1e9
    assert (line["server"], line["topic"], line["level"]) == (0, "ELECTION", "info")
    fields = {"voted_for": None, "next": {"0": 1, "1": 2}, "role": "LEADER", "votes": [1, 2], "pair": [1]}
    assert line["fields"] == fields | {"timestamp": "2001-09-09 01:46:40"}


@pytest.mark.skipif(shutil.which("jq") is None, reason="no jq here")
def test_the_example_with_jq_prints_what_the_manual_shows() -> None:
    page = (ROOT / "docs/reference/logging.md").read_text()
    ((first, second, printed),) = re.findall(
        r"```sh\n(.*?) \| (jq .*?)\n```\n\n```text\n(.*?)```", page, re.DOTALL
    )
    lines = run_raftkit(*shlex.split(first)[1:], cwd=ROOT / "tests/report/log_view/data").stdout
    assert (
        subprocess.run(shlex.split(second), input=lines, capture_output=True, text=True, check=True).stdout
        == printed
    )


GO_RECORDS = """package raft

import ("context"; "fmt"; "io"; "log/slog"; "os")

func (r role) String() string { return [...]string{"follower", "candidate", "leader"}[r] }

type pretty struct{ slog.Handler }

func (pretty) Handle(_ context.Context, r slog.Record) error { fmt.Println("**", r.Message); return nil }
func (p pretty) WithAttrs([]slog.Attr) slog.Handler { return p }

func sayAll() {
	slog.With("peer", 7).Warn("default", "role", leader)
	slog.Debug("off")
	text := slog.NewTextHandler(os.Stderr, nil).WithAttrs([]slog.Attr{slog.Int("peer", 7)})
	slog.New(text).Warn("text", "role", leader)
	slog.New(slog.NewJSONHandler(io.Discard, nil)).With("peer", 7).Warn("json", "role", "leader")
	slog.New(pretty{text}).With("peer", 7).Warn("own handler", "role", leader)
	fmt.Println(`{"level":"warn","msg":"printed","peer":7,"role":"leader"}`)
	slog.Error("clash", "msg", "mine", "level", 2)
	fmt.Print("no newline")
}
"""


@pytest.mark.nightly
@needs_go
@pytest.mark.same_path
@pytest.mark.parametrize("command", ["test", "gotest"])
def test_a_record_of_slog_arrives_once_and_whole(tmp_path: Path, command: str) -> None:
    lab = shutil.copytree(LAB, tmp_path / "lab", ignore=shutil.ignore_patterns(".raftkit"))
    (lab / "src/raft/say.go").write_text(GO_RECORDS)
    raft = lab / "src/raft/raft.go"
    raft.write_text(raft.read_text().replace("\trf.changed = sync", "\tsayAll()\n\trf.changed = sync"))
    done = run_raftkit(command, "TestInitialElection2A", "--seed", "1", cwd=lab)
    assert done.returncode == 0, done.stdout + done.stderr
    *records, clash, text = chosen_lines(lab, "TestInitialElection2A")
    assert (clash["level"], clash["text"], clash["fields"]) == ("error", "clash", {"msg": "mine", "level": 2})
    assert [record["text"] for record in records] == ["default", "text", "json", "own handler", "printed"]
    for record in records:
        assert (record["level"], record["fields"]) == ("warning", {"peer": 7, "role": "leader"})
    assert (text["topic"], text["text"]) == ("PRNT", "no newline")
