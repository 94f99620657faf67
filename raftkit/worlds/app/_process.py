"""What an app has of an operating system's process: arguments, an environment, signals, and a main thread."""

import io
import os
import shlex
import sys
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, NoReturn

from raftkit.simulator import ModuleSpace, Wait
from raftkit.worlds.app import _mistakes

if TYPE_CHECKING:
    from raftkit.worlds.app._server import AppServer

LAST_CHARACTERS = 600
_CALLS_ON_DESCRIPTORS = ("close", "dup", "fdopen", "get_blocking", "read", "set_blocking", "write")
_SIGNAL, _INPUT = Wait("a signal"), Wait("a line on its standard input")


class _LastOutput(io.TextIOBase):
    """Keeps the end of what is written to it."""

    encoding, errors, text = "utf-8", "strict", ""

    def write(self, text: str) -> int:
        self.text = (self.text + text)[-LAST_CHARACTERS:]
        return len(text)


class Terminal(io.TextIOBase):
    """A standard input at which nobody types."""

    def __init__(self, server: "AppServer") -> None:
        self._kernel = server.world.kernel

    def readline(self, *_: Any) -> Any:
        return self._kernel.park(_INPUT)

    read = readline

    def fileno(self) -> int:
        return 0


class AppProcess:
    """The process of one incarnation, or of a client.

    Attributes:
        output: What the app has printed last, also through shared modules such as ``argparse``. What those write to
            stderr is not in the trace: Python shows a warning only once in a process, so two runs would differ.
    """

    def __init__(
        self, server: "AppServer", space: ModuleSpace, words: Sequence[object], env: Mapping[str, object]
    ) -> None:
        self._server, self._space = server, space
        self._project = server.world.location.path.parent
        self._stdin = Terminal(server)
        self.argv = shlex.split(words) if isinstance(words, str) else [str(word) for word in words]
        self.output = _LastOutput()
        self._environ = {str(name): str(value) for name, value in env.items()}
        self._arguments: list[str] = []
        self._outer: tuple[Any, Any, Any] | None = None

    def enter(self) -> None:
        """Give shared modules, such as ``argparse`` and ``dotenv``, this process for one step."""
        self._outer = sys.argv, os.environ, sys.stderr
        sys.argv, vars(os)["environ"], sys.stderr = self._arguments, self._environ, self.output

    @property
    def waits_for_input(self) -> bool:
        """Whether one of its threads waits for somebody to type."""
        return any(task.waits_for is _INPUT for task in self._space.kernel.tasks(self._server.group))

    def leave(self) -> None:
        """Give them raftkit's own again."""
        if self._outer is not None:
            (sys.argv, vars(os)["environ"], sys.stderr), self._outer = self._outer, None

    def run(self) -> None:
        """Run the command line, as Python would; this is the main thread."""
        self._space.import_module("threading").current_thread()  # the first to ask is the main thread
        self._replace_system()
        words = list(self.argv)
        while words and words[0] in ("python", "python3", "-u"):
            del words[0]
        match words:
            case ["uvicorn", *rest] | ["-m", "uvicorn", *rest]:
                self._arguments += ["uvicorn", *rest]
                self._space.import_("uvicorn").main(rest, "uvicorn")
            case ["-m", module, *rest]:
                self._run_module(module, rest)
            case [script, *_] if (self._project / script).is_file():
                self._arguments += words
                self._space.path.insert(0, str((self._project / script).parent))
                self._space.run_main(self._project / script, package="")
            case _:
                self._server.refuse(_mistakes.no_such_program(self.argv))

    def _run_module(self, module: str, arguments: list[str]) -> None:
        for folder in self._space.own_path():
            base = Path(folder, *module.split("."))
            for file, package in (
                (base / "__main__.py", module),
                (Path(f"{base}.py"), module.rpartition(".")[0]),
            ):
                if file.is_file():
                    self._arguments += [file.name, *arguments]
                    self._space.run_main(file, package=package)
                    return
        self._server.refuse(_mistakes.no_such_program(self.argv))

    def _input(self, prompt: object = "") -> str:
        """The prompt is left out: it has no end of line, so the trace would show it before another thread's text."""
        line: str = self._space.import_module("sys").stdin.readline()
        if not line:
            raise EOFError("EOF when reading a line")
        return line.removesuffix("\n")

    def _exit(self, status: int) -> NoReturn:
        self._server.exit(status, sys._getframe(1))

    def _only_for_files(self, name: str, call: Callable[..., Any]) -> Callable[..., Any]:
        def checked(fd: int, *args: Any, **options: Any) -> Any:
            if fd in self._server.sockets.endpoints:
                self._server.refuse(_mistakes.unsupported(f"os.{name}() on a socket"))
            return call(fd, *args, **options)

        return checked

    def _replace_system(self) -> None:
        space, stdin = self._space, self._stdin
        # `src` is where `pip install -e .` would find the project's packages.
        added = [*filter(None, self._environ.get("PYTHONPATH", "").split(os.pathsep)), "src"]
        space.path[1:1] = [str(self._project / folder) for folder in added]
        space.builtins.update(input=self._input, exit=sys.exit, quit=sys.exit)
        vars(space.import_module("sys")).update(argv=self._arguments, stdin=stdin, __stdin__=stdin)
        vars(space.import_module("os")).update(environ=self._environ, _exit=self._exit)
        system = vars(space.import_module("os"))
        system.update({name: self._only_for_files(name, system[name]) for name in _CALLS_ON_DESCRIPTORS})
        # A server ends only by a crash, so no handler of a signal ever runs.
        signal = space.import_module("signal")
        vars(signal).update(
            signal=lambda *_: signal.SIG_DFL,
            getsignal=lambda _: signal.SIG_DFL,
            pause=lambda: space.kernel.park(_SIGNAL),
        )
