"""The flags of ``go test`` that people type out of habit. The parser would read ``-cover`` as ``-c -o -v -e -r``."""

from collections.abc import Iterable

import typer

OWN_OPTIONS = {
    "count": "-n N",
    "failfast": "-x",
    "json": "--json FILE",
    "parallel": "-j N",
    "race": "--race",
    "skip": "-k 'not NAME'",
    "timeout": "--test-limit TIME",
}
"""What raftkit has in the place of a flag."""
ONLY_IN_GO = (
    "bench", "blockprofile", "cover", "cpu", "fuzz", "list", "memprofile", "mutexprofile", "short", "shuffle", "vet"
)  # fmt: skip
"""The beginnings of other flags in ``go help testflag``: ``cover`` also stands for ``-coverprofile``."""


def refuse_go_test_flags(arguments: Iterable[str]) -> None:
    """Say what to type in the place of such a flag.

    Raises:
        typer.BadParameter: There is one.
    """
    for flag in (word.partition("=")[0] for word in arguments if word.startswith("-")):
        name = flag.removeprefix("-").removeprefix("test.")
        if name in OWN_OPTIONS:
            raise typer.BadParameter(f"this is a flag of go test; write {OWN_OPTIONS[name]}", param_hint=flag)
        if name.startswith(ONLY_IN_GO):
            raise typer.BadParameter("this flag works only with go test itself", param_hint=flag)
