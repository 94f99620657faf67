"""The edition of the course that an implementation belongs to."""

from dataclasses import replace

from raftkit.contract._app_source import declared_cluster_size, declared_saving
from raftkit.contract._locate import Location
from raftkit.contract._missing_parts import SAVING, SNAPSHOTS, missing_parts
from raftkit.course.editions import Edition, edition_of_lab
from raftkit.course.go.reader import WITHOUT_GO, GoReader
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
