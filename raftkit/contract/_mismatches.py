"""One error for all differences between a Raft and the interface, so that one run shows all that is to be done."""

from collections.abc import Sequence

from raftkit.errors import ContractError


def all_mismatches(
    subject: str, errors: Sequence[ContractError], *, where: str, advice: str
) -> ContractError:
    """Join errors about a class or a package; their numbers connect what was found with what is wanted."""
    if len(errors) == 1:
        (only,) = errors
        return ContractError(
            only.message,
            where=only.where,
            found=only.found,
            wanted=only.wanted,
            advice=advice,
            refusal=only.refusal,
        )
    found: list[str] = []
    details = {""}
    for number, error in enumerate(errors, 1):
        found.append(f"{number}. {error.message}")
        if error.found not in details:  # each missing method comes with the same list of the others
            details.add(error.found)
            found += [f"   {line}" for line in error.found.splitlines()]
    return ContractError(
        f"{subject} differs from raftkit's interface in {len(errors)} ways",
        where=where,
        found="\n".join(found),
        wanted="\n".join(
            f"{number}. {error.wanted}" for number, error in enumerate(errors, 1) if error.wanted
        ),
        advice=advice,
    )
