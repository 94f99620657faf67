"""Finds the variables in which an app keeps its term, role, log and commit index, by their names and values."""

import ast
import os
import re
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from enum import Enum
from functools import cached_property, lru_cache, partial
from operator import attrgetter, itemgetter
from pathlib import Path
from types import ModuleType, SimpleNamespace
from typing import Any
from warnings import catch_warnings

from raftkit.contract import is_generated
from raftkit.contract.app_adapter import AppAdapter
from raftkit.simulator import ModuleSpace
from raftkit.support.paths import is_library_file
from raftkit.trace.messages import normalize_name
from raftkit.worlds.app._words import attributes_of

DEEPEST = 5
"""A module, its server, the node, its storage, and the log's own list."""
MOST_PLACES = 20_000
NAMES = {
    "term": ("currentterm", "currterm", "curterm", "term", "termnumber", "termid", "myterm", "raftterm"),
    "is_leader": ("role", "currentrole", "state", "currentstate", "nodestate", "status", "type", "isleader"),
    "log": ("log", "raftlog", "logentries", "entries", "logs", "logtable", "loglist"),
    "commit_index": ("commitindex", "commitlength", "commitlen", "committedindex", "commitedindex",
                     "lastcommitindex", "lastcommittedindex", "commit", "committed"),
}  # fmt: skip
"""By the adapter's getter, the usual names of its variable, the likeliest first."""
_SNAPSHOT_INDEXES = (
    "lastincludedindex",
    "snapshotindex",
    "snapshotlastindex",
    "lastsnapshotindex",
    "logoffset",
)
_ROLES = ("follower", "candidate", "leader")
_NO_LEADER = re.compile(r"(?:^|[^a-z])(?:not?|non|pre)[_-]?leader|leaderless", re.IGNORECASE)
_LEADER_IN_NAME = re.compile(r"leader(?=(?:_?(?:state|role|status|enum))?$)", re.IGNORECASE)


@dataclass(frozen=True, slots=True, eq=False)
class AppVariable:
    """A variable, with the value that it had during the search. One without a ``holder`` is where the search began."""

    holder: "AppVariable | None"
    name: str
    value: Any
    is_property: bool = False

    @property
    def way(self) -> "list[AppVariable]":
        """The places that lead here, and this one."""
        return [self] if self.holder is None else [*self.holder.way, self]

    @property
    def plain_name(self) -> str:
        """``currentterm`` for ``currentTerm``, for a private ``_Node__current_term``, and ``current_term.value``."""
        name = normalize_name(self.name.rpartition("__")[2])
        return self.holder.plain_name if name == "value" and self.holder else name

    @property
    def text(self) -> str:
        """As its author knows it: ``Node.current_term``, or ``state['term']``."""
        if self.holder is None or isinstance(holder := self.holder.value, ModuleType):
            return self.name
        if isinstance(holder, dict):
            return f"{self.holder.text}[{self.name!r}]"
        if self.plain_name == self.holder.plain_name:
            return f"{self.holder.text}.{self.name}"
        return f"{(holder if isinstance(holder, type) else type(holder)).__name__}.{self.name}"

    @property
    def expression(self) -> str | None:
        """How a getter reads it, as in ``self.find("Node").term``; None if no object or module of the app holds it."""
        if self.holder is None:
            return None
        holder = self.holder.value
        if isinstance(holder, dict | type | SimpleNamespace):
            step = f"[{self.name!r}]" if isinstance(holder, dict) else f".{self.name}"
            return self.holder.expression and self.holder.expression + step
        owner = Path(str(holder.__file__)).name if isinstance(holder, ModuleType) else type(holder).__name__
        return f'self.find("{owner}").{self.name}'

    def has_name_like(self, getter: str) -> bool:
        """Whether its name contains one of the usual names, as ``log_data`` does."""
        return any(name in self.plain_name for name in NAMES[getter])

    def reader(self) -> Callable[[], Any]:
        """Return what reads the present value. It follows the whole way, since an object on it may be replaced."""
        if self.holder is None:
            return lambda: self.value
        step: Any = (itemgetter if isinstance(self.holder.value, dict) else attrgetter)(self.name)
        if self.holder.holder is None:
            return partial(step, self.holder.value)
        read_holder = self.holder.reader()
        return lambda: step(read_holder())


class AppVariables:
    """The variables of an app at one moment.

    Args:
        holdings: Objects to look into besides the app's modules, each with a name.
    """

    def __init__(self, space: ModuleSpace, holdings: Iterable[tuple[str, Any]]) -> None:
        self._kernel = space.kernel
        self._modules = {each.__name__: each for each in space.own_modules() if _is_written_by_user(each)}
        self._places = list(self._walk([*self._modules.items(), *holdings]))

    def find_object(self, name: str) -> Any:
        """Return the object of a class, or the module of a file; None if there is none."""
        modules = (each for each in self._modules.values() if str(each.__file__).endswith(os.sep + name))
        objects = (place.value for place in self._places if type(place.value).__name__ == name)
        return next(modules, next(objects, None))

    def find(self, getter: str, near: AppVariable | None) -> list[AppVariable]:
        """Return the variables that fit a getter, the likeliest first: that lies ``near`` another of the node."""
        names = NAMES[getter]

        def rank(place: AppVariable) -> tuple[bool, bool, int, int]:
            name = place.plain_name
            is_default = place.holder is not None and isinstance(place.holder.value, type)
            shared = len(set(place.way) & set(near.way)) if near else 0
            return place.is_property, is_default, -shared, names.index(name) if name in names else len(names)

        properties = (self._read(place) for place in self._places if place.plain_name in names)
        places = [*self._places, *filter(None, properties)]
        fitting = [place for place in places if place.holder and self._fits(getter, place)]
        if not fitting and getter == "is_leader" and self._role_constants():
            # These constants are weaker evidence than LEADER, so they never displace a role of another type.
            named = [place for place in places if place.holder and place.plain_name in names]
            fitting = [place for place in named if type(place.value) is int]
        return sorted(fitting, key=rank)

    def is_own_list(self, log: Any) -> bool:
        """Whether a getter has returned one of the app's variables, and not a list that it has made."""
        return any(place.value is log for place in self._places)

    def roots(self) -> dict[str, Any]:
        """Return the modules, and the objects that a module or a function holds, by their names for ``find``."""
        names = [Path(str(module.__file__)).name for module in self._modules.values()]
        for place in self._places:
            kind = type(place.value)
            if (
                len(place.way) <= 2
                and kind.__module__ in self._modules
                and not issubclass(kind, Enum | AppAdapter)
            ):
                names.append(kind.__name__)
        return {name: self.find_object(name) for name in dict.fromkeys(names)}

    def values_in(self, holder: Any) -> Iterator[tuple[str, Any]]:
        """Yield the variables of a value, with those of its properties that only read."""
        for name, value in self._members(holder).items():
            if type(name) is str and not name.startswith("__"):
                place = AppVariable(AppVariable(None, "", holder), name, value)
                yield name, (self._read(place) or place).value

    def _read(self, place: AppVariable) -> AppVariable | None:
        """Return a property with its value; None for anything else, and if it cannot be read safely."""
        if type(place.value) is not property or place.holder is None:
            return None
        holder = place.holder.value
        is_decorated = getattr(place.value.fget, "__name__", "") == place.name
        if issubclass(type(holder), type | dict) or not is_decorated:
            return None
        task, self._kernel.current = self._kernel.current, None  # as a getter, it is read in no thread
        try:
            with suppress(Exception):
                if place.name in self._plain_members:
                    return AppVariable(
                        place.holder, place.name, getattr(holder, place.name), is_property=True
                    )
            return None
        finally:
            self._kernel.current = task

    @cached_property
    def _plain_members(self) -> frozenset[str]:
        return plain_members(
            tuple(Path(str(module.__file__)).read_bytes() for module in self._modules.values())
        )

    def find_snapshot_index(self) -> AppVariable | None:
        """Return the variable that grows when the app compacts its log."""
        named = (each for each in self._places if each.plain_name.endswith(_SNAPSHOT_INDEXES))
        return next((each for each in named if type(each.value) is int), None)

    def candidates(self, getter: str) -> list[AppVariable]:
        """Return the app's own variables whose values would fit a getter, those with a similar name first."""
        kinds = {"log": (list, deque, dict), "is_leader": (str, Enum, int)}.get(getter, (int,))
        own = (each for each in self._places if each.expression and not each.name.isupper())
        fitting = (each for each in own if issubclass(type(each.value), kinds))
        return sorted(fitting, key=lambda each: not each.has_name_like(getter))

    def leader_test(self, role: AppVariable) -> Callable[[Any], bool]:
        """Return what tells whether a value of the role is the leader's."""
        if type(role.value) is bool:
            return bool
        if type(role.value) is int:
            number = self._leader_number()
            return lambda value: value == number
        return lambda value: _role_in(value) == "leader" and not (_NO_LEADER.search(_name_of(value)))

    def _fits(self, getter: str, place: AppVariable) -> bool:
        name, value = place.plain_name, place.value
        is_named = name in NAMES[getter]
        if getter == "log":
            return is_named and isinstance(value, list | deque)
        if getter != "is_leader":
            return is_named and type(value) is int
        if type(value) is bool:
            return name == "isleader"
        if type(value) is int:
            return is_named and bool(self._upper_case_constants())
        # Under any name, "follower" is a role, but not in the constant FOLLOWER = "follower".
        is_constant = place.name.isupper() or any(role in name for role in _ROLES)
        return _role_in(value) != "" if is_named else _role_in(value) == "follower" and not is_constant

    def _leader_number(self) -> int:
        """Return the value of the constant that most likely stands for the leader's role."""
        constants = [*self._upper_case_constants(), *self._role_constants()]
        constants.sort(key=lambda constant: bool(_NO_LEADER.search(constant.name)))
        number: int = constants[0].value
        return number

    def _upper_case_constants(self) -> list[AppVariable]:
        """Return constants such as ``LEADER = 2``. Those with a twin ``FOLLOWER`` come before ``FIRST_LEADER``."""
        constants = [
            place
            for place in self._numbers.values()
            if place.name.endswith(("LEADER", "LEADER_STATE")) and place.value >= 0
        ]
        constants.sort(key=lambda constant: self._twin(constant, "follower") is None)
        return constants

    def _role_constants(self) -> list[AppVariable]:
        """Return constants in any case, such as ``StateLeader`` or ``leader``.

        Such a name may also hold the leader's id, so it counts only beside different numbers for the other two roles.
        """
        constants = []
        for place in self._numbers.values():
            twins = [self._twin(place, role) for role in _ROLES]
            if len({twin.value for twin in twins if twin is not None}) == len(_ROLES):
                constants.append(place)
        return constants

    def _twin(self, leader: AppVariable, role: str) -> AppVariable | None:
        """Return the number for a role that is spelled like the leader's: ``StateFollower`` for ``StateLeader``."""
        word = _LEADER_IN_NAME.search(leader.name)
        if word is None:
            return None
        spelling = {"LEADER": role.upper(), "Leader": role.title()}.get(word[0], role)
        return self._numbers.get((leader.holder, leader.name.replace(word[0], spelling)))

    @cached_property
    def _numbers(self) -> dict[tuple[AppVariable | None, str], AppVariable]:
        return {(place.holder, place.name): place for place in self._places if type(place.value) is int}

    def _walk(self, roots: list[tuple[str, Any]]) -> Iterator[AppVariable]:
        waiting = deque((AppVariable(None, name, value), 0) for name, value in roots)
        seen: set[int] = set()
        for _ in range(MOST_PLACES):
            if not waiting:
                return
            place, depth = waiting.popleft()
            yield place
            if depth < DEEPEST and id(place.value) not in seen:
                seen.add(id(place.value))
                waiting += [
                    (AppVariable(place, name, value), depth + 1)
                    for name, value in self._members(place.value).items()
                    if type(name) is str and not name.startswith("__")
                ]

    def _members(self, value: Any) -> dict[Any, Any]:
        """Only the type of a value is asked: Flask's ``request`` raises at any question outside a handler."""
        kind = type(value)
        if issubclass(kind, dict):
            return dict(dict.items(value))
        if kind is SimpleNamespace or (kind is ModuleType and value.__name__ in self._modules):
            return dict(vars(value))
        cls = value if issubclass(kind, type) else kind
        if cls.__module__ not in self._modules or issubclass(cls, Enum | AppAdapter):
            return {}
        return dict(vars(cls)) if cls is value else {**vars(cls), **attributes_of(value)}


def _is_written_by_user(module: ModuleType) -> bool:
    file = vars(module).get("__file__")
    return isinstance(file, str) and not is_library_file(file) and not is_generated(Path(file))


def _role_in(value: Any) -> str:
    """Read ``"Leader"``, ``"L"``, ``Role.LEADER``, or an object of a class ``LeaderState``; empty for anything else."""
    return _role_named(_name_of(value))


def _name_of(value: Any) -> str:
    kind = type(value)
    return str(value if kind is str else value._name_ if issubclass(kind, Enum) else kind.__name__)


@lru_cache(maxsize=64)
def _role_named(name: str) -> str:
    text = name.lower()
    for role in _ROLES:
        if text == role[0] or (role in text and " " not in text):
            return role
    return ""


# This part decides whether a property of an app only reads variables.
#
# raftkit reads the state between the steps of the app's threads, where no lock, file or socket is simulated. So it
# calls no property whose source does anything else, or uses another member of the app that does.

_STATEMENTS = (ast.Return, ast.If, ast.Assert, ast.Assign, ast.AnnAssign, ast.Expr, ast.Pass)
_BUILTINS = frozenset({"bool", "int", "isinstance", "len", "list", "max", "min", "str", "type"})
_METHODS = frozenset({"copy", "lower", "upper"})


@lru_cache(maxsize=8)
def plain_members(sources: tuple[bytes, ...]) -> frozenset[str]:
    """Return the names of the properties and methods that only read. If two have one name, both must."""
    functions = [*_functions_in(sources)]
    names = {function.name for function in functions}
    properties = {function.name for function in functions if function.decorator_list}
    plain = set(names)
    while True:
        others = {
            function.name for function in functions if not _only_reads(function, names, properties, plain)
        }
        if not plain & others:
            return frozenset(plain)
        plain -= others


def _functions_in(sources: tuple[bytes, ...]) -> Iterator[ast.FunctionDef]:
    for source in sources:
        with catch_warnings(action="ignore"):
            tree = ast.parse(source)
        for node in ast.walk(tree):
            if isinstance(node, ast.FunctionDef):
                decorators = map(ast.unparse, node.decorator_list)
                if not any(decorator.endswith((".setter", ".deleter")) for decorator in decorators):
                    yield node


def _only_reads(function: ast.FunctionDef, names: set[str], properties: set[str], plain: set[str]) -> bool:
    if any(ast.unparse(decorator) != "property" for decorator in function.decorator_list):
        return False
    for node in (inner for statement in function.body for inner in ast.walk(statement)):
        match node:
            case ast.stmt() if not isinstance(node, _STATEMENTS):
                return False
            case ast.Attribute(ctx=ast.Store()) | ast.Subscript(ctx=ast.Store()):
                return False
            case ast.Attribute(attr=name) if name in properties and name not in plain:
                return False
            case ast.Call() if not _is_plain_call(node, names, plain):
                return False
    return True


def _is_plain_call(call: ast.Call, names: set[str], plain: set[str]) -> bool:
    match call:
        case ast.Call(ast.Name(name)):
            return name in _BUILTINS
        case ast.Call(ast.Attribute(attr=name)) if name in names:
            return name in plain and ast.unparse(call.func).startswith("self.")
        case ast.Call(ast.Attribute(attr="get"), [ast.Constant(str(key)), *_]):
            return key.isidentifier()  # a dictionary's, and neither a queue's nor one of HTTP
        case ast.Call(ast.Attribute(attr=name)):
            return name in _METHODS
    return False
