"""Functions of ``os`` that few stores call answer for the server's folder, and not for the real disk."""

import pytest

from raftkit.worlds.messages import FolderChanged, LogLine, ServerRaised

CALLS = {
    "free space": ("""
        before = shutil.disk_usage(".").free
        pathlib.Path("a").write_bytes(bytes(8192)); print(before - shutil.disk_usage(".").free)
    """, "8192"),
    "kinds in a listing": ("""
        os.mkdir("d"); pathlib.Path("a").touch()
        print(*[each.name for each in os.scandir() if each.is_file()])
    """, "a"),
    "current folder": ("print(os.path.samefile(os.getcwdb(), self.folder))", "True"),
    "owner": ("""
        pathlib.Path("a").touch(); os.chown("a", -1, -1)
        try: os.chown("missing", -1, -1)
        except FileNotFoundError as error: print(error.filename)
    """, "missing"),
    "time in sqlite": ("""
        db = sqlite3.connect("db")
        print(abs(int(db.execute("SELECT strftime('%s', 'now')").fetchone()[0]) - time.time()) < 2); db.close()
    """, "True"),
}  # fmt: skip


@pytest.mark.parametrize("name", CALLS)
def test_a_call_answers_for_the_simulation(outputs_of, name):
    code, expected = CALLS[name]
    outputs = outputs_of(code)
    assert [each for each in outputs if type(each) is ServerRaised] == []
    assert [each.text for each in outputs if type(each) is LogLine] == [expected]


def test_os_sync_is_a_sync_of_no_particular_file(outputs_of):
    outputs = outputs_of("pathlib.Path('a').write_text('x'); os.sync()")
    *_, last = (each.change for each in outputs if type(each) is FolderChanged)
    assert (last.operation, last.node) == ("sync", 0)


def test_a_named_pipe_is_refused(outputs_of):
    refusal = next(each for each in outputs_of("os.mkfifo('pipe')") if type(each) is ServerRaised)
    assert refusal.kind == "OutsideWorld"
    assert "a special file" in refusal.summary
