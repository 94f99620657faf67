"""Does a class have the shape of a Raft implementation? Checked before any test runs."""

import difflib
import dis
import inspect
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from types import ModuleType
from typing import Any

from raftkit.contract._app_source import declared_cluster_size, declared_saving, is_app_adapter
from raftkit.contract._optional_parts import has_method, optional_parts
from raftkit.contract._other_raft import ADAPTER
from raftkit.contract._raft_class import RAFT_METHODS, RAFT_NAME
from raftkit.contract._rpc_names import check_names
from raftkit.contract._types import Clerk, KVServer, SnapshottingRaft
from raftkit.contract.app_adapter import AppAdapter
from raftkit.errors import ContractError
from raftkit.support.text import shorten

PAGE = "`raftkit docs contract`"
_SERVICE_ADVICE = "see `raftkit docs kv`; `raftkit new --kv DIR` creates a skeleton"
_LONGEST_LIST = 200
_PROTOCOLS = (SnapshottingRaft, KVServer, Clerk, AppAdapter)


@dataclass(frozen=True, slots=True)
class _MethodSpec:
    parameters: tuple[str, ...]
    text: str
    needed: bool = True
    keywords: tuple[str, ...] = ()


REQUIRED_METHODS = {
    "__init__": _MethodSpec(
        ("peers", "me", "persister", "apply_ch"), "def __init__(self, peers, me, persister, apply_ch) -> None"
    ),
    "start": _MethodSpec(
        ("command",), "def start(self, command) -> tuple[int, int, bool]   # index, term, is_leader"
    ),
    "get_state": _MethodSpec((), "def get_state(self) -> tuple[int, bool]   # current term, is_leader"),
    "kill": _MethodSpec((), "def kill(self) -> None"),
    "snapshot": _MethodSpec(
        ("index", "snapshot"), "def snapshot(self, index, snapshot) -> None", needed=False
    ),
}
"""What the harness calls, and with what. Without ``snapshot`` an implementation runs 2A to 2C."""

_WITH_VOTERS = replace(
    REQUIRED_METHODS["__init__"],
    text="def __init__(self, peers, me, persister, apply_ch, voters) -> None   # since it has change_members",
    keywords=("voters",),
)

ADAPTER_METHODS = {
    "open": _MethodSpec((), "def open(self) -> None"),
    "tick": _MethodSpec((), "def tick(self) -> None"),
    "step": _MethodSpec(("sender", "kind", "message"), "def step(self, sender, kind, message) -> None"),
    "propose": _MethodSpec(("command",), "def propose(self, command) -> int", needed=False),
    "state": _MethodSpec((), "def state(self) -> tuple[int, bool]   # current term, is_leader"),
    "compact": _MethodSpec(
        ("applied", "snapshot"), "def compact(self, applied, snapshot) -> None", needed=False
    ),
}
"""What the base class of an adapter calls."""
_ADAPTER_PARTS = {
    "begin_read": _MethodSpec(("token",), "def begin_read(self, token) -> None"),
    "begin_change": _MethodSpec(("voters", "learners"), "def begin_change(self, voters, learners) -> bool"),
    "begin_transfer": _MethodSpec(("to",), "def begin_transfer(self, to) -> None"),
}
"""Its optional methods. Each counts only with exactly these parameters."""
_CURRENT_MEMBERS = _MethodSpec((), "def current_members(self) -> Members   # since it has begin_change")
_NEVER_ASYNC = ("state", "current_members")

APP_METHODS = {
    "argv": _MethodSpec((), "def argv(self) -> list[str]"),
    "submit": _MethodSpec(("word",), "def submit(self, word) -> None"),
    "address": _MethodSpec(("server",), "def address(self, server) -> str", needed=False),
    **{
        name: _MethodSpec((), f"def {name}(self)", needed=False)
        for name in ("env", "files", "term", "is_leader", "log", "commit_index")
    },
}
"""What raftkit calls of an ``AppAdapter``."""

SERVICE_METHODS = {
    "KVServer": {
        "__init__": _MethodSpec(
            ("raft", "apply_ch", "persister", "max_raft_state"),
            "def __init__(self, raft, apply_ch, persister, max_raft_state) -> None",
        ),
        "kill": REQUIRED_METHODS["kill"],
    },
    "Clerk": {
        "__init__": _MethodSpec(("servers",), "def __init__(self, servers) -> None"),
        "get": _MethodSpec(("key",), "def get(self, key) -> str"),
        "put": _MethodSpec(("key", "value"), "def put(self, key, value) -> None"),
        "append": _MethodSpec(("key", "value"), "def append(self, key, value) -> None"),
    },
}
"""The classes of a key/value service, and what the harness calls."""

_OTHER_NAMES = {
    "get": ("Get",),
    "put": ("Put",),
    "append": ("Append",),
    "start": ("Start", "propose", "submit"),
    "get_state": ("GetState", "getState", "state"),
    "kill": ("Kill", "stop", "shutdown"),
    "snapshot": ("Snapshot",),
}


def find_class(module: ModuleType, class_name: str = "") -> type:
    """The class to construct.

    Without a name: the only class of the module that has ``start`` and ``get_state`` (a class that others
    of them are made from does not count), or among several the one called ``Raft``. Classes that the
    module imports from elsewhere count when it has none of its own.

    ``_tested_subclass.py`` calls this with empty classes that have only a name, bases and those two methods.

    Raises:
        ContractError: None fits, or several do.
    """
    where = str(module.__file__)
    if class_name:
        found = getattr(module, class_name, None)
        if isinstance(found, type):
            return found
        raise ContractError(
            f"{module.__name__} has no class {class_name}",
            where=where,
            found=_names(_classes(module)),
            wanted=f"class {class_name}",
        )
    classes = _classes(module)
    fitting = _fitting(classes) or _fitting(_classes(module, imported=True))
    named = [cls for cls in classes if cls.__name__ == RAFT_NAME]
    if len(fitting) == 1:
        return fitting[0]
    if len(named) == 1 and (not fitting or named[0] in fitting):
        return named[0]
    if not fitting:
        raise ContractError(
            "no Raft class found",
            where=where,
            found=_names(classes) or "no class at all",
            wanted="a class with the methods start, get_state and kill, for example `class Raft:`",
            advice=f"see {PAGE}; `raftkit new DIR` creates a skeleton. If your Raft has another interface, {ADAPTER}",
        )
    raise ContractError(
        "several classes could be the implementation",
        where=where,
        found=_names(fitting),
        wanted="only one such class, or a path that ends with the name of the class to test",
        advice=f"--impl {module.__file__}:{fitting[0].__name__}",
    )


def check_interface(cls: type, *, file: str) -> None:
    """Check that the harness can construct and call ``cls``.

    Raises:
        ContractError: Methods are missing, misnamed, or take other parameters. It names all of them, with the
            implementer's own signatures beside the wanted ones.
    """
    if issubclass(cls, AppAdapter):
        _check_app_adapter(cls, file)
        return
    is_adapter = hasattr(cls, "_raftkit_handlers")
    errors = [*_contract_mismatches(cls, file), *(_adapter_mismatches(cls, file) if is_adapter else ())]
    advice = (
        "see `raftkit docs library`; `raftkit new --adapter DIR` creates a working adapter"
        if is_adapter
        else f"see {PAGE}. If your Raft has another interface, {ADAPTER}"
    )
    try:
        check_names(cls, file=file)
    except ContractError as error:
        if not errors:
            raise
        errors.append(error)
    if errors:
        raise all_mismatches(cls.__name__, errors, where=f"{file}:{_line(cls)}", advice=advice)


def _check_app_adapter(cls: type[AppAdapter], file: str) -> None:
    where = f"{file}:{_line(cls)}"
    errors = [*_mismatches(cls, APP_METHODS, file)]
    if not is_app_adapter(Path(file)):
        wanted = "from raftkit.contract.app_adapter import AppAdapter"
        errors.append(
            ContractError("the adapter's own file must import its base class", where=where, wanted=wanted)
        )
    if cls.cluster_size != declared_cluster_size(Path(file)):
        message = "cluster_size must be a plain number in the adapter's file: raftkit reads it before it runs any code"
        errors.append(ContractError(message, where=where, wanted="cluster_size = 5"))
    # An adapter may have a method of its own with one of these names.
    if not callable(cls.saves) and cls.saves is not declared_saving(Path(file)):
        message = (
            "saves must be True or False, on a line of its own: raftkit reads it before it runs any code"
        )
        errors.append(ContractError(message, where=where, wanted="saves = True"))
    if not callable(cls.compacts) and not isinstance(cls.compacts, bool | None):
        errors.append(ContractError("compacts must be True or False", where=where, wanted="compacts = False"))
    if errors:
        raise all_mismatches(cls.__name__, errors, where=where, advice="see `raftkit docs apps`")
    check_names(cls, file=file)


def service_classes(module: ModuleType) -> tuple[type, type]:
    """Return the classes ``KVServer`` and ``Clerk`` of a module.

    Raises:
        ContractError: One is missing.
    """
    for name in SERVICE_METHODS:
        if not isinstance(found := getattr(module, name, None), type) or _is_raftkits(found):
            raise ContractError(
                f"{module.__name__} has no class {name}",
                where=str(module.__file__),
                found=_names(_classes(module)) or "no class at all",
                wanted="the classes KVServer and Clerk, defined in this file or imported into it",
                advice=_SERVICE_ADVICE,
            )
    return module.KVServer, module.Clerk


def check_service(module: ModuleType) -> None:
    """Check that the harness can construct and call the server and the clerk of a module.

    Raises:
        ContractError: As for ``check_interface``.
    """
    file, errors = str(module.__file__), list[ContractError]()
    for cls, methods in zip(service_classes(module), SERVICE_METHODS.values(), strict=True):
        errors += _mismatches(cls, methods, file)
        public = {name: getattr(cls, name, None) for name in dir(cls) if not name.startswith("_")}
        if coroutines := [name for name, method in public.items() if inspect.iscoroutinefunction(method)]:
            errors.append(
                ContractError(
                    f"{cls.__name__}.{coroutines[0]} is async",
                    where=f"{file}:{_line(public[coroutines[0]])}",
                    wanted="plain methods and threads; only the Raft below a service may use asyncio",
                )
            )
    if errors:
        raise all_mismatches("the service", errors, where=file, advice=_SERVICE_ADVICE)


def _contract_mismatches(cls: type, file: str) -> Iterator[ContractError]:
    methods = dict(REQUIRED_METHODS)
    try:
        if optional_parts(cls).changes:
            methods["__init__"] = _WITH_VOTERS
    except ContractError as error:
        error.where = f"{file}:{_line(cls)}"  # only now, because finding a class's line parses its file
        yield error
    yield from _mismatches(cls, methods, file)


def _mismatches(cls: type, methods: dict[str, _MethodSpec], file: str) -> Iterator[ContractError]:
    for name, wanted in methods.items():
        method = inspect.getattr_static(cls, name, None)
        if name == "__init__" and method is object.__init__:
            method = None
        if method is not None and any(
            method is inspect.getattr_static(each, name, None) for each in _PROTOCOLS
        ):
            method = None  # only inherited from the contract's Protocol, which does nothing
        if method is not None:
            yield from _wrong_parameters(cls, name, wanted, file)
        elif wanted.needed:
            yield _missing(cls, name, wanted, file)


def _adapter_mismatches(cls: type, file: str) -> list[ContractError]:
    errors: list[ContractError] = []
    optional: list[ContractError] = []  # no reason to refuse: elections can be tested without these
    is_async = any(base.__name__ == "AsyncAdapter" and _is_raftkits(base) for base in cls.__mro__)
    parts = {name: spec for name, spec in _ADAPTER_PARTS.items() if has_method(cls, name, spec.parameters)}
    if "begin_change" in parts:
        parts["current_members"] = _CURRENT_MEMBERS
    for name, plain in (ADAPTER_METHODS | parts).items():
        must_be_async = is_async and name not in _NEVER_ASYNC
        wanted = replace(plain, text=f"async {plain.text}") if must_be_async else plain
        method = getattr(cls, name)
        if not _is_raftkits(method):
            errors += _wrong_parameters(cls, name, wanted, file)
            # A plain function may return a coroutine, as a decorator's does.
            if inspect.iscoroutinefunction(method) and not must_be_async:
                base = "" if is_async or name in _NEVER_ASYNC else ", but the base class is not AsyncAdapter"
                message = f"{cls.__name__}.{name} is async{base}"
                errors.append(ContractError(message, where=f"{file}:{_line(method)}", wanted=wanted.text))
        elif _is_called(cls, name, is_async=is_async) and not _may_assign(cls, name):
            error = ContractError(
                f"{cls.__name__} has no method {name}", where=f"{file}:{_line(cls)}", wanted=wanted.text
            )
            (errors if wanted.needed else optional).append(error)
    return errors and errors + optional


def _is_called(cls: type, name: str, *, is_async: bool) -> bool:
    """Whether raftkit calls this method of an adapter in tests without snapshots, and has no default for it."""
    caller = {"state": "get_state", "propose": "start"}.get(name)
    if caller is not None:
        return _is_raftkits(getattr(cls, caller))
    return name != "compact" and not (is_async and name == "tick")


def _may_assign(cls: type, name: str) -> bool:
    """Whether an adapter may get a method at run time, as in ``self.tick = self.node.tick``."""
    own = (each for base in cls.__mro__ if not _is_raftkits(base) for each in vars(base).values())
    return any(
        step.opname == "STORE_ATTR" and step.argval == name
        for function in own
        if inspect.isfunction(function)
        for step in dis.get_instructions(function)
    )


def _is_raftkits(thing: object) -> bool:
    return str(getattr(thing, "__module__", "")).startswith("raftkit.")


def _wrong_parameters(cls: type, name: str, wanted: _MethodSpec, file: str) -> Iterator[ContractError]:
    method = getattr(cls, name)
    if not callable(method):
        yield ContractError(
            f"{cls.__name__}.{name} is not a method",
            where=file,
            found=f"{name} = {type(method).__name__}",
            wanted=wanted.text,
        )
        return
    try:
        signature = inspect.signature(method)
    except (TypeError, ValueError):
        return
    static = isinstance(inspect.getattr_static(cls, name), staticmethod | classmethod)
    arguments: list[Any] = [None] * (len(wanted.parameters) + (0 if static else 1))
    try:
        signature.bind(*arguments, **dict.fromkeys(wanted.keywords))
    except TypeError as error:
        yield ContractError(
            f"raftkit cannot call {cls.__name__}.{name}: {error}",
            where=f"{file}:{_line(method)}",
            found=f"def {name}{signature}",
            wanted=wanted.text,
        )


def _missing(cls: type, name: str, wanted: _MethodSpec, file: str) -> ContractError:
    public = [key for key in dir(cls) if not key.startswith("_")]
    other = [key for key in _OTHER_NAMES.get(name, ()) if key in public]
    other += difflib.get_close_matches(name, [key for key in public if key != name], n=1, cutoff=0.7)
    message = f"{cls.__name__} has no method {name}" + (" of its own" if name in public else "")
    if other:
        message += f"; should {other[0]} be called {name}?"
    return ContractError(
        message,
        where=f"{file}:{_line(cls)}",
        found="methods: " + (shorten(", ".join(public), _LONGEST_LIST) or "none"),
        wanted=wanted.text,
    )


def _classes(module: ModuleType, *, imported: bool = False) -> list[type]:
    """The classes that a module defines, or those that it imports; each once, whatever its names."""
    return list(
        dict.fromkeys(
            value
            for value in vars(module).values()
            if isinstance(value, type)
            and (value.__module__ != module.__name__ if imported else value.__module__ == module.__name__)
            and value.__module__.partition(".")[0] != "raftkit"
        )
    )


def has_raft_methods(cls: type) -> bool:
    """Whether a class defines or inherits ``start`` and ``get_state``."""
    return all(hasattr(cls, name) for name in RAFT_METHODS)


def _fitting(classes: list[type]) -> list[type]:
    """Those that look like an implementation, and are not merely what another is made from."""
    fitting = [cls for cls in classes if has_raft_methods(cls) or issubclass(cls, AppAdapter)]
    return [cls for cls in fitting if not any(cls in other.__mro__[1:] for other in fitting)]


def _names(classes: list[type]) -> str:
    return ", ".join(f"class {cls.__name__}" for cls in classes)


def _line(thing: Any) -> int:
    code = getattr(thing, "__code__", None)
    if code is not None:
        return int(code.co_firstlineno)
    try:
        return inspect.getsourcelines(thing)[1]
    except (OSError, TypeError):
        return 1


# One error for all differences between a Raft and the interface, so that one run shows all that is to be done.


def all_mismatches(
    subject: str, errors: Sequence[ContractError], *, where: str, advice: str
) -> ContractError:
    """Join errors about a class or a package; their numbers connect what was found with what is wanted."""
    if len(errors) == 1:
        (only,) = errors
        return ContractError(
            only.message,
            where=only.where,
            found=only.found,
            wanted=only.wanted,
            advice=advice,
            refusal=only.refusal,
        )
    found: list[str] = []
    details = {""}
    for number, error in enumerate(errors, 1):
        found.append(f"{number}. {error.message}")
        if error.found not in details:  # each missing method comes with the same list of the others
            details.add(error.found)
            found += [f"   {line}" for line in error.found.splitlines()]
    return ContractError(
        f"{subject} differs from raftkit's interface in {len(errors)} ways",
        where=where,
        found="\n".join(found),
        wanted="\n".join(
            f"{number}. {error.wanted}" for number, error in enumerate(errors, 1) if error.wanted
        ),
        advice=advice,
    )
