"""A release of Go is refused unless each change to its library fits exactly. Otherwise a seed might not repeat."""

from types import SimpleNamespace

import pytest

from raftkit.errors import ContractError
from raftkit.worlds.go._patched_stdlib import _patched
from raftkit.worlds.go._replacements import Replacements


def patched(root, text):
    (root / "src").mkdir()
    if text:
        (root / "src/time.go").write_text(text)
    toolchain = SimpleNamespace(root=root, version="go1.99")
    return _patched(Replacements(root), toolchain, "time.go", (("now()", "virtual()"),))


def test_a_known_line_is_changed(tmp_path):
    assert patched(tmp_path, "return now()") == "return virtual()"


@pytest.mark.parametrize("text", [None, "return wall()", "return now() - now()"])
def test_a_missing_file_and_a_missing_or_repeated_line_are_refused(tmp_path, text):
    with pytest.raises(ContractError) as refusal:
        patched(tmp_path, text)
    assert refusal.value.where == str(tmp_path / "src/time.go")
