"""A file that is one step from being an implementation is refused with that step."""

import pytest

from raftkit.contract import locate
from raftkit.errors import ContractError


@pytest.mark.parametrize(
    ("name", "text", "command"),
    [
        ("my raft.ipynb", "{}", "jupyter nbconvert --to script 'my raft.ipynb'"),
        ("raft.rb", "#!/usr/bin/env ruby\n", "chmod +x raft.rb"),
        ("raft.txt", "notes\n", ""),
    ],
)
def test_the_advice_is_the_command_that_makes_it_one(tmp_path, name, text, command):
    (tmp_path / name).write_text(text)
    with pytest.raises(ContractError, match="is not a Python file") as refused:
        locate(str(tmp_path / name))
    assert refused.value.advice.rpartition(": ")[2] == command
