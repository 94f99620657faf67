"""The edition of the course that an implementation belongs to, and the parts that it declares to be missing."""

import re
from dataclasses import replace

from raftkit.contract._app_source import declared_cluster_size, declared_saving
from raftkit.contract._locate import Location
from raftkit.course.editions import Edition, edition_of_lab
from raftkit.course.go.text import WITHOUT_GO, GoReader, built_files, read_text
from raftkit.errors import ContractError


def edition_of(location: Location, reader: GoReader = WITHOUT_GO) -> Edition:
    """Return the edition of an implementation. Before a build, ``raftkit.worlds.go.built_edition`` asks Go's parser.

    Raises:
        ContractError: Its declaration of missing parts is not understood.
    """
    location = location.raft
    edition = edition_of_lab(location.path.parent, reader) if location.is_go else Edition()
    missing = missing_parts(location)
    if location.is_app:
        saves = declared_saving(location.path)
        if saves and SAVING in missing:
            message = "the adapter says both `saves = True` and `raftkit:missing saving`"
            raise ContractError(message, where=str(location.path), advice="remove one of them")
        if saves is False:
            missing |= {SAVING}
        edition = replace(
            edition, is_app=True, saves=saves, cluster_size=declared_cluster_size(location.path)
        )
        missing |= {SNAPSHOTS}  # an app's snapshots hold its own state machine, which raftkit cannot read
    return replace(
        edition,
        has_persister=edition.has_persister and SAVING not in missing,
        has_snapshots=edition.has_snapshots and not missing,  # snapshots are saved, too
        missing=missing,
    )


# Parts of Raft that an implementation declares to be missing, in a comment.
#
#     # raftkit:missing snapshots saving
#
# It is a comment, so that raftkit can choose the tests without running the implementation's code.

SAVING, SNAPSHOTS = "saving", "snapshots"
_DECLARATION = re.compile(r"^[ \t]*(?:#|//)[ \t]*raftkit:missing\b(.*)$", re.MULTILINE)


def missing_parts(location: Location) -> frozenset[str]:
    """Return the parts that the implementation's file, or its Go package, declares to be missing.

    Raises:
        ContractError: A declaration has another word.
    """
    parts: set[str] = set()
    for file in built_files(location.path.parent) if location.language.is_package else [location.path]:
        text = read_text(file)
        if "raftkit:missing" not in text:
            continue  # every run asks, and the pattern is slow
        for line in _DECLARATION.finditer(text):
            parts.update(line[1].replace(",", " ").split())
            if unknown := sorted(parts - {SAVING, SNAPSHOTS}):
                raise ContractError(
                    f"raftkit:missing: {unknown[0]!r:.60} is not a part that can be missing",
                    where=f"{file}:{text.count(chr(10), 0, line.start()) + 1}",
                    wanted=f"{SNAPSHOTS}, {SAVING}, or both",
                )
    return frozenset(parts)
