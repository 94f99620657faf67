"""What raftkit says if an app is not set up rightly. None of these is a verdict on its Raft."""

import platform
import shlex
import traceback
from collections.abc import Sequence
from enum import Enum
from importlib.metadata import PackageNotFoundError
from statistics import mode
from types import FrameType, ModuleType

from raftkit.errors import ContractError
from raftkit.simulator import Refused
from raftkit.support.installation import install_command
from raftkit.support.paths import is_harness_frame, is_library_file
from raftkit.worlds.app._getters import TITLES, Getters, StateReading
from raftkit.worlds.app._variables import AppVariable, AppVariables
from raftkit.worlds.missing_modules import NOT_FOUND
from raftkit.worlds.python._tracebacks import causes, describe_error, safe_str

SHOWN = 12
_PAGE = "`raftkit docs apps`"
_IN_COMMAND = "in the Procfile or in the adapter's argv()"
_ADD_GETTERS = "add to the adapter, with the app's own names:"
_SHELVES_IN_MEMORY = """\
import contextlib, shelve
class Shelf(dict, contextlib.AbstractContextManager):
    close = sync = __exit__ = lambda *_: None
shelves = {}
shelve.open = lambda p, *_, **__: shelves.setdefault(p, Shelf())"""
_OTHER_NETWORKS = (
    f"raftkit runs TCP, UDP, unary gRPC and plain HTTP, as {_PAGE} describes. "
    "For any other network, write an Adapter: `raftkit docs library`"
)


def cannot_start(
    error: BaseException, argv: Sequence[str], output: str, refused_imports: Sequence[str] = ()
) -> ContractError:
    """The app has raised or exited during its first start, or lacks a module."""
    summary, details, _ = describe_error(error)
    for cause in causes(error):
        if isinstance(cause, Refused):
            return unsupported(str(cause.name))
        if isinstance(cause, PackageNotFoundError):
            advice = f"if that is this project, install it where raftkit is:\n{install_command(['.'], options='-e')}"
            return ContractError(
                f"the app asks for the metadata of {cause.name}", found=details.rstrip(), advice=advice
            )
        if isinstance(cause, ModuleNotFoundError) and cause.name:
            # The harness adds the advice, since only it can see the folders around the project.
            return ContractError(NOT_FOUND.format(cause.name), found=details.rstrip())
    if "_pb2" in details and type(error).__name__ in ("VersionError", "RuntimeError", "TypeError"):
        advice = f"generate the _pb2 files again, or upgrade:\n{_upgrade('grpc', 'google')}"
        return ContractError(
            "the generated code does not fit the installed packages", found=summary, advice=advice
        )
    if refused_imports and isinstance(error, AttributeError | NameError):  # it has caught the ImportError
        message = f"the app imports {refused_imports[0]}, which raftkit does not simulate, and then ends with {summary}"
        advice = f"start the app without {refused_imports[0]}, if it can run without that module.\n{_OTHER_NETWORKS}"
        return ContractError(message, where=shlex.join(argv), found=details.rstrip(), advice=advice)
    return ContractError(
        f"the app ends at its first start, with {summary}",
        where=shlex.join(argv),
        found=(output.strip() if isinstance(error, SystemExit) else "") or details.rstrip(),
        advice=_advice_on_start(error, details),
    )


def _advice_on_start(error: BaseException, details: str) -> str:
    last_line = details.rstrip().rpartition("\n")[2]
    if isinstance(error, KeyError) and "environ" in last_line:
        name = safe_str(error).strip("'")
        return f"set that variable: put {name}=VALUE before the command in the Procfile, or into the adapter's env()"
    if isinstance(error, FileNotFoundError) and isinstance(error.filename, str):
        return (
            "paths are relative to the folder of the Procfile and the adapter. Correct the path, add "
            "the file to the project, or supply the file in the adapter:\n"
            f"def files(self): return {{{error.filename!r}: TEXT}}"
        )
    if isinstance(error, ImportError) and "relative import" in safe_str(error):
        return f"start it as a module, as in `python -m package.node`, {_IN_COMMAND}"
    if isinstance(error, SyntaxError):
        return f"correct that line of the app, which runs on Python {platform.python_version()} here"
    if isinstance(error, IndexError) and "argv" in last_line:
        return f"add the argument that this line reads, {_IN_COMMAND}"
    return (
        f"give the app the arguments and variables that it expects, {_IN_COMMAND} and env(). "
        "If it also ends like this without raftkit, correct the app"
    )


def unfit_package(name: str, version: str, oldest: str, lack: str) -> ContractError:
    """A package is older than raftkit allows, or lacks something that raftkit replaces."""
    wanted = f"{name}=={oldest}.*" if lack else f"{name}>={oldest}"
    return ContractError(
        f"raftkit cannot simulate {name} {version}",
        found=lack or f"it is older than {oldest}",
        advice=f"install a supported version:\n{install_command([wanted])}",
    )


def _upgrade(*modules: str) -> str:
    return install_command(modules, options="--upgrade")


def no_such_program(argv: Sequence[str]) -> ContractError:
    """``argv`` names nothing that raftkit can start."""
    return ContractError(
        "the adapter's argv() names no program in the adapter's folder",
        found=shlex.join(argv) or "an empty list",
        advice='begin the list with a file, such as "node.py", with "-m" and a module, or with "uvicorn"',
    )


def never_listens(port: int, ports: list[int], argv: Sequence[str], stack: str, output: str) -> ContractError:
    """The app has no server at the port of its address."""
    if ports:
        return ContractError(
            f"the app listens at port {', '.join(map(str, ports))}, but its address has the port {port}",
            where=shlex.join(argv),
            advice="pass the app that port in argv(), or write the app's own addresses into the adapter:\n"
            f'def address(self, i): return f"127.0.0.1:{{{ports[0]} + i}}"',
        )
    return ContractError(
        "the app never listens at a port",
        where=shlex.join(argv),
        found=f"its main thread waits at\n{stack.rstrip()}"
        if stack
        else f"its main thread ends\n{output}".rstrip(),
        advice=f"name the program that runs one server, {_IN_COMMAND}. "
        "If uvicorn starts it, write `uvicorn main:app --port 5000`",
    )


def waits_for_input(argv: Sequence[str], stack: str) -> ContractError:
    """The app asks a person for something, such as its number, before it listens."""
    return ContractError(
        "the app waits for a line on its standard input, and never listens",
        where=shlex.join(argv),
        found=stack.rstrip(),
        advice=f"run `start.py NUMBER` instead, {_IN_COMMAND}, and give the app its lines in that script:\n"
        "import io, sys\n"
        'sys.stdin = io.StringIO(sys.argv[1] + "\\n")\n'
        "then import the app there, and call its main function",
    )


def unusable_addresses(addresses: Sequence[str]) -> ContractError:
    """``address`` does not tell the servers apart."""
    return ContractError(
        'the adapter\'s address() must give each server a "host:port" of its own',
        found=", ".join(addresses),
        advice='for example:\ndef address(self, i): return f"127.0.0.1:{5000 + i}"',
    )


def unknown_address(address: str, addresses: Sequence[str]) -> ContractError:
    """The app calls something that is no server of this test."""
    return ContractError(
        f"the app calls {address}, which is the address of no server",
        found=f"this test's servers have {', '.join(addresses)}",
        advice="if that is a server, add its line to the Procfile. Or add one of these to the adapter:\n"
        "def address(self, i): ...  # if the app has its own addresses\n"
        "cluster_size = N  # if it always has N servers\n"
        f"unreachable = [{address!r}]  # if it needs no answer",
    )


def unsupported(what: str) -> ContractError:
    """The app uses a kind of network that raftkit does not simulate."""
    return ContractError(f"the app uses {what}, which raftkit does not simulate", advice=_OTHER_NETWORKS)


def not_simulated(what: str, call: str, frame: FrameType) -> ContractError:
    """The guard has refused a call. It is named by the package that the app has called, such as ``zmq``."""
    package = ""
    for each, _ in traceback.walk_stack(frame):
        if not is_harness_frame(file := each.f_code.co_filename):
            if not is_library_file(file):
                break
            package = str(each.f_globals.get("__name__")).partition(".")[0]
    if what.startswith("a database"):
        return _unseen_database(call)
    if what == "a socket" or "asyncio" in call or "loop." in call or call in ("fcntl.fcntl", "fcntl.ioctl"):
        return unsupported(call if package in ("", "socket", "asyncio") else f"a socket of {package}")
    return ContractError(
        f"the app asks for {what}, by {call}, which raftkit does not simulate",
        advice=f"start one server, in one process, {_IN_COMMAND}, and turn this feature off if the app has an option",
    )


def _unseen_database(call: str) -> ContractError:
    module = call.partition(".")[0]
    advice = f"make the app save with open() or sqlite3, or turn {module} off and add `saves = False` to the adapter"
    if module == "shelve":
        advice = (
            "make the app save with open() or sqlite3. Or test it without\n"
            "restarts: add `saves = False` to the adapter, and above its class:\n"
            f"{_SHELVES_IN_MEMORY}"
        )
    return ContractError(
        f"the app saves with {module}, whose writes and syncs raftkit cannot see", advice=advice
    )


def not_found(getters: Sequence[str], variables: AppVariables) -> ContractError:
    """Parts of the state have names that raftkit does not know."""
    candidates = {name: variables.candidates(name) for name in getters}
    # A missing part most likely lies beside the others, although a server's class may have more numbers or lists.
    known = [place for name in TITLES for place in variables.find(name, None)]
    lines = []
    for name, places in candidates.items():
        if known and not (places and places[0].has_name_like(name)):
            places.sort(key=lambda place: _owner(place) != _owner(known[0]))
            lines.append(_getter_line(name, [], _owner(known[0])))
        else:
            lines.append(_getter_line(name, places))
    if "commit_index" in getters:
        lines.append("If the app applies each entry at once, return the log's length")
    return ContractError(
        f"raftkit does not find the app's {' and '.join(TITLES[name] for name in getters)}",
        found="\n".join(
            f"for the {TITLES[name]}: {', '.join(list(dict.fromkeys(each.text for each in places))[:SHOWN])}"
            for name, places in candidates.items()
            if places
        ),
        advice="\n".join([_ADD_GETTERS, *lines]),
    )


def wrong_variable(getter: str, fitting: Sequence[AppVariable]) -> ContractError:
    """The first of these variables, or without any the adapter's getter, does not follow the app's messages."""
    if not fitting:
        return ContractError(
            f"the adapter's {getter}() never changes, unlike the app's requests",
            advice=f"make it return the variable that holds the {TITLES[getter]}:\n{_getter_line(getter, [])}",
        )
    if getter == "is_leader" and type(fitting[0].value) is int:
        return unclear_leader_number(fitting[0])
    return ContractError(
        f"raftkit took {fitting[0].text} for the {TITLES[getter]}, but it never changes, unlike the app's requests",
        found=f"it also has {', '.join(each.text for each in fitting[1:SHOWN])}" if fitting[1:] else "",
        advice=f"{_ADD_GETTERS}\n{_getter_line(getter, fitting[1:], _owner(fitting[0]))}",
    )


def contradicted_variable(getter: str, getters: Getters, fact: str) -> ContractError:
    """A variable or a getter differs from the messages. The run cannot tell which of the two is wrong."""
    fitting = getters.fitting.get(getter, [])
    line = _getter_line(getter, fitting[1:], _owner(fitting[0])) if fitting else _getter_line(getter, [])
    return ContractError(
        f"raftkit took {getters.source_of(getter)} for the {TITLES[getter]}, but {fact}",
        advice=f"if that is the right variable, the app has a bug. Otherwise write into the adapter:\n{line}",
    )


def better_variable(getter: str, chosen: AppVariable, fitting: AppVariable) -> ContractError:
    """Another variable than the chosen one has what the app's requests show."""
    line = _leader_line(fitting) if getter == "is_leader" else _getter_line(getter, [fitting])
    return ContractError(
        f"raftkit took {chosen.text} for the {TITLES[getter]}, but the app's requests fit {fitting.text}",
        advice=f"add to the adapter:\n{line}",
    )


def _leader_line(role: AppVariable) -> str:
    """Return a getter for a variable that says "leader" at this moment."""
    value, path = role.reader()(), role.expression or role.text
    if isinstance(value, Enum):
        return f"def is_leader(self): return {path}.name == {value.name!r}"
    if type(value) in (str, int, bool):
        return f"def is_leader(self): return {path} == {value!r}"
    return f"def is_leader(self): return type({path}).__name__ == {type(value).__name__!r}"


def unclear_leader_number(role: AppVariable) -> ContractError:
    """The constant that raftkit took for the leader's role does not fit the app's requests."""
    return ContractError(
        f"raftkit cannot tell from {role.text} whether a server leads",
        advice=f"add to the adapter, with the leader's number for LEADER:\n{_getter_line('is_leader', [role])}",
    )


def unclear_commit_index(variable: AppVariable, log: AppVariable | None) -> ContractError:
    """A commit index of 0 may mean no entry, or the first."""
    value, entries = variable.expression or variable.text, (log and log.expression) or "self.log()"
    return ContractError(
        f"{variable.text} begins at 0, but 0 is also the index of the first entry",
        advice="if it counts the committed entries, add to the adapter:\n"
        f"def commit_index(self): return {value}\n"
        "If it is an index, the first entry is committed before any\nserver has it. "
        f"Begin with `{variable.name} = -1` in the app,\nor test it as it is:\n"
        f"def commit_index(self): return min({value}, len({entries}) - 1)",
    )


def low_commit_index(variable: AppVariable, first: StateReading) -> ContractError:
    """A commit index begins below the placeholder of the log, so its first value does not tell how it counts."""
    value = variable.expression or variable.text
    return ContractError(
        f"{variable.text} begins at {first.commit_index}, below the end of a new log of length {first.length}",
        advice="if it is a position in that list, add to the adapter:\n"
        f"def commit_index(self): return max({value}, {first.length - 1})",
    )


def unreadable(getter: str, error: Exception) -> ContractError:
    """A getter raises, or gives a value of the wrong type."""
    summary, details, _ = describe_error(error)
    return ContractError(
        f"raftkit cannot read the app's {TITLES[getter]}",
        found=f"{details}{summary}",
        advice=f"{_ADD_GETTERS}\n{_getter_line(getter, [])}\nA getter only reads variables, and takes no lock",
    )


def _owner(place: AppVariable) -> str:
    holders = [each.value for each in place.way[:-1] if not isinstance(each.value, dict | type)]
    if holders and isinstance(holders[-1], ModuleType):
        return str(holders[-1].__file__).rpartition("/")[2]
    return type(holders[-1]).__name__ if holders else "Node"


def _getter_line(getter: str, candidates: Sequence[AppVariable], owner: str = "Node") -> str:
    """Return a getter for the first candidate if its name is telling, and else one with a gap for the name."""
    if candidates and candidates[0].has_name_like(getter) and (value := candidates[0].expression):
        if isinstance(candidates[0].value, dict):
            value = f"list({value}.values())"
    else:
        value = f'self.find("{mode(map(_owner, candidates)) if candidates else owner}").NAME'
    return f"def {getter}(self): return {value}{' == LEADER' * (getter == 'is_leader')}"


def old_state(first: StateReading, files: Sequence[str]) -> ContractError:
    """A new server has read what a real run has left in the project."""
    return ContractError(
        f"a new server begins in term {first.term}, with a log of length {first.length}",
        found=f"it has read {', '.join(files[:SHOWN])}",
        advice="remove what earlier runs have saved, or hide that file or its folder in the adapter:\n"
        f"def files(self): return {{{files[-1]!r}: None}}",
    )


def adapter_raised(error: Exception) -> ContractError:
    """A method of the adapter has raised."""
    summary, details, _ = describe_error(error)
    return ContractError(f"the adapter raises {summary}", found=details.rstrip(), advice=f"see {_PAGE}")


def unknown_method(method: str, paths: Sequence[str]) -> ContractError:
    """``submit`` names no method of the app, or several."""
    return ContractError(
        f"submit() calls {method!r}, which is not the name of exactly one gRPC method",
        found=", ".join(path.lstrip("/") for path in paths[:SHOWN]) or "the app has no gRPC server",
        advice="name the method by which a client adds a command",
    )


def wrong_fields(method: str, error: Exception, fields: Sequence[str]) -> ContractError:
    """``submit`` cannot make its request."""
    return ContractError(
        f"submit() cannot make a request for {method}: {safe_str(error, 200)}",
        advice=f"the request has the fields {', '.join(fields)}",
    )


def word_not_in_log(answer: str) -> ContractError:
    """A leader has got a command, and has not added it."""
    return ContractError(
        "no word that submit() gave to a leader has appeared in its log",
        found=answer,
        advice="make submit(), or the Procfile's `client` line, send a client request whose command "
        "contains the token ($WORD) unchanged. If raftkit reads the wrong log, add a getter log() "
        "to the adapter",
    )
