"""Finds the files of a Go lab, and reads by patterns what it takes to find a lab on a machine without Go.

Wherever a build follows, Go's parser reads the files instead. The patterns expect a declaration at the start of a line,
where gofmt puts it. Their repetitions are bounded, so that hostile text cannot make a search slow.
"""

import platform
import re
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import lru_cache
from os.path import isdir, isfile, normpath
from pathlib import Path

from raftkit.course.go.syntax import GoDeclaration, GoField, GoFile, GoToken, Parse

LARGEST_BYTES = 1 << 20
"""The rest of a longer file is ignored. A finished raft.go has about 30 KB."""
TEST_DATA = "testdata"
# Strings are matched, too, because "http://x" has no comment. What is never closed ends with its line or file.
_STRING_OR_COMMENT = re.compile(
    r"""("(?:\\.|[^"\\\n])*"?|`[^`]*`?|'(?:\\.|[^'\\\n])*'?)|//[^\n]*|/\*[\s\S]*?(?:\*/|\Z)"""
)
_PACKAGE = re.compile(r"^\ufeff?[ \t]*package\s+(\w+)", re.MULTILINE)  # Go allows a byte order mark
# `import "sync"`, `import ("os"; "lab/raft")`, or a line of a block: `tester "6.5840/tester1"`.
_IMPORT = re.compile(
    r'(?:^(?:import)?[ \t(;]*|(?<=");[ \t]*)(?:(?P<name>[\w.]+)[ \t]+)?"(?P<path>[^"\n]+)"', re.MULTILINE
)
_NEXT_DECLARATION = re.compile(r"^(?=(?:func|type|var|const)\b)|\Z", re.MULTILINE)
"""Where the imports or a declaration end, even if the brackets do not match."""
# `type Raft struct`, the same in a block `type (`, `func Make(` or `func (rf *Raft) Start(`.
_DECLARED = re.compile(
    r"^type\s+(?:\([^)]{0,5000}?^\t(?=Raft\s))?(\w+)\s+struct\b\s*\{?"
    r"|^func[ \t]*(?:\((?:\w+[ \t]+)?\*?(\w+)\)[ \t]*)?(\w+)[ \t]*\(",
    re.MULTILINE,
)
_MAKE = r"(?m)^func[ \t]+NAME[ \t]*\(([^{]{0,1000}?)\)[^{\n]{0,200}\{"
_FUNCTION = re.compile(_MAKE.replace("NAME", r"\w+"))
# `Term, Index int`; or `sync.Mutex` and `*Log[int]`, which are embedded and so have no name.
_FIELD = re.compile(r"(?:^|;)[ \t]*(?:(\w+(?:[ \t]*,\s*\w+){0,99})[ \t]+)?([^\s;`}][^\n;`]*)", re.MULTILINE)


def read_text(file: Path) -> str:
    """Return a file's text; empty if it is no regular file, or cannot be read."""
    try:
        if not file.is_file():
            return ""
        with file.open("rb") as opened:
            return opened.read(LARGEST_BYTES).decode("utf-8", "replace")
    except OSError:
        return ""


def source_files(folder: Path, pattern: str = "*.go") -> list[Path]:
    """Return the files that Go looks at: neither ``_old.go``, nor an editor's ``.#raft.go``, nor a dangling link."""
    return sorted(file for file in folder.glob(pattern) if file.name[0] not in "._" and isfile(file))


def package_files(folder: Path) -> list[Path]:
    """Return the files of a package without its tests, whatever their build constraints are."""
    return [file for file in source_files(folder) if not file.name.endswith("_test.go")]


def built_files(folder: Path) -> list[Path]:
    """Return those that Go builds without further tags."""
    return list(filter(_is_built, package_files(folder)))


def files_of_tests(folder: Path) -> list[Path]:
    """Return the files with a package's tests."""
    return list(filter(_is_built, source_files(folder, "*_test.go")))


def data_files(folder: Path) -> list[Path]:
    """Return the files in a package's ``testdata``, where Go's tests keep their data."""
    return sorted(filter(isfile, (folder / TEST_DATA).rglob("*")))


def _is_built(file: Path) -> bool:
    text = read_text(file)
    clause = _PACKAGE.search(text)
    return is_built(file.name, text[: clause.start() if clause else 0])


@lru_cache(maxsize=64)  # each run locates its lab several times
def without_comments(text: str) -> str:
    """Return Go code without its comments, each line where it was."""
    return _STRING_OR_COMMENT.sub(lambda found: found[1] or "\n" * found[0].count("\n"), text)


def without_strings(text: str) -> str:
    """Return Go code without its comments, and with ``_`` for each string."""
    return _STRING_OR_COMMENT.sub(lambda found: "_" * len(found[0]) if found[1] else " ", text)


def package_code(folder: Path) -> str:
    """Return the code of all files of a package, without tests and comments."""
    return "\n".join(without_comments(read_text(file)) for file in built_files(folder))


def go_directives(file: Path, name: str) -> Iterator[tuple[str, str]]:
    """Yield the place and the rest of each comment ``//raftkit:NAME`` in the package of a file."""
    for path in built_files(file.parent):
        text = read_text(path)
        for line in re.finditer(rf"^[ \t]*//raftkit:{name}\b(.*)$", text, re.MULTILINE):
            yield f"{path}:{text.count(chr(10), 0, line.start()) + 1}", line[1].strip()


def imported_folders(file: GoFile, root: Path, module: str) -> list[Path]:
    """Return the packages of its module that a file imports: ``lab/raft``; until 2020 ``raft`` or ``../raft``."""
    folders = (
        Path(
            normpath(
                file.path.parent / path if path.startswith(".") else root / path.removeprefix(f"{module}/")
            )
        )
        for path in file.imported_paths
        if path.startswith((".", f"{module}/")) or not isfile(root / "go.mod")
    )
    return [folder for folder in folders if root in folder.parents and isdir(folder)]


def find_make(text: str, name: str = "Make") -> re.Match[str] | None:
    """Find the first line of ``func Make``; group 1 has its parameters."""
    return re.search(_MAKE.replace("NAME", name), without_comments(text))


def outlines(texts: Mapping[Path, str]) -> list[GoFile]:
    """Return the imports, structs and functions of files. Parameters are one field, and methods have none."""
    return [_outline(path, text) for path, text in texts.items()]


@lru_cache(maxsize=64)
def _outline(path: Path, text: str) -> GoFile:
    code, declared = without_comments(text), []
    for head in _DECLARED.finditer(code):
        end = _end_of_declaration(code, head.end())
        if head[1]:
            fields = _FIELD.findall(code[head.end() : end].rpartition("}")[0])
            own = (GoField(name.strip(), kind) for names, kind in fields for name in names.split(","))
            declared.append(GoDeclaration("struct", head[1], fields=tuple(own)))
        else:
            make = _FUNCTION.match(code, head.start())
            name, given = f"{head[2] or ''}.{head[3]}".lstrip("."), (GoField("", make[1]),) if make else ()
            declared.append(GoDeclaration("func", name, start=head.start(), end=end, parameters=given))
    imports = _IMPORT.finditer(code, 0, _end_of_declaration(code, 0))
    clause = _PACKAGE.search(text)
    return GoFile(
        path,
        code,
        is_built=is_built(path.name, text[: clause.start() if clause else 0]),
        imports=tuple(GoToken(0, 0, each["path"]) for each in imports),
        declarations=tuple(declared),
        tests=tuple(each.name for each in declared if re.fullmatch(r"Test(?!Main$|[a-z])\w*", each.name)),
    )


def head_of(text: str) -> str:
    """Return a beginning of a file that has all its constraints and imports: Go allows none after a declaration."""
    head = text[: _end_of_declaration(text, 0)]
    return text if "/*" in head else head  # what looks like a declaration may stand in a comment


def _end_of_declaration(code: str, start: int) -> int:
    found = _NEXT_DECLARATION.search(code, start)
    return found.start() if found else len(code)


def statement_at(file: Path, line: int, longest: int = 200) -> str:
    """Return a line of a source file without its indentation; empty if there is no such line."""
    return "".join(read_text(file).split("\n")[line - 1 : line]).strip()[:longest]


def needs_compiler(text: str) -> bool:
    """Whether a file may have what vet does not check: a directive such as ``//go:embed``, or a missing body."""
    return re.search(r"//go:(?!build)|^func\b[^{\n]*[^{(,\s]\s*?$", text, re.MULTILINE) is not None


# Whether Go builds a file, as far as its text tells. A build asks Go; a search for a lab must work without Go.

_LINE = re.compile(r"^\ufeff?[ \t]*//(?:go:build|[ \t]*(\+)build)[ \t]+(.{0,500})", re.MULTILINE)
# fmt: off
_SYSTEMS = ("aix", "android", "darwin", "dragonfly", "freebsd", "illumos", "ios", "js", "linux", "netbsd", "openbsd",
            "plan9", "solaris", "wasip1", "windows")
_PROCESSORS = ("386", "amd64", "arm", "arm64", "loong64", "mips", "mips64", "ppc64", "ppc64le", "riscv64",
               "s390x", "wasm")
# fmt: on
_PROCESSOR = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine())
_SET_BY_GO = re.compile(rf"{sys.platform}|unix|amd64|arm64|gc|go1\.\d+")
"""The tags that are set. Others, such as ``ignore`` and ``race``, are set only on request."""


def is_built(name: str, head: str) -> bool:
    """Whether a file's name allows it, and the constraint before its package clause: ``//go:build !race && unix``."""
    *_, system, last = ["", "", *name.partition(".")[0].removesuffix("_test").split("_")[1:]]
    named = {system, last} if last in _PROCESSORS else {last}
    if named & {*_SYSTEMS, *_PROCESSORS} - {sys.platform, _PROCESSOR}:
        return False
    lines = _LINE.findall(head)
    # Without that line, Go reads the older form, in which the same is `// +build !race,unix`.
    old = (" || ".join(line.split()).replace(",", "&&") for _, line in lines)
    return all(map(_holds, [line for is_old, line in lines if not is_old] or old))


def _holds(expression: str) -> bool:
    while inner := re.search(r"\(([^()]*)\)", expression):
        expression = expression.replace(inner[0], "gc" if _holds(inner[1]) else "ignore")
    return any(
        all(
            term.count("!") % 2 != bool(_SET_BY_GO.fullmatch(term.strip("! \t\r")))
            for term in part.split("&&")
        )
        for part in expression.split("||")
    )


@dataclass(frozen=True, slots=True)
class GoReader:
    """``raftkit.worlds.go.go_reader`` makes one that asks Go's parser."""

    parse: Parse
    read: Callable[[Path], str] = read_text

    def files(self, paths: Iterable[Path]) -> list[GoFile]:
        """Read files, whether Go builds them or not."""
        return self.parse({path: self.read(path) for path in paths})

    def file(self, path: Path) -> GoFile:
        """Read one."""
        return self.files([path])[0]

    def package(self, folder: Path) -> list[GoFile]:
        """Read the files of a package that Go builds, without its tests."""
        return [file for file in self.files(package_files(folder)) if file.is_built and file.text]

    def test_files(self, folder: Path) -> list[GoFile]:
        """Read the files with its tests that Go builds."""
        return [file for file in self.files(source_files(folder, "*_test.go")) if file.is_built]

    def tests(self, folder: Path) -> list[str]:
        """Return the names of its tests."""
        return [name for file in self.test_files(folder) for name in file.tests]

    def package_name(self, folder: Path) -> str:
        """The name that its files give it; without files, that of the course's rule: ``tester`` in ``tester1``."""
        clauses = (file.clause for file in reversed(GoReader(self.parse).package(folder)))
        return next((clause.value for clause in clauses if clause), folder.name.rstrip("0123456789"))


WITHOUT_GO = GoReader(outlines)
"""Knows only what it takes to find a lab, and to name its parts."""
