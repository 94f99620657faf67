"""Whether a Go lab that was handed in can be graded on this machine, and whether it is isolated."""

from contextlib import suppress
from dataclasses import replace

from raftkit.commands.grade.submissions.submission import UnpackedSubmission
from raftkit.contract import locate
from raftkit.course.go.command import INSTALL_GO
from raftkit.errors import ContractError
from raftkit.worlds.go import find_toolchain

NO_GO = f"it is a Go lab, and this machine has no working Go: {INSTALL_GO}"


def with_go_checked(prepared: UnpackedSubmission, *, trust_go: bool) -> UnpackedSubmission:
    """Mark a Go lab as trusted, or as one that this machine cannot judge; return any other submission unchanged.

    Raises:
        ContractError: Go labs are trusted, and there is no Go to build them.
    """
    if not prepared.implementation.endswith(".go"):
        return prepared
    try:
        find_toolchain()
    except ContractError:
        if trust_go:
            raise
        return replace(prepared, unreadable=NO_GO)
    if trust_go:
        return replace(prepared, is_trusted=True)
    with suppress(ContractError):  # its check will refuse it
        root = locate(str(prepared.folder / prepared.implementation)).roots[0]
        if not root.is_relative_to(prepared.folder.resolve()):  # it could read the others' files
            reason = f"it has no go.mod, and would become part of the Go module {root}: choose an --out outside of that"
            return replace(prepared, unreadable=reason)
    return prepared
