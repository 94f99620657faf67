"""Who may import whom, what may not appear where, and that what is public is explained.

It reads the source and runs nothing of it.
"""

import ast
import importlib
import re
from collections import defaultdict
from collections.abc import Collection, Iterable
from operator import attrgetter
from pathlib import Path

import pytest
from raftkit_source import nodes_of, tree_of

import raftkit
from raftkit.oracles import ORACLES

ROOT = Path(raftkit.__file__).parent

COMMANDS = (
    "shrink",
    "triggers",
    "stress",
    "bisect",
    "perf",
    "when_decided",
    "explore",
    "debug",
    "zoo",
    "test",
    "grade",
    "gotest",  # the last, so that no other command imports it
)
ROOMS_UPWARDS = (
    *("model", "errors", "support", "course", "stored"),
    *("contract", "simulator", "trace", "trace/meanings", "oracles", "linearizability"),
    *("invariants", "explain", "report"),
    *("worlds", "cluster", "suite", "runner", "runner/gotest"),
    *(
        "sessions",
        "sessions/chaos",
        "sessions/saved",
        "sessions/batch",
        "sessions/gotest",
        "sessions/test_session",
        "pytest_plugin",
    ),
    *("commands", *(f"commands/{command}" for command in COMMANDS), "cli"),
)
"""Each may import those before it."""
BLIND = {
    "oracles": {"contract", "simulator"},  # they read events and nothing else
    "linearizability": {"contract", "simulator", "trace/meanings", "oracles"},
    "sessions/chaos": {"cluster", "suite", "runner", "runner/gotest"},  # it writes text
    "invariants": {"contract", "simulator", "oracles", "linearizability"},
    "explain": {"contract", "simulator"},
    "report": {"contract", "simulator"},
    **{f"commands/{command}": {"pytest_plugin"} for command in COMMANDS if command != "test"},
    # What they share is in sessions/batch.
    **{f"commands/{command}": {"pytest_plugin", "commands/stress"} for command in ("gotest", "grade")},
}
"""What a room must not know although it lies below."""

WITHOUT_REAL_TIME = (
    "model",
    "errors",
    "simulator",
    "contract",
    "trace",
    "trace/meanings",
    "worlds",
    "cluster",
    "oracles",
    "linearizability",
    "suite",
    "sessions/chaos",
)
"""Rooms in which everything follows from the seed."""
IN_REAL_TIME = ("worlds/sandbox/", "worlds/go/", "worlds/program/")
"""But for these folders: they start, watch and end processes of the machine's own, and tell the time to nobody."""

FORBIDDEN_MODULES = frozenset({
    "asyncio.subprocess", "multiprocessing", "secrets", "select", "selectors", "signal", "socket", "subprocess", "_thread",
    "concurrent.futures",
})  # fmt: skip
FORBIDDEN_CALLS = frozenset({
    "time.time", "time.time_ns", "time.monotonic", "time.monotonic_ns", "time.perf_counter", "time.perf_counter_ns",
    "time.process_time", "time.sleep", "datetime.now", "datetime.utcnow", "datetime.today", "date.today",
    "datetime.datetime.now", "datetime.date.today", "os.urandom", "os.getpid", "uuid.uuid4", "uuid.uuid1",
    "threading.Thread", "threading.Lock", "threading.Timer", "random.SystemRandom",
})  # fmt: skip
STANDS_IN = {
    "simulator/stdlib/_fakes.py",
    "simulator/stdlib/_threading.py",
    "simulator/stdlib/_asyncio.py",
    "contract/adapter.py",
    "contract/_adapter_base.py",
}
"""Files that import the real thing in order to stand in its place; the adapter runs inside of servers, in their time."""
ALLOWED = {
    *(("simulator/_audit_hook.py", name) for name in ("_thread", "_thread.get_ident", "threading")),
    *(("simulator/stdlib/_fakes.py", name) for name in ("select", "socket")),
    *((f"worlds/app/sockets/{file}.py", "socket") for file in ("_modules", "_socket")),
    ("worlds/app/sockets/_host.py", "socket.*"),
    *(
        ("worlds/app/sockets/_modules.py", name)
        for name in ("select", "select.*", "selectors", "selectors.*")
    ),
}
"""The guard asks which real thread it is in, and sees others begin; it starts none. Stand-ins have the names of what
they refuse or simulate."""
OWN_NAMES = {
    "simulator/stdlib/_threading.py": {"threading.Thread"},
    "contract/adapter.py": {"threading.Thread", "threading.Lock", "time.sleep"},
    "contract/_adapter_base.py": {"time.time_ns"},
}
"""Calls of the stand-in under the real one's name."""


def _files() -> list[Path]:
    return sorted(path for path in ROOT.rglob("*.py") if "_data" not in path.parts)


def _name(path: Path) -> str:
    return path.relative_to(ROOT).as_posix()


def _room(path: Path) -> str:
    return _room_of(_module(path))


def _room_of(module: str) -> str:
    """Return ``sessions/saved`` for ``raftkit.sessions.saved.store``, and ``trace`` for ``raftkit.trace.causality``."""
    parts = module.split(".")[1:]
    return "/".join(parts[:2] if "/".join(parts[:2]) in ROOMS_UPWARDS else parts[:1])


def _module(path: Path) -> str:
    parts = ["raftkit", *path.relative_to(ROOT).with_suffix("").parts]
    return ".".join(parts[:-1] if parts[-1] == "__init__" else parts)


def _imports(path: Path) -> list[tuple[str, int]]:
    """Every module that is imported, wherever in the file, with its line."""
    found = []
    for node in nodes_of(path):
        if isinstance(node, ast.Import):
            found += [(alias.name, node.lineno) for alias in node.names]
        elif isinstance(node, ast.ImportFrom) and node.module is not None:
            found += [(f"{node.module}.{alias.name}", node.lineno) for alias in node.names]
    return found


FILES = _files()
ROOMS = sorted({_room(path) for path in FILES} - {"", "__main__"})


def test_every_room_is_in_the_list() -> None:
    """A new room says where it belongs before anybody imports it."""
    assert set(ROOMS) == set(ROOMS_UPWARDS)


@pytest.mark.parametrize("room", ROOMS_UPWARDS)
def test_a_room_imports_only_those_below_it(room: str) -> None:
    """The kernel knows nothing of Raft, the cluster nothing of suites, and oracles read nothing but events."""
    allowed = set(ROOMS_UPWARDS[: ROOMS_UPWARDS.index(room) + 1]) - BLIND.get(room, set())
    wrong = []
    for path in FILES:
        if _room(path) != room:
            continue
        for name, line in _imports(path):
            if name.startswith("raftkit.") and _room_of(name) in set(ROOMS) - allowed:
                wrong.append(f"{_name(path)}:{line} imports {name}")
    assert wrong == []


READERS_OF_STORED_DATA = (
    "stored/",
    "trace/_reader.py",
    "report/timeline/_page.py",
    "suite/_loader.py",
    "runner/repeating/recipe.py",
    "sessions/saved/history.py",
    "sessions/batch/plan/spec.py",
    "sessions/open_failures/_files.py",
    "commands/grade/",
)


def test_only_the_readers_of_stored_data_know_its_old_formats() -> None:
    importers = {
        _name(path) for path in FILES for name, _ in _imports(path) if name.startswith("raftkit.stored.")
    }
    assert [name for name in importers if not name.startswith(READERS_OF_STORED_DATA)] == []


def test_the_top_level_has_at_most_21_entries() -> None:
    assert len([path for path in ROOT.iterdir() if not path.name.startswith(("_", ".", "py."))]) <= 21


def test_worlds_know_of_explanations_only_the_types_of_a_recording() -> None:
    names = {name for path in FILES if _room(path) == "worlds" for name, _ in _imports(path)}
    modules = {
        name.rpartition(".")[0]
        for name in names
        if name.startswith(("raftkit.explain", "raftkit.invariants"))
    }
    assert modules == {"raftkit.invariants.recording.records"}


def test_an_oracle_is_in_the_file_of_its_name() -> None:
    """A failure names the oracle; the file is then found from the listing. Nothing else lies among them."""
    files = {path.stem for path in (ROOT / "oracles").glob("*.py")} - {"__init__"}
    assert files == set(ORACLES)
    assert {name: oracle.__module__ for name, oracle in ORACLES.items()} == {
        name: f"raftkit.oracles.{name}" for name in files
    }


def test_no_files_import_each_other() -> None:
    """Neither directly nor by way of others: then each can be read, and loaded, alone."""
    names = {_module(path): path for path in FILES}
    assert _rings({name: _imported(tree_of(path).body, name, names) for name, path in names.items()}) == {}


def test_the_runner_has_no_ring_even_by_type_hints_or_inside_functions() -> None:
    names = {_module(path): path for path in FILES if _room(path) == "runner"}
    assert _rings({name: _imported(nodes_of(path), name, names) for name, path in names.items()}) == {}


def _rings(wanted: dict[str, set[str]]) -> dict[str, list[str]]:
    while ready := {name for name, needs in wanted.items() if not needs & wanted.keys()}:
        wanted = {name: needs for name, needs in wanted.items() if name not in ready}
    return {name: sorted(needs & wanted.keys()) for name, needs in wanted.items()}


def _imported(nodes: Iterable[ast.AST], name: str, names: Collection[str]) -> set[str]:
    found = set()
    for node in nodes:
        if isinstance(node, ast.ImportFrom) and (node.module or "").startswith("raftkit"):
            for alias in node.names:
                whole = f"{node.module}.{alias.name}"
                found.add(whole if whole in names else str(node.module))
    return found - {name}


def test_at_most_six_files_ask_for_a_particular_language() -> None:
    """The others ask a ``Language`` what it can do, so that a new language changes few files."""
    languages = {f"raftkit.contract.languages.{name}" for name in ("PYTHON", "GO", "PROGRAM")}
    asking = [
        _name(path)
        for path in FILES
        if languages & {name for name, _ in _imports(path)}
        or any(getattr(node, "attr", "") in ("is_go", "is_program", "is_python") for node in nodes_of(path))
        or re.search(r'\blanguage(\.name)? [!=]= "', path.read_text())
    ]
    assert len(asking) <= 6, asking


def test_files_with_an_underscore_are_imported_by_their_own_room_only() -> None:
    """What is behind the door of a room may change without a word."""
    wrong = []
    for path in FILES:
        for name, line in _imports(path):
            parts = name.split(".")
            private = [index for index, part in enumerate(parts) if part.startswith("_") and index > 0]
            if parts[0] != "raftkit" or not private or parts[private[0]].startswith("__"):
                continue
            if _room(path) != _room_of(name):
                wrong.append(f"{_name(path)}:{line} imports {name}")
    assert wrong == []


@pytest.mark.parametrize("room", [room for room in WITHOUT_REAL_TIME if room in ROOMS])
def test_no_wall_clock_no_global_chance_no_threads_no_sockets(room: str) -> None:
    """A run that reads the machine cannot be repeated from its seed."""
    wrong = []
    for path in FILES:
        if _room(path) != room or _name(path).startswith(IN_REAL_TIME):
            continue
        for name, line in _imports(path):
            if (_name(path), name) in ALLOWED or (_name(path), f"{name.rpartition('.')[0]}.*") in ALLOWED:
                continue
            if _reaches_out(name) or (
                _name(path) not in STANDS_IN and name in ("random", "time", "threading")
            ):
                wrong.append(f"{_name(path)}:{line} imports {name}")
        for node in nodes_of(path):
            forbidden = FORBIDDEN_CALLS - OWN_NAMES.get(_name(path), set())
            if isinstance(node, ast.Call) and ast.unparse(node.func) in forbidden:
                wrong.append(f"{_name(path)}:{node.lineno} calls {ast.unparse(node.func)}")
    assert wrong == []


def _reaches_out(name: str) -> bool:
    if name.startswith("random."):
        return name != "random.Random"
    return any(name == module or name.startswith(module + ".") for module in FORBIDDEN_MODULES)


@pytest.mark.parametrize("room", ROOMS)
def test_a_room_explains_itself_and_lists_what_it_offers(room: str) -> None:
    """Its ``__init__`` has a docstring, and an ``__all__`` that is sorted, complete and true."""
    folder = ROOT / room
    if not folder.is_dir():
        assert ast.get_docstring(tree_of(ROOT / f"{room}.py"))
        return
    tree = tree_of(folder / "__init__.py")
    assert ast.get_docstring(tree)
    module = importlib.import_module(_module(folder / "__init__.py"))
    offered = list(getattr(module, "__all__", []))
    assert len(offered) == len(set(offered))
    missing = [name for name in offered if not hasattr(module, name)]
    assert missing == []
    exported = {
        alias.asname or alias.name
        for node in tree.body
        if isinstance(node, ast.ImportFrom) and (node.module or "").startswith(module.__name__)
        for alias in node.names
        if not (alias.asname or alias.name).startswith("_")
    }
    if offered:
        assert exported <= set(offered)


def test_public_names_are_explained() -> None:
    """Every public module, class, function and method has a docstring, unless it would only repeat a name."""
    wrong = []
    for path in FILES:
        if not ast.get_docstring(tree_of(path)):
            wrong.append(f"{_name(path)}: the module")
        module = ".".join(path.relative_to(ROOT.parent).with_suffix("").parts).removesuffix(".__init__")
        wrong += [f"{_name(path)}:{line} {name}" for name, line in _unexplained(tree_of(path).body, module)]
    assert wrong == []


def test_only_overrides_and_one_line_properties_need_no_docstring() -> None:
    source = """
class RaftkitError:
    'An exception, so it overrides what BaseException has.'
    def add_note(self, note): pass
    def new_method(self): pass
    @property
    def short(self): return 1
    @property
    def long(self):
        one = 1
        return one
"""
    found = _unexplained(ast.parse(source).body, "raftkit.errors")
    assert [name for name, _ in found] == ["RaftkitError.new_method", "RaftkitError.long"]


def _unexplained(body: list[ast.stmt], module: str, prefix: str = "") -> list[tuple[str, int]]:
    found = []
    for node in body:
        if not isinstance(
            node, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef
        ) or node.name.startswith("_"):
            continue
        decorators = {ast.unparse(decorator) for decorator in node.decorator_list}
        if any("overload" in text or text.endswith(".setter") for text in decorators):
            continue
        is_short_property = any(text.endswith("property") for text in decorators) and len(node.body) == 1
        if not (ast.get_docstring(node) or is_short_property or _is_override(module, prefix, node.name)):
            found.append((prefix + node.name, node.lineno))
        # The methods of a protocol are explained in the classes that implement it.
        if isinstance(node, ast.ClassDef) and "Protocol" not in map(ast.unparse, node.bases):
            found += _unexplained(node.body, module, f"{prefix}{node.name}.")
    return found


def _is_override(module: str, prefix: str, method: str) -> bool:
    if not prefix:
        return False
    cls = attrgetter(prefix.removesuffix("."))(importlib.import_module(module))
    return any(method in vars(base) for base in cls.__mro__[1:])


def test_a_class_name_means_one_thing() -> None:
    """A search for a name then finds one class. The Raft that warms up isolation must be called Raft, as any is."""
    files = defaultdict(list)
    for path in FILES:
        for node in tree_of(path).body:
            if isinstance(node, ast.ClassDef) and not node.name.startswith("_"):
                files[node.name].append(_name(path))
    assert {name for name, found in files.items() if len(found) > 1} == {"Raft"}


def test_only_the_course_knows_an_editions_folders_and_how_go_declares() -> None:
    """A new edition is then one row. Sentences for people may name a folder, and ``raftkit new`` copies one."""
    known = re.compile(
        r"^\S*(?:tester1|raft1|kvsrv1|kvtest1|shardkv1)\S*$|\^(?:\(\?:)?(?:func|package|type)\b"
    )
    wrong = [
        f"{_name(path)}:{node.lineno}"
        for path in FILES
        if _room(path) != "course" and _name(path) != "commands/new_folder.py"
        for node in nodes_of(path)
        if isinstance(node, ast.Constant) and isinstance(node.value, str) and known.search(node.value)
    ]
    assert wrong == []
