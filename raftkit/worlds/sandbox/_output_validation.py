"""Validates what passes from a sandboxed world to the judge.

The decoder has checked the types and their bounds. Here the fields are compared with what the judge has sent and
counted: which servers exist, in which incarnation, which calls wait for an answer, and what time it is.
The Python world keeps these rules by itself. So a violation comes from the implementation's code, which
controls the process and its pipe.
"""

from collections.abc import Callable
from typing import Annotated, Any

import msgspec

from raftkit.contract import FIRST_INDEXES, PAPER_FIELDS, PAPER_METHODS
from raftkit.model import MOST_DRIFT_PPM, Verdict
from raftkit.worlds.messages import (
    LONGEST_TEXT,
    Answer,
    AppCommandTooLarge,
    AppCompacted,
    AppEntryLost,
    AppLogCut,
    ApplyMessage,
    ApplySeen,
    AppStarted,
    AppWarning,
    ConnectLost,
    CreateServer,
    Declared,
    DeliverReply,
    DeliverRequest,
    FailReads,
    FailSave,
    FolderChanged,
    Invoke,
    LogLine,
    NamesGiven,
    Number,
    ReadRefused,
    Recorded,
    Role,
    RpcReply,
    RpcRequest,
    SaveDone,
    SaveRefused,
    Segment,
    ServerRaised,
    SetUpMistake,
    Size,
    SnapshotSeen,
    SourceLoaded,
    StartSeen,
    TakeApply,
    ToHarness,
    ToWorld,
)
from raftkit.worlds.sandbox._messages import Advanced

MOST_OUTPUTS = 100_000
"""What one stop of the world can bring; a step of a server brings one or two."""
BLAME = frozenset({Verdict.CRASHED, Verdict.BUSY, Verdict.DEADLOCKED, Verdict.FAILED})
"""How a server may break; none of them is a pass."""
_ANSWERS: dict[str, Callable[[bytes], Any]] = {
    name: msgspec.msgpack.Decoder(shape).decode
    for name, shape in {
        "CreateServer": None,
        "Snapshot": None,
        "Start": tuple[Number, Number, bool],
        "GetState": tuple[Number, bool],
        "read_index": Size | None,
        "change_members": bool,
        "get_members": tuple[list[int], list[int], list[int]],
        "transfer_leadership": None,
        "get": str | tuple[str, Annotated[int, msgspec.Meta(ge=0)], str],
        "put": str | None,
        "append": None,
    }.items()
}
"""The shape of each answer, by the name of its message, or by the method of an Invoke."""
_SENDERS: dict[type, tuple[Role, ...]] = {
    ApplyMessage: (Role.RAFT,),
    **dict.fromkeys((StartSeen, ApplySeen, SnapshotSeen), (Role.KV_SERVER,)),
    **dict.fromkeys((NamesGiven, Declared, SaveDone, FolderChanged), (Role.RAFT, Role.KV_SERVER)),
}
"""The outputs that not every machine can have."""
_OF_APPS = (AppStarted, AppCompacted, AppLogCut, AppEntryLost, AppCommandTooLarge, AppWarning, SetUpMistake)


class InvalidOutput(Exception):
    """Something that no world says; the text tells what."""


class OutputValidator:
    """Remembers what was sent, and checks what comes back."""

    def __init__(self, *, is_app: bool = False) -> None:
        self._is_app = is_app
        self._servers = 0
        self._incarnations: dict[int, int] = {}
        self._roles: dict[int, Role] = {}
        self._asked: dict[int, tuple[int, str]] = {}
        self._delivered: dict[int, tuple[int, int]] = {}
        self._last_call = 0
        self._last_line_ns = 0
        self._may_fail: set[int] = set()
        self._may_not_read: set[int] = set()
        self._is_instrumented = False
        self._checks: dict[type, Callable[[Any], None]] = {
            NamesGiven: self._names,
            Declared: self._declared,
            ConnectLost: self._connecting,
            Segment: self._connecting,
            **dict.fromkeys(_OF_APPS, self._of_app),
            RpcRequest: self._request,
            RpcReply: self._reply,
            ApplyMessage: self._apply,
            FolderChanged: self._folder_changed,
            SaveRefused: self._save_failed,
            ReadRefused: self._read_failed,
            LogLine: self._log,
            Answer: self._answer,
            ServerRaised: self._raised,
            SourceLoaded: self._recording,
            Recorded: self._recording,
        }

    def sent(self, message: ToWorld) -> None:
        """Remember a message to the world."""
        kind = type(message)
        if kind is DeliverReply or kind is TakeApply:  # a third of all messages, and nothing answers them
            return
        if kind is DeliverRequest:
            self._delivered[message.call] = message.target, self._incarnations[message.target]  # type: ignore[union-attr]
        elif isinstance(message, FailSave):
            self._may_fail.add(message.server)
        elif isinstance(message, FailReads):
            self._may_not_read.add(message.server)
        elif isinstance(message, Invoke):
            self._asked[message.call] = message.server, message.method
        elif kind.__name__ in _ANSWERS:
            self._asked[message.call] = message.server, kind.__name__  # type: ignore[union-attr]
            if isinstance(message, CreateServer):
                self._incarnations[message.server] = message.incarnation
                self._roles[message.server] = message.role
                self._servers = message.servers
                self._is_instrumented = message.is_instrumented

    def check(self, stopped: Advanced, from_ns: int, until_ns: int) -> None:
        """Let a stop of the world pass.

        Raises:
            InvalidOutput: It cannot be true.
        """
        now = stopped.now_ns
        if not from_ns <= now <= until_ns or (now < until_ns and not stopped.outputs):
            raise InvalidOutput(
                f"it stopped at {now} ns, but it was asked to run from {from_ns} to {until_ns} ns"
            )
        if stopped.next_ns < now:
            raise InvalidOutput(
                f"its next event is at {stopped.next_ns} ns, but the time is already {now} ns"
            )
        self._last_line_ns = from_ns
        if len(stopped.outputs) > MOST_OUTPUTS:
            raise InvalidOutput(f"{len(stopped.outputs)} messages at once")
        for output in stopped.outputs:
            self._checks.get(type(output), self._from_server)(output)

    # -- one message each ----------------------------------------------------

    def _names(self, output: NamesGiven) -> None:
        self._from_server(output)
        if (output.first_index or 0) not in FIRST_INDEXES:
            raise InvalidOutput(f"a first index of {output.first_index}")
        for own, papers in output.names.items():
            if papers not in PAPER_METHODS + PAPER_FIELDS:
                raise InvalidOutput(f"a name {own[:60]!r} for {papers[:60]!r}")

    def _declared(self, output: Declared) -> None:
        self._from_server(output)
        if not 0 <= (output.parts.lease_drift_ppm or 0) <= MOST_DRIFT_PPM:
            raise InvalidOutput(f"a lease for clocks that drift by {output.parts.lease_drift_ppm} ppm")

    def _of_app(self, output: ToHarness) -> None:
        if not self._is_app:
            raise InvalidOutput(f"{type(output).__name__}, although it is no app")
        self._from_server(output)

    def _connecting(self, output: ConnectLost | Segment) -> None:
        if not self._is_app or not 0 <= output.target < self._servers:
            raise InvalidOutput(f"an attempt to connect to {output.target}, which is no server of an app")
        self._from_server(output)

    def _request(self, output: RpcRequest) -> None:
        self._from(output, output.source, output.incarnation)
        if not 0 <= output.target < self._servers:
            raise InvalidOutput(
                f"a call to server {output.target}, but there are only {self._servers} servers"
            )
        if output.call <= self._last_call:
            raise InvalidOutput(
                f"call number {output.call} came after {self._last_call}, but each must have a higher number"
            )
        self._last_call = output.call
        if output.method.startswith("_"):
            raise InvalidOutput(f"a call of {output.method[:60]!r}")

    def _reply(self, output: RpcReply) -> None:
        wanted = self._delivered.pop(output.call, None)
        if wanted != (output.server, output.incarnation):
            raise InvalidOutput(
                f"server {output.server} replied to call {output.call}, but has no open call with this number"
            )

    def _apply(self, output: ApplyMessage) -> None:
        self._from_server(output)
        if (output.command is None) == (output.snapshot is None):
            raise InvalidOutput("an ApplyMsg with both a command and a snapshot, or with neither")

    def _folder_changed(self, output: FolderChanged) -> None:
        self._from_server(output)
        if not output.change.is_valid:
            raise InvalidOutput(f"a change of a file that the folder of server {output.server} cannot have")

    def _save_failed(self, output: SaveRefused) -> None:
        self._from_server(output)
        if output.server not in self._may_fail:
            raise InvalidOutput(f"a save of server {output.server} failed without a disk fault")
        self._may_fail.remove(output.server)

    def _read_failed(self, output: ReadRefused) -> None:
        self._from_server(output)
        if output.server not in self._may_not_read:
            raise InvalidOutput(f"a read of server {output.server} failed without a disk fault")

    def _log(self, output: LogLine) -> None:
        self._from_server(output)
        if output.at_ns is not None:
            if output.at_ns < self._last_line_ns:
                raise InvalidOutput(
                    f"a log line of {output.at_ns} ns, but the time was already {self._last_line_ns} ns"
                )
            self._last_line_ns = output.at_ns

    def _answer(self, output: Answer) -> None:
        server, kind = self._asked.pop(output.call, (-1, ""))
        if server != output.server:
            raise InvalidOutput(
                f"server {output.server} answered question {output.call}, but has no open question with this number"
            )
        try:
            value = _ANSWERS[kind](output.value)
        except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
            raise InvalidOutput(f"an answer of server {server} to {kind}: {error}") from None
        if kind == "get_members" and any(not set(each) <= set(range(self._servers)) for each in value):
            raise InvalidOutput(f"server {server} names a member that does not exist")

    def _raised(self, output: ServerRaised) -> None:
        self._from_server(output)
        if output.verdict not in BLAME:
            raise InvalidOutput(f"a verdict {output.verdict[:40]!r}")
        if not output.kind:
            raise InvalidOutput("an error without a name")
        if len(output.accesses) > 2:
            raise InvalidOutput("a data race with more than two accesses")
        texts = ["".join(access.text for access in output.accesses)]
        if exception := output.exception:
            texts += [exception.message, exception.values]
        if (length := max(map(len, texts))) > LONGEST_TEXT:
            raise InvalidOutput(f"a text of {length} characters")

    def _recording(self, output: SourceLoaded | Recorded) -> None:
        """Its content is checked where the recording is put together."""
        if not self._is_instrumented:
            raise InvalidOutput("a recording of a run that is not watched")

    # -- what they have in common --------------------------------------------

    def _from_server(self, output: Any) -> None:
        self._from(output, output.server, output.incarnation)

    def _from(self, output: ToHarness, server: int, incarnation: int) -> None:
        if not 1 <= incarnation <= self._incarnations.get(server, 0):
            name = type(output).__name__
            raise InvalidOutput(
                f"{name} of server {server} in incarnation {incarnation}, which does not exist"
            )
        if type(output) in _SENDERS and (role := self._roles[server]) not in _SENDERS[type(output)]:
            raise InvalidOutput(f"{type(output).__name__} of machine {server}, which has the role {role}")
