"""A flag of ``go test`` is answered by its whole name, and with what to type in its place."""

import pytest

from raftkit.cli.commands import refuse_go_test_flags, run


@pytest.mark.parametrize(
    ("flag", "advice"),
    [
        ("-cover", "only with go test"),
        ("-count=5", "write -n N"),
        ("-race", "write --race"),
        ("-test.short", "only"),
    ],
)
def test_the_flag_is_named(capsys, flag, advice):
    assert run(["gotest", "2A", flag]) == 4
    error = capsys.readouterr().err
    assert flag.partition("=")[0] in error
    assert advice in error


def test_our_own_options_are_left_to_the_parser():
    assert (
        refuse_go_test_flags(["-run", "cover", "--cpu-limit", "5s", "-l", "-j2", "--race", "--json=x"])
        is None
    )
