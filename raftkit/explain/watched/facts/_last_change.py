"""Finds the last change of a field, and puts it into words."""

from bisect import bisect_right
from collections import defaultdict
from typing import NamedTuple

from raftkit.explain.watched.field_values import FieldWrite, field_text, field_writes, line_of_write
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import END, Life
from raftkit.explain.watched.log import Entries
from raftkit.explain.watched.records import Site, SiteKind
from raftkit.model import FieldFact, seconds

LONGEST_SETTER = 3
"""Statements of a function that only does what its caller says, such as ``resetTimer``; locks and prints aside."""
_LOCKING = frozenset({"Lock", "Unlock", "RLock", "RUnlock", "acquire", "release"})


class FieldAt(NamedTuple):
    """A field of one incarnation at a position of the recording. With ``slot``, only that element of a list."""

    life: Life
    path: str
    position: int = END
    slot: int | None = None


class RecordedFields:
    """The writes of all fields in a run."""

    def __init__(self, history: History) -> None:
        self.history = history
        self._writes: dict[tuple[int, int], dict[str, list[FieldWrite]]] = defaultdict(dict)
        for (path, server), writes in field_writes(history.recording, history.events).items():
            for write in writes:
                self._writes[server, write.turn.incarnation].setdefault(path, []).append(write)

    def of(self, life: Life) -> dict[str, list[FieldWrite]]:
        """Return the writes of an incarnation, by path."""
        return self._writes[life.server, life.incarnation]

    def ever_changes(self, path: str) -> bool:
        """Whether a field changes on any server, after its constructor has returned."""
        return any(
            not is_of_constructor(life, writes[-1])
            for life in self.history.lives
            if (writes := self.of(life).get(path))
        )

    def writes_until(self, field: FieldAt) -> list[FieldWrite]:
        """Return the writes of a field up to its position."""
        writes = self._all_writes(field)
        return writes[: bisect_right(writes, field.position, key=lambda write: write.position)]

    def _all_writes(self, field: FieldAt) -> list[FieldWrite]:
        writes = self.of(field.life).get(field.path, [])
        return writes if field.slot is None else _writes_of_slot(writes, field.slot)

    def find_fact(self, field: FieldAt) -> FieldFact | None:
        """Return the last change of a field by its position; None if it had no value yet."""
        if not (writes := self.writes_until(field)):
            return None
        last, before = writes[-1], writes[-2] if len(writes) > 1 else None
        slot = field.slot if before is None or field.slot is not None else _only_changed_slot(before, last)
        if slot != field.slot:
            return self.find_fact(field._replace(slot=slot))
        name, server = _with_slot(field.path, slot), field.life.server
        if is_of_constructor(field.life, last):
            return FieldFact(server=server, name=name, text=self._unchanged_text(field, writes))
        text = f"{_change_text(before, last)} at t={seconds(last.turn.at_ns)}"
        if (site := self._deciding_site(last)) is None:
            return FieldFact(server=server, name=name, text=text, at_ns=last.turn.at_ns)
        line = line_of_write(site, field.path)
        return FieldFact(
            server=server,
            name=name,
            text=text,
            at_ns=last.turn.at_ns,
            file=site.file,
            line=line,
            function=site.function,
        )

    def _unchanged_text(self, field: FieldAt, writes: list[FieldWrite]) -> str:
        """``0, unchanged since Make``. The recording has changes, not writes, so it cannot say "never written"."""
        history, life, value = self.history, field.life, writes[-1].text
        is_restart = life is not next(each for each in history.lives if each.server == life.server)
        start = (
            f"the restart at t={seconds(life.turns[0][1].at_ns)}" if is_restart else self._constructor(life)
        )
        if later := self._all_writes(field)[len(writes) :]:
            return f"{value} from {start} until t={seconds(later[0].turn.at_ns)}"
        if not history.recording.is_complete:
            return f"{value} since {start}, as far as the recording goes"
        histories = [self.of(each).get(field.path, []) for each in history.lives]
        is_everywhere = all(each and each[-1].text == value for each in histories) and not self.ever_changes(
            field.path
        )
        return f"{value}, unchanged since {start}{' on every server' if is_everywhere and not is_restart else ''}"

    def _constructor(self, life: Life) -> str:
        """Return the function in which a server's first field got its value: ``Make``, or ``__init__``."""
        first = min((writes[0] for writes in self.of(life).values()), key=lambda write: write.position)
        return self.history.program.sites[first.stack[-1]].function if first.stack else "the start"

    def _deciding_site(self, write: FieldWrite) -> Site | None:
        """Return the statement of a write; for a small setter, its call, which says more than ``rf.term = term``."""
        sites = [self.history.program.sites[number] for number in write.stack]
        return next(
            (site for site in sites if not self._is_setter(site.function)), sites[-1] if sites else None
        )

    def _is_setter(self, function: str) -> bool:
        program = self.history.program
        sites = [program.sites[number] for number in program.functions[function]]
        own = [site for site in sites if _LOCKING.isdisjoint(site.calls) and not program.only_prints(site)]
        return len(own) <= LONGEST_SETTER and all(site.kind is not SiteKind.CONDITION for site in own)


def is_of_constructor(life: Life, write: FieldWrite) -> bool:
    """Whether a write gives a field the value with which its server starts."""
    return life.born is not None and write.position < life.born.position


def _writes_of_slot(writes: list[FieldWrite], slot: int) -> list[FieldWrite]:
    own: list[FieldWrite] = []
    for write in writes:
        value = write.value.get(slot) if isinstance(write.value, dict) else None
        if value != (own[-1].value if own else None):
            own.append(write._replace(value=value))
    return own


def _only_changed_slot(before: FieldWrite, write: FieldWrite) -> int | None:
    old, new = before.value, write.value
    if not (isinstance(old, dict) and isinstance(new, dict)) or old.keys() != new.keys():
        return None
    changed = [slot for slot in new if old[slot] != new[slot]]
    return changed[0] if len(changed) == 1 else None


def _with_slot(path: str, slot: int | None) -> str:
    """``nextIndex[2]``, or ``peers[2].next``."""
    if slot is None:
        return path
    return path.replace("[]", f"[{slot}]", 1) if "[]" in path else f"{path}[{slot}]"


def _change_text(before: FieldWrite | None, write: FieldWrite) -> str:
    """``2 → 3``, ``length 5 → 2``, or ``set to now + 350ms``."""
    if before is None or write.ahead_ns is not None:
        return f"set to {field_text(write.value)}"
    old, new = before.value or Entries(), write.value
    if isinstance(old, Entries) and isinstance(new, Entries):
        if None not in (old.first_index, new.first_index) and old.first_index != new.first_index:
            return f"first index {old.first_index} → {new.first_index}"
        if len(old) != len(new):
            return f"length {len(old)} → {len(new)}"
    return f"{before.text} → {write.text}"
