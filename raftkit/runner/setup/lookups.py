"""Lets a runner look a Go lab up once, and not once for each test.

To find a lab's package, edition, names and program, raftkit opens some hundred files, which costs more than a short
test. So a runner child remembers these answers. Before each test it only asks the system whether a file or a folder of
the lab's module or its libraries has changed, and if so, it forgets them all.
"""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import lru_cache, wraps
from typing import Any, ParamSpec, TypeVar

from raftkit.contract import locate
from raftkit.errors import ContractError
from raftkit.runner.repeating.tested_source import SourceScope, find_source
from raftkit.support.file_stamps import change_stamp, scan_folders

LABS_KEPT = 8
"""``bisect`` takes turns between two labs, and ``grade`` moves on from one student to the next."""

P = ParamSpec("P")
T = TypeVar("T")
Answers = dict[tuple[Any, ...], Any]

_answers: Answers | None = None
"""About the lab of the test that is running; None if nothing is to be remembered."""


def once_for_each_lab(look_up: Callable[P, T]) -> Callable[P, T]:
    """Remember the answers of a function that reads a lab's files. Outside :func:`remembering`, it is just called."""

    @wraps(look_up)
    def remembered(*arguments: P.args, **options: P.kwargs) -> T:
        if _answers is None:
            return look_up(*arguments, **options)
        question = (look_up, arguments, *options.items())
        if question not in _answers:
            _answers[question] = look_up(*arguments, **options)
        answer: T = _answers[question]
        return answer

    return remembered


@contextmanager
def remembering(implementation: str, *, isolate: bool = False) -> Iterator[None]:
    """Give the block the answers of earlier blocks, if the implementation is a Go lab that has not changed since."""
    global _answers
    _answers = _known_lab(implementation, SourceScope(isolate=isolate)).valid_answers()
    try:
        yield
    finally:
        _answers = None


class _KnownLab:
    """The answers about one implementation, and the stamps that its files had before they were read."""

    def __init__(self, implementation: str, scope: SourceScope) -> None:
        self._scope = scope
        self._implementation = implementation
        self._stamps: dict[str, tuple[int, ...]] = {}
        self._answers: Answers | None = None

    def valid_answers(self) -> Answers | None:
        """Return the answers, emptied if the lab has changed; None for anything but a Go lab."""
        is_unchanged = self._stamps and all(
            change_stamp(path) == stamp for path, stamp in self._stamps.items()
        )
        if not is_unchanged:
            self._look_again()
        return self._answers

    def _look_again(self) -> None:
        self._stamps, self._answers = {}, None
        try:
            location = locate(self._implementation)
        except (ContractError, OSError):  # the test will report it
            return
        if not location.language.is_package:
            self._stamps = {str(location.path): change_stamp(str(location.path))}
            return
        # A folder's stamp changes when a file in it is added or removed. The tester's files tell the edition.
        folders, files = scan_folders(location.roots[0], location.language.suffixes)
        source = find_source(location.spec, self._scope)
        files += map(str, source.inputs if source else ())
        self._stamps, self._answers = {path: change_stamp(path) for path in (*folders, *files)}, {}


_known_lab = lru_cache(maxsize=LABS_KEPT)(_KnownLab)
