"""A draft has the commands and variables of `docker compose config`, or the error names the key. No app runs here."""

import os
from contextlib import suppress
from unittest.mock import Mock

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from raftkit.commands.new_app_adapter import read_project
from raftkit.commands.new_app_adapter._adapter_text import AdapterDraft
from raftkit.commands.new_app_adapter._compose import MOST_SERVICES, UnreadCluster, compose_draft
from raftkit.commands.new_app_adapter._compose_variables import interpolate
from raftkit.commands.new_app_adapter._dockerfile import read_dockerfile
from raftkit.commands.new_app_adapter._procfile import read_procfile
from raftkit.commands.new_app_adapter._shell_words import LineMistake
from raftkit.contract import read_dotenv
from raftkit.errors import ContractError

DOTENV = "HOST=db.local\nPORT=7000\nEMPTY=\nPEERS='a b'\n"
DOCKERFILE = 'FROM python\nWORKDIR /app\nCOPY . .\nCMD ["python", "node.py", "default"]\n'


def cluster(keys, others=""):
    return f"services: {{a: &node {{{keys}}}, b: *node, c: *node, {others}}}"


@pytest.fixture
def project(tmp_path, monkeypatch):
    """Return a function that writes a project whose three services have these keys."""
    monkeypatch.setattr(os, "environ", {"IN_SHELL": "secret", "PWD": "/elsewhere"})

    def write(keys, files=()):
        defaults = {".env": DOTENV, "Dockerfile": DOCKERFILE, "compose.yaml": cluster(keys)}
        defaults |= dict.fromkeys(("node.py", "src/node.py"), "server.listen()")
        for name, text in (defaults | dict(files)).items():
            (tmp_path / name).parent.mkdir(exist_ok=True)
            (tmp_path / name).write_text(text)
        return tmp_path

    return write


def start_of(folder):
    """Return the last server's arguments and variables, which must be the same after a second `raftkit new`."""
    draft = compose_draft(folder)
    (folder / "Procfile").write_text(draft.draft_text)
    starts = []
    for procfile in (draft, read_procfile(folder / "Procfile")):
        exec(AdapterDraft(procfile).text, names := {})
        adapter = names["Raft"](Mock(dotenv=read_dotenv(folder).get), 2, 3)
        starts.append((adapter.argv(), adapter.env()))
    assert starts[0] == starts[1]
    return starts[0]


@pytest.mark.parametrize(("keys", "argv"), [
    ("build: .", ["node.py", "default"]),
    ("build: ., command: null", ["node.py", "default"]),
    ("build: ., entrypoint: python node.py 1", ["node.py", "1"]),
    ("build: ., entrypoint: [python, node.py], command: 1 'x y'", ["node.py", "1", "x y"]),
    ("command: python node.py $PEERS $EMPTY $UNSET", ["node.py", "a", "b"]),
    ("command: [python, node.py, $PEERS, $EMPTY]", ["node.py", "a b", ""]),
    ("command: python node.py $$ID, environment: [ID=1]", ["node.py", "$ID"]),
    ("command: 'python node.py ${PORT:?set it}'", ["node.py", "7000"]),
    ("command: sh -c 'exec python node.py $$PORT $PORT', environment: [PORT=1]", ["node.py", "1", "7000"]),
    ("command: [bash, -c, 'python node.py $$HOSTNAME'], hostname: n1", ["node.py", "n1"]),
    ("build: ., working_dir: /app/src", ["src/node.py", "default"]),
    ("command: python /code/node.py, volumes: ['${PWD}/src:/code:ro', '${IN_SHELL}:/data']", ["src/node.py"]),
    ("build: ., ports: !reset [], labels: {day: 2001-01-01}", ["node.py", "default"]),
])  # fmt: skip
def test_the_command_is_that_of_compose(project, keys, argv):
    assert start_of(project(keys))[0] == argv


@pytest.mark.parametrize(("environment", "env"), [
    ("{A: on, B: No, C: 1:30, D: True, E: 1.0, F: 0.50, G: '010', H: 1.2.3}", {"A": "on", "B": "No", "C": "1:30", "D": "true", "E": "1", "F": "0.5", "G": "010", "H": "1.2.3"}),
    ("[HOST, UNSET, A=, B=x=y]", {"HOST": "db.local", "A": "", "B": "x=y"}),
    ("{PORT: null, UNSET: null}", {"PORT": "7000"}),
    ("['HOST=mine', 'URL=$HOST']", {"HOST": "mine", "URL": "db.local"}),
])  # fmt: skip
def test_the_environment_is_that_of_compose(project, environment, env):
    assert start_of(project(f"build: ., environment: {environment}"))[1] == env


@pytest.mark.parametrize(("text", "value"), [
    ("$$A $ $1 $A-${A}", "$A $ $1 a-a"),
    ("${A:-x} ${E:-x} ${E-x} ${U-x}", "a x  x"),
    ("${A:+x} ${E:+x} ${E+x} ${U+x}", "x  x "),
    ("${U:-${V:-$A}}}", "a}"),
    ("${A:?no}${E?no}", "a"),
])  # fmt: skip
def test_interpolation_follows_the_specification(text, value):
    assert interpolate(text, {"A": "a", "E": ""}.get) == value


def test_env_files_are_read_in_order_and_lose_against_the_environment(project):
    files = {"one.env": "A=1\nB=1\nC=1\nD='$X'\nE=$HOST:${A}\nPORT\n", "two.env": "B=2\nC=2"}
    folder = project("build: ., env_file: [one.env, two.env, {path: gone.env, required: false}], environment: [C=3]", files)  # fmt: skip
    assert compose_draft(folder).env_files == ("one.env", "two.env")
    assert start_of(folder)[1] == {"A": "1", "B": "2", "C": "3", "D": "$X", "E": "db.local:1", "PORT": "7000"}


def test_dotenv_as_an_env_file_is_not_copied(project):
    folder = project("build: ., env_file: .env", {".env": "KEY='open sesame'\nURL=x:${KEY}\nPORT=7000"})
    assert start_of(folder)[1] == {"KEY": "open sesame", "URL": "x:open sesame", "PORT": "7000"}
    assert "sesame" not in (folder / "Procfile").read_text()
    assert compose_draft(folder).env_files == ()


def test_a_value_that_python_dotenv_reads_differently_is_that_of_compose(project):
    folder = project("command: python node.py $B", {".env": "A=1\nB=hunter$A"})
    assert start_of(folder)[0] == ["node.py", "hunter1"]
    assert compose_draft(folder).env_files == (".env",)


@pytest.mark.parametrize(("keys", "env_files"), [
    ("build: ., env_file: .env", (".env",)),
    ("command: python node.py $PEERS", (".env",)),
    ("command: 'python node.py \"$PEERS\" $HOST', ports: [$URL]", ()),
])  # fmt: skip
def test_a_draft_says_whether_it_has_copied_from_dotenv(project, keys, env_files):
    folder = project(keys, {".env": DOTENV + "URL=db://me:hunter2@$HOST"})
    assert compose_draft(folder).env_files == env_files


@pytest.mark.parametrize("volume", ["./conf/a.json:/app/conf/a.json", "./empty.log:/app/raft.log", "./conf:/app/data", "./src:/app"])  # fmt: skip
def test_a_volume_that_replaces_no_file_is_ignored(project, volume):
    folder = project(f"build: ., volumes: ['{volume}']", {"conf/a.json": "1", "empty.log": ""})
    assert len(compose_draft(folder).servers) == 3


def test_a_mistake_in_a_procfile_comes_before_the_request_for_one(project):
    folder = project("build: ., entrypoint: ./start.sh", {"Procfile": "a: python node.py &"})
    with pytest.raises(ContractError) as refused:
        read_project(folder)
    assert refused.value.where.endswith("Procfile:1")


def test_a_profile_can_be_enabled(project):
    folder = project("build: ., profiles: [cluster]", {".env": "COMPOSE_PROFILES=ui,cluster"})
    assert len(compose_draft(folder).servers) == 3


def test_a_cluster_of_another_image_is_passed_over_without_a_dockerfile(project):
    folder = project("image: redis")
    (folder / "Dockerfile").unlink()
    assert [mistake.where for mistake in read_project(folder).mistakes] == ["services.a.image"]


@pytest.mark.parametrize(("override", "start"), [
    ("command: python node.py 2, environment: {B: 2}", (["node.py", "2"], {"A": "1", "B": "2"})),
    ("command: null", (["node.py", "default"], {"A": "1", "B": "1"})),
])  # fmt: skip
def test_an_override_file_is_merged(project, override, start):
    files = {"docker-compose.override.yml": f"services: {{c: {{{override}}}}}"}
    assert start_of(project("build: ., command: python node.py 1, environment: [A=1, B=1]", files)) == start


@pytest.mark.parametrize(("keys", "dockerfile", "start"), [
    ("build: .", "from python\nenv PATH=/x:$PATH \\\n # why\n  ID=4\ncmd python node.py $ID ${N:-3}", (["node.py", "4", "3"], {"ID": "4"})),
    ("build: .", 'ENV ID 4\nCMD ["python", "node.py", "$ID"]', (["node.py", "$ID"], {"ID": "4"})),
    ("build: ., command: x", "ENTRYPOINT python node.py", (["node.py"], {})),
    ("build: ., command: []", 'ENTRYPOINT ["python", "node.py"]\nCMD ["x"]', (["node.py"], {})),
    ("build: {args: [N=2]}", "FROM a\nARG N=1\nENV ID=n$N\nCMD python node.py", (["node.py"], {"ID": "n2"})),
    ("build: {target: one}", "FROM a AS one\nCMD python node.py 1\nFROM one\nCMD python node.py 2", (["node.py", "1"], {})),
    ("build: .", 'FROM a AS one\nCMD ["x"]\nFROM one\nENTRYPOINT ["python", "node.py"]', (["node.py"], {})),
    ("build: .", "WORKDIR /app\nCOPY src/ .\nCMD python node.py", (["src/node.py"], {})),
    ("build: .", "COPY . /app\nWORKDIR /app/src\nCMD python -m node", (["-m", "node"], {"PYTHONPATH": "src"})),
    ("build: ., working_dir: /app", "COPY src /app/src\nCMD python -m src.node", (["-m", "src.node"], {})),
    ("build: .", "COPY . /app\nENV PYTHONPATH=/app/src\nCMD python /app/node.py", (["node.py"], {"PYTHONPATH": "src"})),
])  # fmt: skip
def test_the_dockerfile_completes_a_service(project, keys, dockerfile, start):
    assert start_of(project(keys, {"Dockerfile": dockerfile})) == start


@pytest.mark.parametrize(("others", "names"), [
    ("db: {image: redis, extends: null}", "abc"),
    ("web: {build: ., command: npm start}", "abc"),
    ("d: {build: ., profiles: [debug]}, e: {build: ., scale: 0}, client: {build: .}", "abc"),
    ("ui: {build: ../frontend}", "abc"),
    ("tests: {build: ., command: sh -c 'sleep 5 && pytest test_node.py'}", "abc"),
    ("cli: {build: ., command: python client.py, environment: [IN_SHELL]}", "abc"),
    ("d: {image: raft}", "abcd"),
    ("d: {build: ., command: python node.py 4, volumes: ['./src:/data']}", "abcd"),
])  # fmt: skip
def test_only_servers_that_start_are_drafted(project, others, names):
    folder = project("", {"compose.yaml": cluster("build: ., image: raft", others)})
    assert "".join(line.name for line in compose_draft(folder).servers) == names


@pytest.mark.parametrize(("keys", "files", "where", "found"), [
    ("extends: {file: base.yaml, service: x}", {}, "services.a.extends", "does not read"),
    ("build: ., post_start: [{command: join}]", {}, "services.a.post_start", "does not read"),
    ("", {"compose.yaml": "include: [other.yaml]"}, "include", "does not read"),
    ("", {"compose.yaml": "services: {a: {build: ., deploy: {replicas: 3}}}"}, "services.a.deploy.replicas", "one service for each"),
    ("", {"compose.yaml": cluster("build: .", "d: {build: ., command: sh -c 'sleep 1; python node.py'}")}, "services.d.command", "`;`"),
    ("", {"compose.yaml": cluster("build: .", "d: {build: {context: ./}, env_file: gone}")}, "services.d.env_file", "gone"),
    ("", {"compose.yaml": cluster("build: .", "d: {build: ., command: python node.py 4, volumes: ['./4.json:/app/id.json']}"), "4.json": "4"}, "services.d.volumes", "4.json"),
    ("build: ., volumes: ['./docker.json:/app/config.json']", {"docker.json": "1"}, "services.a.volumes", "docker.json"),
    ("build: ., volumes: ['./other:/app/conf']", {"other/a.json": "1", "conf/a.json": "2"}, "services.a.volumes", "other"),
    ("", {"compose.yaml": cluster("build: .", "c2: {build: ., command: ./join.sh}")}, "services.c2.command", "join.sh"),
    ("", {"compose.yaml": cluster("build: .", "d: {build: ., volumes: ['./src:/settings']}")}, "services.d.volumes", "differ only in their files"),
    ("", {"compose.yaml": cluster("build: .", "d: {build: ., configs: [four]}")}, "services.d.configs", "different files"),
    ("build: ., profiles: [cluster]", {}, "services.a.profiles", "COMPOSE_PROFILES"),
    ("build: ., environment: [A=$COMPOSE_PROJECT_NAME]", {}, "services.a.environment", "COMPOSE_PROJECT_NAME"),
    ("build: .", {"Dockerfile": "\n" * 30_000 + "WORKDIR abc\n" * 300}, "services.a.build", "a path"),
    ("build: .", {"Dockerfile": f"ENV A={'a' * 15_000}\n" + "ENV B=$A\n" * 99}, "services.a.build", "expand"),
    ("", {"compose.yaml": cluster("build: .", "d: {build: ., environment: [" + "A," * 1_001 + "]}")}, "services.d.environment", "1,000 items"),
    ("", {"compose.yaml": "services: {a: {build: .}, b: {build: .}, c: {build: ., command: ./lead.sh}}"}, "services.c.command", "lead.sh"),
    ("image: built-by-hand", {}, "services.a.image", "which command"),
    ("build: ., entrypoint: ./start.sh", {}, "services.a.entrypoint", "start.sh"),
    ("command: python node.py > log", {}, "services.a.command", "operator"),
    ("command: [sh, -c, \"python node.py\\nsleep 1\"]", {}, "services.a.command", "more than one"),
    ("command: !reset null, build: .", {}, "services.a.command", "!reset"),
    ("command: 'python node.py ${ID:?}'", {}, "services.a.command", "ID is required"),
    ("command: 'python node.py ${HOST/a/b}'", {}, "services.a.command", "form"),
    ("command: python node.py $$HOST", {}, "services.a", "literal `$`"),
    ("build: ., environment: [IN_SHELL]", {}, "services.a.environment", "$IN_SHELL from your shell"),
    ("build: ., environment: {ID: 010}", {}, "services.a.environment", "010"),
    ("build: ., environment: {a.b: c}", {}, "services.a", "a.b"),
    ("build: ., env_file: gone.env", {}, "services.a.env_file", "gone.env"),
    ("build: ., env_file: ../other/.env", {}, "services.a.env_file", "outside"),
    ("build: ., env_file: [{path: .env, format: raw}]", {}, "services.a.env_file", "format"),
    ("build: ., env_file: x.env", {"x.env": "A=1\n\nB: 2"}, "services.a.env_file", "x.env:3"),
    ("build: .", {".env": "A=x\n" + "A=$A$A\n" * 99}, ".env", "characters"),
    ("build: .", {".env": "COMPOSE_FILE=other.yaml"}, "COMPOSE_FILE", "other files"),
    ("build: ., working_dir: /elsewhere", {}, "services.a.working_dir", "no COPY"),
    ("build: {target: gone}", {}, "services.a.build", "no stage"),
    ("build: .", {"Dockerfile": "RUN <<END\nCMD python node.py\nEND"}, "services.a.build", "here-document"),
    ('command: ["A=1\\nclient: python other.py #", python, node.py]', {}, "services.a", "line break"),
    ('command: [python, node.py, "\\e[2J\\udc80"]', {}, "services.a", "control character"),
    ("command: !!pairs [{A.py: [a]}], entrypoint: python", {}, "services.a.command", "a string"),
    ("command: 'python node.py " + "${A:-" * 30 + "}" * 30 + "'", {}, "services.a.command", "nested"),
], ids=lambda value: str(value)[:25])  # fmt: skip
def test_a_key_that_is_not_read_is_named_and_nothing_is_drafted(project, keys, files, where, found):
    with pytest.raises(UnreadCluster) as refused:
        read_project(project(keys, files))
    assert refused.value.where == where
    assert found in refused.value.found
    assert "Procfile" in refused.value.advice
    assert str(refused.value).replace("\n", "").isprintable()


@pytest.mark.parametrize("text", [
    "[",
    "- 1",
    "a: !!int x",
    "services: 1",
    "services: {1: 2, a: {command: [[python]]}, b: {build: [1]}}",
    "services: {web: {build: ., command: gunicorn app}}",
    "services: {web: {build: .}, db: {image: redis}, ui: {build: ., command: npm start}}",
    "services: {" + "".join(f"s{number}: {{build: .}}, " for number in range(10)) + "}",
    "services: {" + "".join(f"s{number}: null, " for number in range(MOST_SERVICES + 1)) + "}",
], ids=lambda text: text[:30])  # fmt: skip
def test_a_file_without_a_usable_cluster_is_named_and_passed_over(project, text):
    found = read_project(project("", {"compose.yaml": text}))
    [mistake] = found.mistakes
    assert "compose.yaml" in mistake.message
    assert found.makers[0]([1, 2, 3]).source == "the options in the code"


@pytest.mark.parametrize("text", ["", "services: {db: {image: redis}}"])
def test_a_file_without_python_is_ignored(project, text):
    assert read_project(project("", {"compose.yaml": text})).mistakes == []


@settings(max_examples=100)
@given(st.text("$ {}:-+?A\n", max_size=14))
def test_doubled_dollars_come_through_and_nothing_else_crashes(text):
    assert interpolate(text.replace("$", "$$"), {"A": "a"}.get) == text
    with suppress(LineMistake):
        interpolate(text, {"A": "a"}.get)


PIECES = ["\nFROM ", "\nENV ", "\nARG ", "\nCOPY ", "\nCMD ", "\nWORKDIR ", *"a=\"'[]$\\{} "]


@settings(max_examples=100)
@given(st.lists(st.sampled_from(PIECES), max_size=12).map("".join))
def test_a_dockerfile_is_refused_or_has_its_last_command(text):
    with suppress(LineMistake):
        assert read_dockerfile(f'{text}\nRUN a\nCMD ["last"]', "", {}).command == ["last"]


def test_an_env_file_cannot_be_a_link_to_another_folder(project, tmp_path_factory):
    (secrets := tmp_path_factory.mktemp("home") / "keys").write_text("KEY=hunter2")
    folder = project("build: ., env_file: x.env")
    (folder / "x.env").symlink_to(secrets)
    with pytest.raises(ContractError, match="outside"):
        compose_draft(folder)
