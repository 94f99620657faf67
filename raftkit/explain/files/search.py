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
from raftkit.explain.files import causes, losses
from raftkit.model import MS, Result
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.model.file_changes import NEVER, CrashedFolder, MadeChange
from raftkit.model.repair import Repair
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
        """Return the first change that is proved."""
        folders = self._variations.folders
        for place, (server, unflushed) in list(folders.buffered.items())[-TRIED_BUFFERS:]:
            repair = Repair(flushed=place)
            if not self.stays(repair) and self._passes(replace(repair, harmless_from_ns=0)):
                return causes.not_flushed(self._history, server, unflushed)
        for server, failed in reversed([each for each in folders.failed_writes if self._may_blame(each[0])]):
            if (sent := self._ignores(server, failed)) is not None and self._passes(
                Repair(spares_disks=True)
            ):
                return causes.failed_write(self._history, server, failed, sent)
            if (begun := self._leaves_half(server, failed)) is not None:
                return causes.half_written(self._history, server, failed, begun)
            if (append := self._appends_behind(server, failed)) is not None:
                return causes.appended_behind(self._history, server, failed, append)
        for crash in sorted(folders.crashes, key=self._is_suspect)[::-1]:
            if self._may_blame(crash.server) and (made := self._culprit(crash)) is not None:
                self._variations.keep_folder(crash)
                return causes.lost(self._history, crash, made)
        for crash in list(folders.crashes)[-1:]:
            if self._prevents_start(crash):
                self._variations.keep_folder(crash)
                return causes.lost(self._history, crash, crash.cut_off[0], is_undone=True)
        return None

    def stays(self, repair: Repair) -> bool:
        """Whether a run with this repair has the same failure."""
        again = self._again(repair)
        return (
            again.reason == self._result.reason and abs(again.lab_ns - self._result.lab_ns) < SAME_MOMENT_NS
        )

    def _may_blame(self, server: int) -> bool:
        return self._failure.kind not in OWN_PROMISES or self._failure.servers[:1] == (server,)

    def _culprit(self, crash: CrashedFolder) -> MadeChange | None:
        harmed = [each for each in crash.files.changes if each.line in crash.left] + crash.cut_off
        whole = Repair(server=crash.server, incarnation=crash.incarnation, restored=NEVER)
        if not (self._is_suspect(crash) or self._update_begun(crash, harmed[0])) or self.stays(whole):
            return None

        def helps(made: MadeChange) -> bool:
            return made is harmed[-1] or not self.stays(replace(whole, restored=made.line))

        # The first is tried first: a file that is rewritten twice is whole, empty, and whole again.
        made = harmed[0 if helps(harmed[0]) else bisect_left(harmed, True, key=helps)]
        harmless = replace(whole, harmless_from_ns=crash.at_ns)
        if losses.promise(self._history, crash, made) is None:
            first = self._update_begun(crash, made)
            if not first or self.stays(replace(whole, restored=0, dropped=first)):
                return None
            other = self._again(harmless).failure
            if other and other.kind != self._failure.kind and self._failure.servers[:1] == (crash.server,):
                return made
        return made if self._passes(harmless) else None

    def _prevents_start(self, crash: CrashedFolder) -> bool:
        """Whether a server has raised while it started, because of the update that this crash has interrupted."""
        is_starting = crash.cut_off and self._raises_at_start(crash.server, crash.files.line)
        first = is_starting and self._update_begun(crash, crash.cut_off[0])
        if not first or crash.left:
            return False
        return not self.stays(Repair(server=crash.server, incarnation=crash.incarnation, dropped=first))

    def _leaves_half(self, server: int, failed: MadeChange) -> Persisted | None:
        """Return the first change of an update that a failed write has ended, if the server cannot start from it."""
        history, begun = self._history, None
        if not self._raises_at_start(server, failed.line):
            return None
        for event in history.of(server, None, history.events[failed.line]):
            if type(event) is Persisted:
                begun = begun or event
            elif type(event) in (RpcSent, RpcReplied, FileSynced, ServerCrashed):
                begun = None
        crashes = (each for each in history.of(server, begun) if type(each) is ServerCrashed)
        if begun is None or (crash := next(crashes, None)) is None:
            return None
        without = Repair(server=server, incarnation=crash.incarnation, dropped=history.line(begun))
        other = self._again(Repair(spares_disks=True)).failure  # a server may raise at any restart
        return None if (other and other.kind == self._failure.kind) or self.stays(without) else begun

    def _appends_behind(self, server: int, failed: MadeChange) -> Persisted | None:
        """Return what a restarted server has appended behind a part of a write, if the failure needs that part."""
        history = self._history
        part = history.events[failed.line - 1]
        if not failed.change.offset or type(part) is not Persisted:
            return None
        append = losses.next_append(history, server, failed.change.path, part)
        crashes = [each for each in history.of(server, part, append) if type(each) is ServerCrashed]
        if append is None or not crashes:
            return None
        without = Repair(server=server, incarnation=crashes[0].incarnation, dropped=failed.line)
        return append if not self.stays(without) and self._passes(Repair(spares_disks=True)) else None

    def _raises_at_start(self, server: int, line: int) -> bool:
        """Whether the failure is an exception of this server, which has sent nothing since a line of the trace."""
        if not has_trait(self._failure.kind, Trait.RAISED) or self._failure.servers[:1] != (server,):
            return False
        since = self._history.of(server, self._history.events[line - 1])
        return not any(type(event) in (RpcSent, RpcReplied) for event in since)

    def _ignores(self, server: int, failed: MadeChange) -> Event | None:
        """Return what a server has promised after a failed write, unless it has written again or crashed before."""
        for event in self._history.of(server, self._history.events[failed.line - 1]):
            if type(event) is ServerCrashed or (
                type(event) is Persisted and event.bytes in (0, failed.change.length)
            ):
                break
            if losses.is_binding(self._history, event):
                return event
        return None

    def _is_suspect(self, crash: CrashedFolder) -> bool:
        """Whether a crash has done more than an earlier end of the process would have done."""
        harmed = [each for each in crash.files.changes if each.line in crash.left]
        return bool(harmed) and (
            losses.promise(self._history, crash, harmed[0]) is not None or _is_disorderly(crash, harmed[0])
        )

    def _update_begun(self, crash: CrashedFolder, made: MadeChange) -> int:
        """Return the line of the first change of the update that ``made`` belongs to; 0 if nothing of that is left.

        An update is what a server does to one file between two messages or syncs. For the server that the failure
        is about, it may also span files: one is cut, and the other is not written yet.
        """
        if _is_disorderly(crash, made):
            return made.line
        unsent = [
            each
            for each in crash.files.changes
            if each.line < made.line and losses.promise(self._history, crash, each) is None
        ]
        if made.line > crash.files.line:
            unsent = losses.interrupted_update(self._history, crash, made, unsent)
        syncs = [each for each in self._history.all(FileSynced) if each.server == crash.server]
        synced = max((self._history.line(each) for each in syncs if each.at_ns <= crash.at_ns), default=0)
        own = [
            each for each in unsent if losses.is_same_file(each.change, made.change) and each.line > synced
        ]
        if not own and self._failure.servers[:1] == (crash.server,):
            own = [each for each in unsent if losses.destroys(each.change)]
        return own[0].line if own else 0

    def _passes(self, repair: Repair) -> bool:
        verdict = self._again(repair).verdict
        return verdict.is_fine or verdict is verdict.VACUOUS

    def _again(self, repair: Repair) -> Result:
        if repair not in self._results:
            runs = len(self._results)
            if runs >= MOST_RUNS or (runs >= FEWEST_RUNS and self._events > MOST_EVENTS):
                raise _OutOfRuns
            self._results[repair] = self._variations.with_repair(repair)
            self._events += self._results[repair].events
        return self._results[repair]


def _is_disorderly(crash: CrashedFolder, made: MadeChange) -> bool:
    """Whether a part of this change, or of a later one, has survived."""
    return any(crash.left.get(each.line, True) for each in crash.files.changes if each.line >= made.line)
