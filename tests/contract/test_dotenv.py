"""A file .env means what python-dotenv makes of it, whatever the user's shell has."""

import os

import pytest

from raftkit.contract import MOST_CONFIG_BYTES, read_dotenv
from raftkit.errors import ContractError


@pytest.mark.parametrize(("text", "variables"), [
    ('PEERS="{\\"a\\": 1}"', {"PEERS": '{"a": 1}'}),
    ("A='it\\'s'\nB=\"x\\ny\"", {"A": "it's", "B": "x\ny"}),
    ('A="one\nB=two"', {"A": "one\nB=two"}),
    ("  export A = 1 # a comment\nB=x#y\r\n", {"A": "1", "B": "x#y"}),
    ("A=1\nA=${A}2\nB=${A}:${C:-3}:$A", {"A": "12", "B": "12:3:$A"}),
    ("no value here\nA\nB=\nC=1", {"B": "", "C": "1"}),
    ("\ufeffA=1", {"A": "1"}),
    ("", {}),
])  # fmt: skip
def test_the_syntax_is_that_of_python_dotenv(tmp_path, text, variables):
    (tmp_path / ".env").write_text(text, encoding="utf-8")
    assert read_dotenv(tmp_path) == variables


def test_each_call_gives_the_current_file_and_a_dictionary_of_its_own(tmp_path):
    (tmp_path / ".env").write_text("A=1")
    read_dotenv(tmp_path).clear()
    assert read_dotenv(tmp_path) == {"A": "1"}
    (tmp_path / ".env").write_text("A=2")
    assert read_dotenv(tmp_path) == {"A": "2"}


def test_the_shell_gives_no_value(tmp_path, monkeypatch):
    monkeypatch.setenv("SECRET", "hunter2")
    (tmp_path / ".env").write_text("A=${SECRET}\nSECRET")
    assert read_dotenv(tmp_path) == {"A": ""}


@pytest.mark.parametrize("make", [os.mkdir, os.mkfifo, str], ids=["a folder", "a pipe", "nothing"])
def test_only_a_regular_file_is_read(tmp_path, make):
    make(tmp_path / ".env")
    assert read_dotenv(tmp_path) == {}


def test_a_file_of_the_largest_size_is_read(tmp_path):
    (tmp_path / ".env").write_text("A=" + "x" * (MOST_CONFIG_BYTES - 2))
    assert len(read_dotenv(tmp_path)["A"]) == MOST_CONFIG_BYTES - 2


@pytest.mark.parametrize(("text", "named"), [
    ("A=" + "x" * (MOST_CONFIG_BYTES - 1), "more than 64 KiB"),
    ("A=x\n" + "A=${A}${A}\n" * 100, "expand to more than"),
], ids=["bytes", "doubling"])  # fmt: skip
def test_the_size_is_limited(tmp_path, text, named):
    (tmp_path / ".env").write_text(text)
    with pytest.raises(ContractError, match=named):
        read_dotenv(tmp_path)
