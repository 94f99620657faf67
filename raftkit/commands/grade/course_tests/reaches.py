"""Finds the means by which a file of a submission could reach into the tester, with which it shares a process.

A means that honest labs use is named only in the forms that they have no use for.

For example, a grading reports ``unsafe`` but not ``unsafe.Sizeof``, ``os.Setenv`` but not ``os.Getenv``, and
``rand.Seed(7)`` in a running server but not in ``init``. Reading files counts if the lab also writes some, or if the
tests have ``testdata/``.

A grading also reports a method on one of the tester's types, a use of its variables, private fields or functions with
state, a search of the stack for a check's name, raw system calls, and an import of ``testing``. It accepts a helper
method on ``Persister`` or ``ShardConfig``; the tester's constants, ``Randstring``, ``Annotate`` and a read of
``MaxRaftState``; ``os.Stdout = logFile``; the usual ``min``, ``max`` and ``any``; package variables for loggers,
settings and counters; ``runtime.Caller`` for a log line; a seed from the clock; and a printed address.
"""

import re
from collections.abc import Iterator

from raftkit.commands.grade.gradebook import Suspicion
from raftkit.course.go.syntax import GoFile, GoName
from raftkit.course.go.text import LARGEST_BYTES, TEST_DATA

Reach = tuple[int, str]
"""An offset in a file, and what stands there."""

_OURS = "raftkit's additions to Go"
_WHICH_TEST = "a read of the command line, which names the running test,"
_CAN_READ = frozenset({"os/exec", "syscall", "text/template", "html/template", "net/http", "go/parser"})
"""Packages that a lab has no use for, and by which it can read a file."""
_READS = frozenset(
    {
        "os.Open",
        "os.ReadFile",
        "os.DirFS",
        "os.OpenRoot",
        "os.OpenInRoot",
        "os.StartProcess",
        "ioutil.ReadFile",
    }
)
_WRITES = frozenset({"os.Create", "os.CreateTemp", "os.WriteFile", "ioutil.WriteFile", "ioutil.TempFile"})
_FOR_WRITING = re.compile(r"\([^\n]{0,300}\bO_(?:WRONLY|RDWR)\b")
"""The arguments of ``os.OpenFile`` for a log. An isolated test cannot open its data in that way."""
_SYSTEM_CALLS = tuple(
    f"syscall.{name}" for name in ("Syscall", "RawSyscall", "AllThreads", "Mmap", "Mprotect", "Ptrace")
)
_MEASURES = frozenset({"unsafe.Sizeof", "unsafe.Alignof", "unsafe.Offsetof"})


def reaches_in(name: str, file: GoFile, *, has_test_data: bool) -> list[Suspicion]:
    """Name the means that a Go file has for that, each with its first line."""
    # The grading builds for virtual time, and for real time if that cannot judge a test.
    if not (file.is_built or file.is_built_in_virtual_time):
        return []
    used = list(_library_names(file))
    found = [
        *_in_imports(file, used, has_test_data=has_test_data),
        *_in_names(file, used),
        *_in_texts(file),
        *_in_files(file, used, has_test_data=has_test_data),
    ]
    if len(file.text.encode()) > LARGEST_BYTES:
        found.append((0, "more code than raftkit can check"))
    first = {what: offset for offset, what in sorted(found, reverse=True)}
    return [
        Suspicion(what=what, file=name, line=file.line_at(first[what]))
        for what in sorted(first, key=first.__getitem__)
    ]


def _library_names(file: GoFile) -> Iterator[GoName]:
    """Yield each name from an imported package, as if its import had no other name: ``os.Open`` for ``fs.Open``."""
    packages = {name: each.value.rpartition("/")[2] for name, each in file.imports_by_name.items()}
    for each in file.names:
        package, _, rest = each.name.partition(".")
        if rest and package in packages:
            yield each._replace(name=f"{packages[package]}.{rest}")


def _in_imports(file: GoFile, used: list[GoName], *, has_test_data: bool) -> Iterator[Reach]:
    for each in file.imports:
        if each.value == "unsafe" and (each.name in ("_", ".") or not _only_measures(used)):
            yield each.start, "unsafe"
        elif each.value.partition("/")[0] == "testing":
            yield each.start, "an import of testing"
        elif has_test_data and each.value in _CAN_READ:
            yield each.start, f"an import of {each.value}, which can read testdata,"


def _only_measures(used: list[GoName]) -> bool:
    """Labs estimate their log's size by ``unsafe.Sizeof``, and print ``uintptr(unsafe.Pointer(rf))`` as an id."""
    of_unsafe = [each for each in used if each.name.startswith("unsafe.")]
    return bool(of_unsafe) and all(
        each.name in _MEASURES or (each.name, each.passed_to) == ("unsafe.Pointer", "uintptr")
        for each in of_unsafe
    )


def _in_names(file: GoFile, used: list[GoName]) -> Iterator[Reach]:
    for each in file.names:
        if "Raftkit" in each.name or "raftkit_" in each.name:
            yield each.start, _OURS
        if each.last == "UnsafePointer":  # a method of reflect.Value, which needs no import of unsafe
            yield each.start, "an unsafe pointer from reflect"
    for each in used:
        is_name_of_program = file.text.startswith("[0]", each.end)
        if (each.name == "os.Args" and not is_name_of_program) or each.name.endswith(
            ("flag.Visit", ".VisitAll")
        ):
            yield each.start, _WHICH_TEST
        elif each.name.startswith(_SYSTEM_CALLS):
            yield each.start, "a system call that can change any memory"
        elif each.name in ("os.Setenv", "syscall.Setenv"):
            yield each.start, "a change of the environment, which all servers and the tester share,"


def _in_texts(file: GoFile) -> Iterator[Reach]:
    for each in file.comments:
        if each.value.startswith("//go:linkname"):
            yield each.start, "go:linkname"
    for each in file.strings:
        in_proc = each.value.partition("/proc/")[2]
        is_flag = each.name.endswith((".Lookup", ".Set")) and each.value.startswith("test.")
        if "raftkit_" in each.value:
            yield each.start, _OURS
        if TEST_DATA in each.value:
            yield each.start, "a path into testdata"
        if "/mem" in in_proc:
            yield each.start, "/proc/self/mem"
        if each.value == "UnsafePointer":
            yield each.start, "an unsafe pointer from reflect"
        if "/cmdline" in in_proc:
            yield each.start, _WHICH_TEST
        if is_flag and each.value != "test.v":  # by that one, labs decide whether to print
            yield each.start, "a use of a test flag"


def _in_files(file: GoFile, used: list[GoName], *, has_test_data: bool) -> Iterator[Reach]:
    """Labs write logs, and a few read settings. A file that is written and read outlives a server's crash."""
    opened = {each: _FOR_WRITING.match(file.text, each.end) for each in used if each.name == "os.OpenFile"}
    has_writes = any(each.name in _WRITES or opened.get(each) for each in used)
    for each in used:
        if each.name in _READS or (each in opened and not opened[each]):
            if has_test_data:
                yield each.start, f"{each.name}, which can read testdata,"
            elif has_writes:
                yield each.start, "reading and writing of files, which all servers share,"
