"""Finds the change of a file that has made a run fail, and proves it by running the seed again.

Any difference can make a rare failure go away by chance. So a change is the cause only if all of this holds:

1. With the changes of one crash restored up to this one, the failure is gone. Without this one, it stays.
2. The server had sent a message since the change, or else the failure is also gone if the update had not begun.
   A correct store recovers either the old state or the new one, so one of these two runs repeats its failure.
3. The whole test passes if that crash and all later ones harm no file. A Raft may have further bugs: so after both
   runs of 2, a failure of another kind is enough, if the first failure is about the server that has crashed.

A crash cuts off only the changes up to the thread's next pause, which may not complete the update. Then it is enough
that the server raises while it starts from this folder, and does not if the update has not begun. The same holds
for an update that a failed write has ended.

A part that a failed write has left is the cause if the restarted server has appended behind it, the failure is gone
without that part, and the whole test passes if no write fails.
"""

from bisect import bisect_left
from contextlib import suppress
from dataclasses import replace

from raftkit.explain.cause import Cause
from raftkit.explain.failed_run import FailedRun, Variations
from raftkit.explain.files import causes
from raftkit.model import MS, Result
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.model.files import NEVER, CrashedFolder, MadeChange, Repair
from raftkit.trace import Event, FileSynced, Persisted, RpcReplied, RpcSent, ServerCrashed

MOST_EVENTS = 600_000
FEWEST_RUNS, MOST_RUNS = 8, 60
"""The search ends after so many events in all its runs, but makes at least and at most so many runs."""
SAME_MOMENT_NS = 50 * MS
"""A failure with the same words is the same if it comes this close: a restored change can shift the schedule."""
TRIED_BUFFERS = 3
OWN_PROMISES = frozenset({"AnsweredBeforeSaving", "TermWentBack", "VoteNotKept", "VotedTwice"})
"""The failures in which a server goes back on its own word. A change of another server's files only hides them."""


class _OutOfRuns(Exception):
    """The search has used up its runs."""


def lost_write(run: FailedRun) -> Cause | None:
    """Return the change that has caused a failure, if one has."""
    variations = run.variations
    if variations is None or not (run.result.verdict.is_failure and variations.folders.has_suspects):
        return None
    search, crashes = _Search(run, variations), variations.folders.crashes
    needs_loss = any(crash.left for crash in crashes) and not search.stays(Repair(harmless_from_ns=0))
    with suppress(_OutOfRuns):
        if found := search.find():
            return found
    return causes.unproved(run.failure, run.history) if needs_loss else None


class _Search:
    def __init__(self, run: FailedRun, variations: Variations) -> None:
        self._result, self._failure, self._history = run.result, run.failure, run.history
        self._variations = variations
        self._results: dict[Repair, Result] = {}
        self._events = 0

    def find(self) -> Cause | None:
        """Return the first change that is proved: one left in a buffer, a failed write, or one that a crash harmed."""
        return self._among_buffers() or self._among_failed_writes() or self._among_crashes()

    def _among_buffers(self) -> Cause | None:
        """Blame one of the last writes that stayed in a buffer, if the whole test passes when that is flushed."""
        for place, (server, unflushed) in list(self._variations.folders.buffered.items())[-TRIED_BUFFERS:]:
            repair = Repair(flushed=place)
            if not self.stays(repair) and self._passes(replace(repair, harmless_from_ns=0)):
                return causes.not_flushed(self._history, server, unflushed)
        return None

    def _among_failed_writes(self) -> Cause | None:
        """Blame a failed write, the last first: the server took it for done, or cannot live with the part it left."""
        for server, failed in reversed(self._variations.folders.failed_writes):
            if not self._may_blame(server):
                continue
            sent = self._ignores(server, failed)
            if sent is not None and self._passes(Repair(spares_disks=True)):
                return causes.failed_write(self._history, server, failed, sent)
            if (begun := self._leaves_half(server, failed)) is not None:
                return causes.half_written(self._history, server, failed, begun)
            if (append := self._appends_behind(server, failed)) is not None:
                return causes.appended_behind(self._history, server, failed, append)
        return None

    def _among_crashes(self) -> Cause | None:
        """Blame a change that a crash has harmed. Suspect crashes are tried first, and later ones before earlier."""
        crashes = list(self._variations.folders.crashes)
        for crash in sorted(crashes, key=self._is_suspect)[::-1]:
            if self._may_blame(crash.server) and (made := self._culprit(crash)) is not None:
                self._variations.keep_folder(crash)
                return causes.lost(self._history, crash, made)
        if crashes and self._prevents_start(crashes[-1]):
            self._variations.keep_folder(crashes[-1])
            return causes.lost(self._history, crashes[-1], crashes[-1].cut_off[0], is_undone=True)
        return None

    def stays(self, repair: Repair) -> bool:
        """Whether a run with this repair has the same failure."""
        again = self._again(repair)
        return (
            again.reason == self._result.reason and abs(again.lab_ns - self._result.lab_ns) < SAME_MOMENT_NS
        )

    def _is_about(self, server: int) -> bool:
        """Whether the failure names this server first."""
        return self._failure.servers[:1] == (server,)

    def _may_blame(self, server: int) -> bool:
        """Whether this server's files can be the cause. For a broken promise, only those of its maker can."""
        return self._failure.kind not in OWN_PROMISES or self._is_about(server)

    def _culprit(self, crash: CrashedFolder) -> MadeChange | None:
        """Return the change of this crash that meets the three conditions in this file's opening, if one does."""
        made = self._first_that_helps(crash)
        if made is None:
            return None
        whole = Repair(server=crash.server, incarnation=crash.incarnation, restored=NEVER)
        harmless = replace(whole, harmless_from_ns=crash.at_ns)
        if causes.promise(self._history, crash, made) is None:
            # Nobody relied on the change, so its loss is a bug only if the state before the update would have done.
            first = self._update_begun(crash, made)
            if not first or self.stays(replace(whole, restored=0, dropped=first)):
                return None
            other = self._again(harmless).failure
            if other and other.kind != self._failure.kind and self._is_about(crash.server):
                return made
        return made if self._passes(harmless) else None

    def _first_that_helps(self, crash: CrashedFolder) -> MadeChange | None:
        """Return the first harmed change such that the failure is gone if all up to it are restored."""
        harmed = [each for each in crash.files.changes if each.line in crash.left] + crash.cut_off
        whole = Repair(server=crash.server, incarnation=crash.incarnation, restored=NEVER)
        is_worth_runs = self._is_suspect(crash) or self._update_begun(crash, harmed[0])
        if not is_worth_runs or self.stays(whole):
            return None

        def helps(made: MadeChange) -> bool:
            return made is harmed[-1] or not self.stays(replace(whole, restored=made.line))

        # The first is tried first: a file that is rewritten twice is whole, empty, and whole again.
        return harmed[0 if helps(harmed[0]) else bisect_left(harmed, True, key=helps)]

    def _prevents_start(self, crash: CrashedFolder) -> bool:
        """Whether a server has raised while it started, because of the update that this crash has interrupted."""
        is_starting = crash.cut_off and self._raises_at_start(crash.server, crash.files.line)
        first = is_starting and self._update_begun(crash, crash.cut_off[0])
        if not first or crash.left:
            return False
        return not self.stays(Repair(server=crash.server, incarnation=crash.incarnation, dropped=first))

    def _leaves_half(self, server: int, failed: MadeChange) -> Persisted | None:
        """Return the first change of an update that a failed write has ended, if the server cannot start from it."""
        history = self._history
        if not self._raises_at_start(server, failed.line):
            return None
        begun = self._start_of_update(server, failed)
        crash = next((each for each in history.of(server, begun) if type(each) is ServerCrashed), None)
        if begun is None or crash is None:
            return None
        other = self._again(Repair(spares_disks=True)).failure
        if other and other.kind == self._failure.kind:
            return None  # it raises at any restart, also if no write fails
        without = Repair(server=server, incarnation=crash.incarnation, dropped=history.line(begun))
        return None if self.stays(without) else begun

    def _start_of_update(self, server: int, failed: MadeChange) -> Persisted | None:
        """Return the first change that a server made up to a failed write, since its last message, sync or crash."""
        begun = None
        for event in self._history.of(server, before=self._history.events[failed.line]):
            if type(event) is Persisted:
                begun = begun or event
            elif type(event) in (RpcSent, RpcReplied, FileSynced, ServerCrashed):
                begun = None
        return begun

    def _appends_behind(self, server: int, failed: MadeChange) -> Persisted | None:
        """Return what a restarted server has appended behind a part of a write, if the failure needs that part."""
        history = self._history
        part = history.events[failed.line - 1]
        if not failed.change.offset or type(part) is not Persisted:
            return None
        append = causes.next_append(history, server, failed.change.path, part)
        crashes = [each for each in history.of(server, part, append) if type(each) is ServerCrashed]
        if append is None or not crashes:
            return None
        without = Repair(server=server, incarnation=crashes[0].incarnation, dropped=failed.line)
        return append if not self.stays(without) and self._passes(Repair(spares_disks=True)) else None

    def _raises_at_start(self, server: int, line: int) -> bool:
        """Whether the failure is an exception of this server, which has sent nothing since a line of the trace."""
        if not has_trait(self._failure.kind, Trait.RAISED) or not self._is_about(server):
            return False
        since = self._history.of(server, self._history.events[line - 1])
        return not any(type(event) in (RpcSent, RpcReplied) for event in since)

    def _ignores(self, server: int, failed: MadeChange) -> Event | None:
        """Return what a server has promised after a failed write, unless it has saved again or crashed before.

        Closing a file repeats its failed write. But a temporary file saves nothing until it is renamed.
        """
        path = failed.change.path
        temporary = path if any(each.old_file == path for each in self._history.all(Persisted)) else None
        for event in self._history.of(server, self._history.events[failed.line - 1]):
            if type(event) is ServerCrashed:
                break
            if (
                type(event) is Persisted
                and event.file != temporary
                and event.bytes in (0, failed.change.length)
            ):
                break
            if causes.is_binding(self._history, event):
                return event
        return None

    def _is_suspect(self, crash: CrashedFolder) -> bool:
        """Whether a crash has done more than an earlier end of the process would have done."""
        harmed = [each for each in crash.files.changes if each.line in crash.left]
        return bool(harmed) and (
            causes.promise(self._history, crash, harmed[0]) is not None or _is_disorderly(crash, harmed[0])
        )

    def _update_begun(self, crash: CrashedFolder, made: MadeChange) -> int:
        """Return the line of the first change of the update that ``made`` belongs to; 0 if nothing of that is left.

        An update is what a server does to one file between two messages or syncs. For the server that the failure
        is about, it may also span files: one is cut, and the other is not written yet.
        """
        if _is_disorderly(crash, made):
            return made.line
        unsent, last_sync = self._unsent_before(crash, made), self._line_of_last_sync(crash)
        update = [
            each for each in unsent if causes.is_same_file(each.change, made.change) and each.line > last_sync
        ]
        if not update and self._is_about(crash.server):
            update = [each for each in unsent if causes.destroys(each.change)]
        return update[0].line if update else 0

    def _unsent_before(self, crash: CrashedFolder, made: MadeChange) -> list[MadeChange]:
        """Return the changes before this one since the server's last message. For a cut-off one, only of its update."""
        earlier = (each for each in crash.files.changes if each.line < made.line)
        unsent = [each for each in earlier if causes.promise(self._history, crash, each) is None]
        is_cut_off = made.line > crash.files.line
        return causes.interrupted_update(self._history, crash, made, unsent) if is_cut_off else unsent

    def _line_of_last_sync(self, crash: CrashedFolder) -> int:
        """Return the line at which a server last synced any file before a crash; 0 if it never did."""
        syncs = (each for each in self._history.all(FileSynced) if each.server == crash.server)
        return max((self._history.line(each) for each in syncs if each.at_ns <= crash.at_ns), default=0)

    def _passes(self, repair: Repair) -> bool:
        """Whether the test finds nothing wrong with this repair. It may then not even reach its situation."""
        verdict = self._again(repair).verdict
        return verdict.is_fine or verdict is verdict.VACUOUS

    def _again(self, repair: Repair) -> Result:
        """Run the seed with a repair, unless that was done before. Raise if the search has used up its runs."""
        if repair not in self._results:
            runs = len(self._results)
            if runs >= MOST_RUNS or (runs >= FEWEST_RUNS and self._events > MOST_EVENTS):
                raise _OutOfRuns
            self._results[repair] = self._variations.with_repair(repair)
            self._events += self._results[repair].counted_events
        return self._results[repair]


def _is_disorderly(crash: CrashedFolder, made: MadeChange) -> bool:
    """Whether a part of this change, or of a later one, has survived."""
    return any(crash.left.get(each.line, True) for each in crash.files.changes if each.line >= made.line)
