"""Reads the text of Go files: code without comments, the package's name, imports, declarations and structs.

The patterns expect a declaration at the start of a line, where gofmt puts it. Their repetitions are bounded, so that
hostile text cannot make a search slow.
"""

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import lru_cache
from os.path import isdir, isfile, normpath
from pathlib import Path

from raftkit.course.go.constraints import is_built

LARGEST_BYTES = 1 << 20
"""The rest of a longer file is ignored. A finished raft.go has about 30 KB."""
TEST_DATA = "testdata"
# Strings are matched, too, because "http://x" has no comment. What is never closed ends with its line or file.
_STRING_OR_COMMENT = re.compile(
    r"""("(?:\\.|[^"\\\n])*"?|`[^`]*`?|'(?:\\.|[^'\\\n])*'?)|//[^\n]*|/\*[\s\S]*?(?:\*/|\Z)"""
)
_PACKAGE = re.compile(r"^\ufeff?[ \t]*package\s+(\w+)", re.MULTILINE)  # Go allows a byte order mark
# `import "sync"`, `import ("lab/raft")`, or a line of a block: `tester "6.5840/tester1"`.
_IMPORT = re.compile(r'^(?:import)?[ \t(;]*(?:(?P<name>[\w.]+)[ \t]+)?"(?P<path>[^"\n]+)"', re.MULTILINE)
NEXT_DECLARATION = re.compile(r"^(?=(?:func|type|var|const)\b)|\Z", re.MULTILINE)
"""Where the imports or a declaration end, even if the brackets do not match."""
# `type Raft struct`, `func Make(` or `func (rf *Raft) Start(`.
_DECLARED = re.compile(
    r"^type\s+(\w+)\s+struct\b|^func[ \t]*(?:\((?:\w+[ \t]+)?\*?(\w+)\)[ \t]*)?(\w+)[ \t]*\(", re.MULTILINE
)
# Go runs an example only if it has a comment with its output.
_EXAMPLE = re.compile(
    r"^func (Example\w*)\(\)(?:.*\n(?!func ))*?.*//\s*(?i:(?:unordered )?output:)", re.MULTILINE
)
_MAKE = r"(?m)^func[ \t]+NAME[ \t]*\(([^{]{0,1000}?)\)[^{\n]{0,200}\{"
_STRUCT = re.compile(r"^type\s+(\w+)\s+struct\s*\{", re.MULTILINE)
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
    return is_built(text[: clause.start() if clause else 0])


@lru_cache(maxsize=64)  # each run locates its lab several times
def without_comments(text: str) -> str:
    """Return Go code without its comments, each line where it was."""
    return _STRING_OR_COMMENT.sub(lambda found: found[1] or "\n" * found[0].count("\n"), text)


@lru_cache(maxsize=64)  # a build looks for several functions in the same files
def bare_code(text: str) -> str:
    """Return Go text with blanks for comments and ``_`` for strings, so that each offset stays valid."""
    return _STRING_OR_COMMENT.sub(
        lambda found: "_" * len(found[0]) if found[1] else re.sub(r"[^\n]", " ", found[0]), text
    )


def package_code(folder: Path) -> str:
    """Return the code of all files of a package, without tests and comments."""
    return "\n".join(without_comments(read_text(file)) for file in built_files(folder))


def go_directives(file: Path, name: str) -> Iterator[tuple[str, str]]:
    """Yield the place and the rest of each comment ``//raftkit:NAME`` in the package of a file."""
    for path in built_files(file.parent):
        text = read_text(path)
        for line in re.finditer(rf"^[ \t]*//raftkit:{name}\b(.*)$", text, re.MULTILINE):
            yield f"{path}:{text.count(chr(10), 0, line.start()) + 1}", line[1].strip()


def package_clause(text: str) -> re.Match[str] | None:
    """Find ``package NAME``; group 1 has the name."""
    return _PACKAGE.search(bare_code(text))


def package_name(folder: Path) -> str:
    """The name that a package's files give it; without files, that of the course's rule: ``tester`` in ``tester1``."""
    clauses = (package_clause(read_text(file)) for file in reversed(built_files(folder)))
    return next((clause[1] for clause in clauses if clause), folder.name.rstrip("0123456789"))


def imported_paths(text: str) -> list[str]:
    """Return the paths that a file imports."""
    return [each["path"] for each in _IMPORT.finditer(text, 0, end_of_declaration(text))]


def imports_of(text: str) -> dict[str, str]:
    """Return them by the names under which the file knows the packages, or else by those of the course's rule."""
    return {
        each["name"] or each["path"].rpartition("/")[2].rstrip("0123456789"): each["path"]
        for each in _IMPORT.finditer(text, 0, end_of_declaration(text))
    }


def imported_folders(file: Path, text: str, root: Path, module: str) -> list[Path]:
    """Return the packages of its module that a file imports: ``lab/raft``; until 2020 ``raft`` or ``../raft``."""
    folders = (
        Path(normpath(file.parent / path if path.startswith(".") else root / path.removeprefix(f"{module}/")))
        for path in imported_paths(text)
        if path.startswith((".", f"{module}/")) or not isfile(root / "go.mod")
    )
    return [folder for folder in folders if root in folder.parents and isdir(folder)]


def map_imports(text: str, change: Callable[[str], str]) -> str:
    """Return the text with each imported path changed, and all else where it was."""
    end = end_of_declaration(text)
    head = _IMPORT.sub(lambda found: f'{found[0][: -len(found[2]) - 1]}{change(found[2])}"', text[:end])
    return head + text[end:]


def end_of_declaration(text: str, start: int = 0) -> int:
    """Return where the next declaration begins, or the text ends."""
    found = NEXT_DECLARATION.search(text, start)
    return found.start() if found else len(text)


@lru_cache(maxsize=64)
def declarations(text: str) -> list[str]:
    """Return the structs, functions and methods of a text, as ``type Raft``, ``Make`` and ``Raft.Start``."""
    return [
        f"type {struct}" if struct else f"{receiver}.{name}".lstrip(".")
        for struct, receiver, name in _DECLARED.findall(text)
    ]


def declared_names(declaration: str) -> list[str]:
    """Return what one function, type, or block such as ``const (...)`` declares, in code without comments."""
    names = declarations(declaration) or re.findall(r"(?m)^(?:type|var|const)?[ \t(]*(\w*)", declaration)
    return [name.removeprefix("type ") for name in names if name]


def declaring_file(files: Iterable[Path], declaration: str) -> Path | None:
    """Find the first file with one of ``declarations``."""
    return next((file for file in files if declaration in declarations(read_text(file))), None)


def declared_tests(folder: Path) -> list[str]:
    """Return the tests that a package's source declares."""
    texts = [read_text(file) for file in files_of_tests(folder)]
    names = [name for text in texts for name in declarations(without_comments(text))]
    examples = [name for text in texts for name in _EXAMPLE.findall(text) if name in names]
    return [name for name in names if re.fullmatch(r"(Test(?!Main$)|Fuzz)(?![a-z])\w*", name)] + examples


def find_make(text: str, name: str = "Make") -> re.Match[str] | None:
    """Find the first line of ``func Make``; group 1 has its parameters."""
    return re.search(_MAKE.replace("NAME", name), without_comments(text))


@dataclass(frozen=True, slots=True)
class GoStruct:
    """A struct type: the offset after its brace, each field's type and offset by name, and the embedded types."""

    start: int
    fields: dict[str, tuple[str, int]]
    embedded: list[str]


def structs(code: str) -> dict[str, GoStruct]:
    """Return the structs of code without comments, by name. The fields of an inner struct count as its own."""
    found = {}
    for head in _STRUCT.finditer(code):
        end = end_of_declaration(code, head.end())
        body = code[head.end() : end].rpartition("}")[0]
        struct = found[head[1]] = GoStruct(head.end(), {}, [])
        for field in _FIELD.finditer(body):
            names, kind = re.findall(r"\w+", field[1] or ""), field[2].strip()
            struct.fields.update(dict.fromkeys(names, (kind, head.end() + field.start())))
            struct.embedded.extend([] if names else [kind])
    return found


def apply_msg_fields(code: str, name: str = "ApplyMsg") -> frozenset[str]:
    """Return the names of the fields of ``ApplyMsg``; none if the code lacks the type, or embeds another in it."""
    message = structs(code).get(name)
    return frozenset(message.fields if message and not message.embedded else ())
