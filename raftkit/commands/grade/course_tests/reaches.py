"""Finds what in a submission's code could reach into the tester, with which it shares a process."""

from collections.abc import Iterator

from raftkit.course.go.syntax import GoFile
from raftkit.course.go.text import TEST_DATA

_OURS = "raftkit's additions to Go"
_OPEN_FILES = frozenset(
    {"os", "io/ioutil", "os/exec", "syscall", "text/template", "html/template", "net/http"}
)
"""Packages by which code can read a file. The import counts, since a path can be computed and a function renamed."""
_BUILT_IN = (
    "append cap close copy delete len make new panic recover true false nil iota bool byte rune string error "
    "int int8 int16 int32 int64 uint uint8 uint16 uint32 uint64 float32 float64"
)
"""A package's own ``len`` is its tests', too. Honest labs declare ``min``, ``max``, ``any`` and a few more."""


def reaches_in(name: str, file: GoFile, *, has_test_data: bool) -> list[str]:
    """Name the means that a Go file has for that, each with its first line."""
    # The grading builds for virtual time, and for real time if that cannot judge a test.
    if not (file.is_built or file.is_built_in_virtual_time):
        return []
    found = [*_reaches(file), *(_readers(file) if has_test_data else ())]
    first = {what: offset for offset, what in sorted(found, reverse=True)}
    return [f"{what} in {name}:{file.line_at(first[what])}" for what in sorted(first, key=first.__getitem__)]


def _reaches(file: GoFile) -> Iterator[tuple[int, str]]:
    for each in file.imports:
        if each.value == "unsafe":
            yield each.start, "unsafe"
        elif each.value.partition("/")[0] == "testing":
            yield each.start, "an import of testing"
    yield from (
        (each.start, "go:linkname") for each in file.comments if each.value.startswith("//go:linkname")
    )
    yield from (
        (each.start, _OURS) for each in file.names if "Raftkit" in each.name or "raftkit_" in each.name
    )
    hiding = (each for each in file.declarations if each.name in _BUILT_IN.split())
    yield from ((each.name_at, f"a declaration that hides Go's {each.name}") for each in hiding)
    for each in file.strings:
        if "raftkit_" in each.value:
            yield each.start, _OURS
        if TEST_DATA in each.value:
            yield each.start, "a path into testdata"
        if "/mem" in each.value.partition("/proc/")[2]:
            yield each.start, "/proc/self/mem"


def _readers(file: GoFile) -> Iterator[tuple[int, str]]:
    for each in file.imports:
        if each.value in _OPEN_FILES:
            yield each.start, f"an import of {each.value}, which can read testdata,"
