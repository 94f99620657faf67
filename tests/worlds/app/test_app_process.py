"""Each server of an app has its own arguments, environment, modules and files."""

import pytest
from app_runs import printed, run_steps, write_adapter

from raftkit.model import Verdict

APP = """\
import os, sys, sqlite3
from pathlib import Path
from http.server import BaseHTTPRequestHandler, HTTPServer
term, role, log, commit_index = 0, "follower", [], 0
me = int(sys.argv[1])
{}
HTTPServer(("", 5000 + me), BaseHTTPRequestHandler).serve_forever()
"""


def run_code(child, folder, code, *steps, adapter=""):
    (folder / "node.py").write_text(APP.format(code))
    write_adapter(folder, adapter)
    result = run_steps(child, folder, "sleep: 1ms", *steps, servers=2)
    assert result.verdict is Verdict.PASSED, result.failure
    return printed(result, 0), printed(result, 1)


@pytest.mark.slow
def test_the_environment_is_the_adapters(child, tmp_path):
    code = "print(os.getenv('ID'), os.path.expandvars('$ID'), sorted(os.environ)); os.environ['X'] = ''"
    lines = run_code(child, tmp_path, code, adapter="def env(self): return {'ID': self.me}")
    assert lines == (["0 0 ['ID']"], ["1 1 ['ID']"])


@pytest.mark.nightly
def test_dotenv_reaches_an_app_only_if_it_or_its_adapter_asks(child, tmp_path):
    (tmp_path / ".env").write_text('A="x\\"y"')
    code = (
        "import flask.cli\n"
        "class Done(flask.Flask):\n"
        "    debug = property(lambda app: False, lambda app, value: sys.exit())\n"
        "try: Done('app').run(debug=False)\n"  # run() sets debug just after it would load .env
        "except SystemExit: print(os.getenv('A'))\n"
        "flask.cli.load_dotenv(); print(os.getenv('A'))"
    )
    adapter = "def env(self): return self.dotenv_values() if self.me else {}"
    assert run_code(child, tmp_path, code, adapter=adapter) == (["None", 'x"y'], ['x"y', 'x"y'])


@pytest.mark.slow
@pytest.mark.parametrize("folder", ["'lib'", "os.getcwd() + '/lib'", "os.path.dirname(__file__) + '/lib'"])
def test_modules_are_found_by_any_path_and_not_shared(child, tmp_path, folder):
    (tmp_path / "lib").mkdir()
    (tmp_path / "lib/seen.py").write_text("servers = []")
    code = f"sys.path.append({folder}); from seen import servers; servers.append(me); print(servers)"
    assert run_code(child, tmp_path, code) == (["[0]"], ["[1]"])


@pytest.mark.slow
def test_config_files_come_from_the_project_or_the_adapter(child, tmp_path):
    for name in "abc":
        (tmp_path / name).write_text("real")
    code = "print(open('a').read(), Path(__file__).with_name('b').read_text(), os.path.exists('c'), open('d/e').read())"
    lines = run_code(
        child, tmp_path, code, adapter="def files(self): return {'b': str(self.me), 'c': None, 'd/e': b'e'}"
    )
    assert lines == (["real 0 False e"], ["real 1 False e"])


def test_a_listing_has_the_projects_files(child, tmp_path):
    (tmp_path / "conf").mkdir()
    for name in "ab":
        (tmp_path / "conf" / name).write_text("real")
    code = "open('conf/own', 'w').close(); print(*sorted(os.listdir('conf')))"
    lines, _ = run_code(
        child, tmp_path, code, adapter="def files(self): return {'conf/b': None, 'conf/c': ''}"
    )
    assert lines == ["a c own"]


@pytest.mark.slow
@pytest.mark.parametrize("path", ["'data/n'", "'data/empty'", "Path(__file__).resolve().parent / 'data/n'", "'/tmp/no such/n'", "'../n'"])  # fmt: skip
def test_what_it_writes_is_its_own_and_survives_a_crash(child, tmp_path, path):
    (project := tmp_path / "project").mkdir()
    (project / "data").mkdir()
    (project / "data/empty").touch()
    code = f"""
file = Path({path})
if 'such' in str(file): file.parent.mkdir(parents=True, exist_ok=True)
print(file.read_text() if file.exists() else '')
with open(file, 'a') as opened: opened.write('x')
"""
    assert run_code(child, project, code, "restart: 0", "restart: 0") == (["", "x", "xx"], [""])
    assert [(file.name, file.read_text()) for file in (project / "data").iterdir()] == [("empty", "")]
    assert list(tmp_path.iterdir()) == [project]


@pytest.mark.slow
def test_a_database_beside_the_source_is_its_own(child, tmp_path):
    (tmp_path / "db").write_text("what a real run has left")
    code = """
db = sqlite3.connect(Path(__file__).with_name('db'), isolation_level=None)
db.execute('create table if not exists starts (n)'); db.execute('insert into starts values (1)')
print(*db.execute('select count(*) from starts').fetchone())
"""
    assert run_code(child, tmp_path, code, "restart: 0") == (["1", "2"], ["1"])


def test_input_reads_the_stdin_that_the_app_has_set(child, tmp_path):
    code = """
import io; sys.stdin = io.StringIO(f'{me}\\n\\nlast')
print([input('number: '), input(), input()])
try: input()
except EOFError: print('end')
"""
    assert run_code(child, tmp_path, code)[1] == ["['1', '', 'last']", "end"]


def test_the_default_timeout_of_sockets_is_its_own(child, tmp_path):
    code = "import socket; print(socket.getdefaulttimeout()); socket.setdefaulttimeout(2.0); print(socket.getdefaulttimeout())"
    assert run_code(child, tmp_path, code) == (["None", "2.0"], ["None", "2.0"])
