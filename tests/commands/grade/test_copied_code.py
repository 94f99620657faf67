"""What the staff is told of a class's code before it runs: copies, raftkit's own solutions, and syntax errors."""

import ast
import keyword
import random
import re
import tomllib
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

import pytest
from grade_fakes import FakePool, graded, hand_in_texts
from small_course import make_course, write

from raftkit.cli.commands import run
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.submissions import same_code as same_code_module
from raftkit.commands.grade.submissions import similar_structures
from raftkit.commands.grade.submissions.delivery import read_delivery
from raftkit.commands.grade.submissions.delivery_preview import first_syntax_error
from raftkit.commands.grade.submissions.same_code import same_code, unchanged_handouts
from raftkit.commands.grade.submissions.similar_structures import structure_of
from raftkit.commands.grade.submissions.submission import UnpackedSubmission, prepare
from raftkit.course.go.text import built_files, without_comments
from raftkit.support.paths import impls_dir

RAFT = "class Raft:\n    def start(self, command): ...\n    def get_state(self): ...\n"
GO = {"go.mod": "module lab\n", "raft/raft.go": "package raft\n\ntype Raft struct{}\n"}
Files = dict[str, str]


def laid_out(folder: Path, **students: Files) -> list[UnpackedSubmission]:
    for student, files in students.items():
        for name, text in files.items():
            (path := folder / "in" / student / name).parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
    with ExitStack() as stack:
        found = read_delivery(folder / "in", stack).submissions
        return [prepare(one, folder / "out" / one.key) for one in found]


def shipped(name: str) -> str:
    return (impls_dir() / name).read_text()


def warning(solution: str) -> str:
    return f"raftkit's own solution impls/{solution}, or very similar code, was submitted by: a"


def disguised(text: str) -> str:
    """With other names and layout, without comments and annotations, and the methods in reverse order."""
    tree = ast.parse(text)
    for node in ast.walk(tree):
        for field in ("id", "attr", "arg", "name"):
            if isinstance(name := getattr(node, field, None), str) and name not in (
                "Raft",
                "KVServer",
                "Clerk",
            ):
                setattr(node, field, f"my_{name}")
        if isinstance(node, ast.arg):
            node.annotation = None
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            node.returns, node.body = None, node.body[bool(ast.get_docstring(node)) :] or node.body
        if isinstance(node, ast.ClassDef):
            node.body.reverse()
    return ast.unparse(tree)


def disguised_go(package: str) -> str:
    """In one file, with other names and indentation, and without comments."""
    files = [file for file in reversed(built_files(impls_dir() / package)) if file.name != "persister.go"]
    code = "".join(without_comments(file.read_text()) for file in files).replace("\t", "  ")
    kept = {*keyword.kwlist, "package", "type", "struct", "func", "range", "go", "defer", "chan", "select"}
    return re.sub(r"\b[a-z]\w+", lambda name: name[0] if name[0] in kept else f"my{name[0]}", code)


@pytest.mark.parametrize("solution", ["reference/raft.py", "reference_asyncio/raft.py", "complete/raft.py"])
def test_a_shipped_python_raft_is_recognised_in_disguise(tmp_path: Path, solution: str) -> None:
    assert list(map(str, same_code(laid_out(tmp_path, a={"raft.py": disguised(shipped(solution))})))) == [
        warning(solution)
    ]


@pytest.mark.parametrize("solution", ["go/2022/src/raft", "go/2025/src/raft1"])
def test_a_shipped_go_raft_is_recognised_in_disguise(tmp_path: Path, solution: str) -> None:
    lab = GO | {"raft/raft.go": disguised_go(solution)}
    assert list(map(str, same_code(laid_out(tmp_path, a=lab)))) == [warning(solution)]


@pytest.mark.parametrize(
    ("folder", "more"),
    [
        ("", {}),
        ("my lab/", {}),
        ("raft/", {"go.mod": "module lab\n", "raft/a.go": "package raft\n" + "//\n" * 800_000}),
        ("lib/core/", GO | {"raft/a.go": 'package raft\nimport "other.test/core"\n'}),
    ],
    ids=["loose", "no-module", "behind-a-large-file", "another-module"],
)
def test_a_shipped_go_raft_is_recognised_in_any_layout(tmp_path: Path, folder: str, more: Files) -> None:
    files = {folder + file.name: file.read_text() for file in built_files(impls_dir() / "go/2022/src/raft")}
    assert list(map(str, same_code(laid_out(tmp_path, a=files | more)))) == [warning("go/2022/src/raft")]


@pytest.mark.parametrize("load", ["sys.path.append('x/lib')\nimport core", "import_module('x.lib.core')"])
def test_a_shipped_python_raft_is_recognised_however_it_is_loaded(tmp_path: Path, load: str) -> None:
    files = {"raft.py": RAFT + load, "x/lib/core.py": shipped("reference/raft.py")}
    assert list(map(str, same_code(laid_out(tmp_path, a=files)))) == [warning("reference/raft.py")]


def test_an_imported_solution_and_a_service_are_recognised(tmp_path: Path) -> None:
    files = {
        "raft.py": shipped("sound/sends_without_waiting.py"),
        "reference.py": shipped("reference/raft.py"),
        "kv.py": disguised(shipped("kv/kv.py")),
    }
    assert list(map(str, same_code(laid_out(tmp_path, a=files)))) == [
        warning("reference/raft.py"),
        warning("kv/kv.py"),
    ]


def test_own_work_is_no_shipped_solution(tmp_path: Path) -> None:
    """Neither a Raft on the skeletons, nor one beside which a solution lies unused."""
    go = {f"raft/{name}": shipped(f"skeleton_go/{name}") + "var x int\n" for name in ("raft.go", "log.go")}
    prepared = laid_out(
        tmp_path,
        a={"raft.py": shipped("skeleton/raft.py") + "x = 1\n", "kv.py": shipped("skeleton_kv/kv.py")},
        b=GO | go,
        c={"raft.py": RAFT, "notes/theirs.py": shipped("reference/raft.py")},
    )
    assert [bool(one.implementation) for one in prepared] == [True] * 3
    assert list(map(str, same_code(prepared))) == []


def test_each_whole_python_raft_in_a_clone_is_recognised_also_from_a_wheel() -> None:
    root = impls_dir().parent
    files = [*root.glob("impls/*/*.py"), *root.glob("bench/*.py")]
    rafts = [
        file for file in files if "\nclass Raft:" in file.read_text() and "skeleton" not in file.parent.name
    ]
    assert root / "bench/ordinary_raft.py" in rafts
    assert [file for file in rafts if not same_code_module.shipped_solutions([file])] == []
    wheel = tomllib.loads((root / "pyproject.toml").read_text())["tool"]["hatch"]["build"]["targets"]["wheel"]
    assert all(name.startswith(tuple(wheel["force-include"])) for name in same_code_module.SOLUTIONS)


def test_a_shipped_solution_keeps_its_points(tmp_path: Path) -> None:
    hand_in_texts(tmp_path, {"a": shipped("reference/raft.py"), "b": "fine"})
    book = graded(tmp_path, FakePool())
    assert book.warnings == (warning("reference/raft.py"),)
    assert "impls/reference/raft.py, or very similar code" in (tmp_path / "out/index.html").read_text()
    assert book.students[0].points == book.students[1].points == 40


@pytest.mark.parametrize(
    ("same", "name", "told"),
    [
        (GO, "raft/election.go", ""),
        (GO | {"raft/a.go": 'package raft\nimport "lab/logs"\n'}, "logs/log.go", ""),
        (GO, "mr/worker.go", "the same implementation (other files differ)"),
        (GO, "raft/notes.txt", "the same code"),
        ({"raft.py": "import log\n" + RAFT}, "log.py", ""),
        ({"raft/__init__.py": "from .node import *\n"}, "raft/node.py", ""),
        ({"raft.py": RAFT}, "plot.py", "the same implementation (other files differ)"),
    ],
)
def test_all_files_are_compared(tmp_path: Path, same: Files, name: str, told: str) -> None:
    prepared = laid_out(tmp_path, a=same | {name: "a = 1\n"}, b=same | {name: "b = 2\n"})
    assert list(map(str, same_code(prepared))) == [f"{told} was submitted by: a; b"] * bool(told)


def test_the_go_skeleton_is_unchanged_only_if_all_its_files_are(tmp_path: Path) -> None:
    lab = GO | {f"raft/{name}": shipped(f"skeleton_go/{name}") for name in ("raft.go", "log.go")}
    prepared = laid_out(tmp_path, a=lab, b=lab | {"raft/election.go": "package raft\n"})
    assert list(map(str, same_code(prepared))) == [
        "the unchanged skeleton from `raftkit new` was submitted by: a"
    ]


@pytest.mark.parametrize(
    ("files", "error"),
    [
        ({"raft.py": RAFT + "def f(:\n"}, "raft.py:4: "),
        ({"raft.py": "import log\n" + RAFT, "log.py": "\nif x\n"}, "log.py:2: "),
        ({"raft.py": RAFT + "raise SystemExit('\\d')\n", "unused.py": "if x\n"}, ""),
        ({"raft.py": RAFT + "x = " + "1+" * 20_000 + "1\n"}, ""),
        (GO | {"raft/log.go": "package raft\n\nfunc f( {\n"}, "raft/log.go:3:9: "),
        (GO | {"raft/_old.go": "func f( {\n", "raft/a_test.go": "func f( {\n", "mr/a.go": "func f( {\n"}, ""),
        pytest.param(
            GO | {"raft/deep.go": "package raft\nfunc f() " + "{\n" * 40_000 + "}\n" * 40_000},
            "",
            marks=pytest.mark.slow,
        ),
    ],
    ids=["python", "imported", "python-fine", "python-deep", "go", "go-fine", "go-deep"],
)
def test_a_syntax_error_is_found_in_what_would_run(tmp_path: Path, files: Files, error: str) -> None:
    (one,) = laid_out(tmp_path, a=files)
    found = first_syntax_error(one, with_service=False)
    assert found.startswith(error)
    assert bool(found) == bool(error)


# -- Students among themselves


def functions(seed: int, count: int = 12, names: str = "a") -> list[str]:
    """Go functions whose structure depends only on the seed."""
    draw = random.Random(seed)
    terms = ["X", "X.X", "X(X)", "X[X]", "(X - 1)"]

    def value() -> str:
        return "".join(draw.choice(terms) + draw.choice("+-*/%") for _ in range(20)).replace("X", names)

    return [f"func {names}{seed}_{n}() interface{{}} {{\n\treturn {value()}1\n}}\n" for n in range(count)]


def lab(code: list[str], name: str = "raft/more.go") -> Files:
    return GO | {name: f"package {Path(name).parent.name}\n" + "".join(code)}


def named(folder: Path, rubric=None, **students: Files) -> list[str]:
    found = same_code(laid_out(folder, **students), rubric)
    return [" ".join(one.key for one in each.submissions) for each in found]


@pytest.mark.parametrize("seed", range(10))
def test_names_comments_layout_and_order_change_no_structure(tmp_path: Path, seed: int) -> None:
    draw = random.Random(seed)
    others = [
        "// func x() {\n",
        'var s = "}"\n',
        "type T struct{ f func() }\n",
        "var f func(int)\n",
        "/* { */",
    ]
    pieces = draw.sample([*functions(seed, names="größe"), *others], 12 + len(others))
    files = {
        "a.go": functions(seed),
        "b.go": pieces[:5],
        "c.go": [each.replace("\n\t", " ") for each in pieces[5:]],
    }
    write(tmp_path, {name: "".join(code) for name, code in files.items()})
    assert structure_of([tmp_path / "a.go"]) == structure_of([tmp_path / "b.go", tmp_path / "c.go"]) != set()


@pytest.mark.parametrize("name", ["a.go", "a.py"])
def test_any_bytes_have_a_structure(tmp_path: Path, name: str) -> None:
    pieces = [b"func", b"def f():", b"{", b"}", b"(", b"]", b'"', b"/*", b"\xff", b"\0", b"\n", b" x "]
    for seed in range(50):
        (tmp_path / name).write_bytes(data := b"".join(random.Random(seed).choices(pieces, k=seed * 4)))
        assert len(structure_of([tmp_path / name])) <= len(data)


def test_a_disguised_python_copy_is_a_question_and_costs_no_points(tmp_path: Path, monkeypatch) -> None:
    """Each whole Raft here is a shipped one, so this test lets raftkit know none."""
    monkeypatch.setattr(same_code_module, "_solutions", dict)
    own = (impls_dir().parent / "bench/ordinary_raft.py").read_text()
    hand_in_texts(tmp_path, {"a": own, "b": disguised(own), "c": RAFT})
    book = graded(tmp_path, FakePool())
    assert [(each.topic, each.students) for each in book.to_decide] == [("copy", ("a", "b"))]
    assert [each.points for each in book.students] == [40] * 3


@pytest.mark.parametrize(
    ("code", "is_named"),
    [
        pytest.param(functions(1, 24) + functions(2, 100), True, id="padded"),
        pytest.param(functions(1, 12) + functions(2, 12), True, id="half"),
        pytest.param(functions(1, 8) + functions(2, 16), False, id="a-third"),
        pytest.param(functions(1, 3), False, id="a-few-lines"),
    ],
)
def test_a_large_shared_part_is_named(tmp_path: Path, code: list[str], is_named: bool) -> None:
    assert named(tmp_path, a=lab(functions(1, 24)), b=lab(code)) == ["a b"] * is_named


def test_a_copy_cannot_hide_in_a_file_of_the_course(tmp_path: Path) -> None:
    code = [each.replace("func ", "func (rf *Raft) ") for each in functions(1)]
    assert named(tmp_path, a=lab(code), b=lab(code, "raft/persister.go")) == ["a b"]


@pytest.mark.parametrize("size", [1 << 20, 2 << 20])
def test_a_copy_behind_a_huge_comment_is_a_question(tmp_path: Path, size: int) -> None:
    prepared = laid_out(tmp_path, a=lab(functions(1)), b=lab([f"// {'x' * size}\n", *functions(1)]))
    assert list(map(str, same_code(prepared))) == [
        "more than 1 MiB of code, which is too much to check for plagiarism, was submitted by: b"
    ]


def test_the_handout_is_left_out_unless_it_is_the_solution(tmp_path: Path) -> None:
    file = make_course(tmp_path)
    write(tmp_path / "handout/src", {"raft/given.go": "package raft\n" + "".join(functions(0, 20))})
    rubric = load_rubric(file)
    students = {name: lab(functions(0, 20) + functions(seed)) for name, seed in (("a", 1), ("b", 2))}
    assert named(tmp_path, rubric, **students) == []
    assert named(tmp_path, replace(rubric, solution=tmp_path / "handout"), **students) == ["a b"]


def test_the_testers_files_are_left_out_without_a_handout(tmp_path: Path) -> None:
    given = {"go.mod": GO["go.mod"], "raft1/server.go": "package raft\n" + "".join(functions(0, 30))}
    a, b = (given | {"raft1/raft.go": GO["raft/raft.go"] + "".join(functions(seed))} for seed in (1, 2))
    assert named(tmp_path, a=a, b=b) == []


@pytest.mark.parametrize(("part", "found"), [("kvraft", ["a b"]), ("2A", [])])
def test_an_own_raft_hides_no_copy_of_a_graded_service(tmp_path: Path, part: str, found: list[str]) -> None:
    rubric = load_rubric(
        make_course(tmp_path, rubric=f"tests_from: handout\nseeds: 1\nparts: {{{part}: 1}}\n")
    )
    a, b = (lab(functions(seed, 60)) | lab(functions(0), "kvraft/server.go") for seed in (1, 2))
    assert named(tmp_path, rubric, a=a, b=b) == found


@pytest.mark.slow
def test_a_large_ring_is_named_whole_and_starter_code_is_not() -> None:
    """The number of pairs stays in proportion to the ring."""
    draw, index = random.Random(1), similar_structures.StructureIndex()

    def code(size: int) -> frozenset[int]:
        return frozenset(draw.getrandbits(32) for _ in range(size))

    starter, published = code(1000), code(500)
    for number in range(150):
        index.add(str(number), starter | code(100) | (code(500) if number % 3 else published))
    pairs = list(index.alike())
    assert {int(key) for pair in pairs for key in pair.keys} == set(range(0, 150, 3))
    assert len(pairs) <= 50 * similar_structures.CANDIDATES


@pytest.mark.parametrize("language", ["--python", "--go"])
def test_an_untouched_project_of_raftkit_new_needs_no_decision(tmp_path: Path, language: str) -> None:
    assert run(["new", language, str(tmp_path / "in/a")]) == 0
    (tmp_path / "rubric.yaml").write_text("title: Raft\nseeds: 1\nparts: {2A: 1}\n")
    assert unchanged_handouts(laid_out(tmp_path), load_rubric(tmp_path / "rubric.yaml")) == {"a"}
