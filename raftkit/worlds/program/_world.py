"""One server that is a program: what the harness says becomes events, and its lines become what a world says.

The program runs from event to event: between two events it waits for its stdin, and it has no other
source of time. So nothing depends on its speed, and one seed gives it the same lines each time.
"""

import base64
import binascii
from collections.abc import Callable
from typing import Any

import msgspec

from raftkit.contract import FIRST_INDEXES, PAPER_FIELDS, PAPER_METHODS, PART_NAMES, declared_parts
from raftkit.model import Verdict
from raftkit.simulator import NEVER, TRUE_RATE, DriftingClock
from raftkit.support.text import shorten
from raftkit.worlds.messages import (
    AfterKillState,
    ApplyMessage,
    CreateServer,
    Declared,
    DeliverReply,
    DeliverRequest,
    FailSave,
    FreezeServer,
    GetState,
    GrownList,
    Idle,
    Invoke,
    KillServer,
    LogLine,
    NamesGiven,
    RpcReply,
    RpcRequest,
    SaveDone,
    SaveRefused,
    ServerRaised,
    SetClock,
    Snapshot,
    Start,
    StuckThread,
    TakeApply,
    ThawServer,
    ToWorld,
)
from raftkit.worlds.messages import Answer as AnswerGiven
from raftkit.worlds.program import _messages as said
from raftkit.worlds.program._process import LineProcess, Nonsense

US = 1_000
"""Nanoseconds in a microsecond, in which programs count time."""
SHORTEST_NAP_NS = 10 * US
"""The shortest sleep: a loop that always asks to be woken at once still moves the clock."""
LONGEST_NAME = 1_000
LONGEST_LOG_LINE = 2_000
LONGEST_SHOWN = 300
_NUMBER = 1 << 62
_QUESTIONS: dict[type, str] = {
    said.AnswerLine: "`start` or `get_state`",
    said.ChangeLine: "`change_members`",
    said.MembersLine: "`get_members`",
}
"""The lines that answer an event before its `done`, and these events."""
_pack = msgspec.msgpack.Encoder().encode
_unpack = msgspec.msgpack.Decoder().decode
_from_json = msgspec.json.Decoder().decode


class ProgramWorld:
    """A world of one server.

    Args:
        start: Starts the program; called when the server is created.
        seed: What the program may draw its random numbers from.
    """

    def __init__(self, start: Callable[[], LineProcess], seed: int) -> None:
        self._start = start
        self._seed = seed
        self._process: LineProcess | None = None
        self._server = self._incarnation = self._servers = 0
        self._now_ns = 0
        self._clock = DriftingClock(0, 0, TRUE_RATE)
        self._wake_at_us: int | None = None
        self._wake_ns = NEVER
        self._inbox: list[ToWorld] = []
        self._outputs: list[Any] = []
        self._call = 0
        self._sent: dict[int, said.SendLine] = {}
        """Messages whose replies may still come."""
        self._request: DeliverRequest | None = None
        self._question: tuple[Start | GetState | Invoke, type] | None = None
        """What the program is to answer before it is done, and with which line."""
        self._reads: set[int] = set()
        """The tokens of the open reads: the numbers of the harness's calls, which no restart repeats."""
        self._may_declare = True
        self._is_frozen = self._is_over = False
        self._saves_left = -1
        """How many saves go well before one fails; below 0, none does."""
        self._takers: dict[type, Callable[[Any], None]] = {
            said.SendLine: self._on_send,
            said.ReplyLine: self._on_reply,
            said.SaveLine: self._on_save,
            said.ApplyLine: self._on_apply,
            said.WakeLine: self._on_wake,
            said.AnswerLine: self._on_answer,
            said.NamesLine: self._on_names,
            said.PartsLine: self._on_parts,
            said.ReadDoneLine: self._on_read_done,
            said.ChangeLine: self._on_change,
            said.MembersLine: self._on_members,
        }

    # -- the World protocol --------------------------------------------------

    def send(self, message: ToWorld) -> None:
        """Take a message; it takes effect when the world next runs."""
        self._inbox.append(message)

    def advance(self, to_ns: int) -> None:
        """Take the time from outside; nothing can have happened here before that."""
        self._now_ns = max(self._now_ns, to_ns)

    def run_until(self, at_ns: int) -> Idle:
        """Run up to a moment, or to the first output.

        Raises:
            RunFailed: The program is lost.
        """
        while not self._outputs:
            if (message := self._next_message()) is not None:
                self._take(message)
            elif self._next_wake_ns() <= at_ns:
                self._now_ns = max(self._now_ns, self._wake_ns)
                self._wake_ns, self._wake_at_us = NEVER, None
                self._tell(said.WakeEvent(time=self._time))
            else:
                self._now_ns = max(self._now_ns, at_ns)
                return Idle(self._now_ns, [])
        outputs, self._outputs = self._outputs, []
        return Idle(self._now_ns, outputs)

    def next_ns(self) -> int:
        """The moment before which nothing happens without a message."""
        return self._now_ns if any(map(self._can_take, self._inbox)) else self._next_wake_ns()

    def threads(self) -> list[StuckThread]:
        """None: a program's threads are not visible."""
        return []

    def deadlock(self, *, certain: bool) -> list[StuckThread]:
        """None: a program that waits for itself is never done, and the watchdog ends it."""
        return []

    def grown_lists(self) -> list[GrownList]:
        """None: what a program has sent is a text."""
        return []

    def kill_and_inspect(self, now_ns: int, *, holdings: bool) -> list[AfterKillState]:
        """Nothing is left of a process that was ended."""
        return []

    def close(self) -> None:
        """End the program."""
        if self._process is not None:
            self._process.end()

    def progress(self) -> int:
        """A number that grows while the program answers, or while the watchdog looks at it."""
        return 0 if self._process is None else self._process.progress

    @property
    def cpu_seconds(self) -> float:
        """Processor time of the program, once the world is closed."""
        return 0.0 if self._process is None else self._process.cpu_seconds

    # -- what the harness says -------------------------------------------------

    def _next_message(self) -> ToWorld | None:
        """What has to be done now."""
        for place, message in enumerate(self._inbox):
            if self._can_take(message):
                return self._inbox.pop(place)
        return None

    def _can_take(self, message: ToWorld) -> bool:
        """A server that stands still takes in what ends that, and what tells it the time."""
        return not self._is_frozen or isinstance(message, ThawServer | KillServer | SetClock | FailSave)

    def _next_wake_ns(self) -> int:
        return NEVER if self._is_frozen or self._is_over else self._wake_ns

    def _take(self, message: ToWorld) -> None:
        match message:
            case CreateServer():
                self._create(message)
            case KillServer():
                self._is_over = True
                self.close()
            case FreezeServer():
                self._is_frozen = True
            case ThawServer():
                self._is_frozen = False
            case SetClock(drift_ppm=drift_ppm):
                self._clock = DriftingClock(self._clock.at(self._now_ns), self._now_ns, TRUE_RATE + drift_ppm)
                self._set_timer()
            case FailSave(after=after):
                self._saves_left = after
            case DeliverRequest(source=source, method=method, args=args):
                # A request that is JSON text stays as it is. The reply then has the wrong term, and proves nothing.
                if message.numbers and type(fields := msgspec.msgpack.decode(args)) is dict:
                    args = msgspec.msgpack.encode(fields | message.numbers)
                self._request = message
                self._tell(
                    said.RequestEvent(time=self._time, source=source, method=method, args=msgspec.Raw(args))
                )
                self._request = None
            case DeliverReply(call=call, reply=reply):
                self._deliver_reply(self._sent.pop(call), reply)
            case Start(command=command):
                self._question = message, said.AnswerLine
                self._tell(said.StartEvent(time=self._time, command=_unpack(command)))
            case GetState():
                self._question = message, said.AnswerLine
                self._tell(said.GetStateEvent(time=self._time))
            case Invoke():
                self._invoke(message)
            case Snapshot(call=call, index=index, snapshot=snapshot):
                self._tell(said.SnapshotEvent(time=self._time, index=index, snapshot=_to_text(snapshot)))
                self._answer(call, None)
            case TakeApply():
                pass  # the service takes things in order, and a program does not wait for it

    def _create(self, message: CreateServer) -> None:
        self._server, self._incarnation, self._servers = message.server, message.incarnation, message.servers
        self._clock = DriftingClock(self._now_ns, self._now_ns, TRUE_RATE + message.drift_ppm)
        self._process = self._start()
        self._tell(
            said.InitEvent(
                time=self._time,
                server=message.server,
                servers=message.servers,
                seed=self._seed,
                state=msgspec.Raw(message.state or b"null"),
                snapshot=_to_text(message.snapshot) if message.snapshot else None,
                voters=message.voters,
            )
        )
        self._may_declare = False
        self._answer(message.call, None)

    def _invoke(self, message: Invoke) -> None:
        match message.method, _unpack(message.args):
            case "read_index", []:
                self._reads.add(message.call)
                self._tell(said.ReadEvent(time=self._time, token=message.call))
            case "change_members", [voters, learners]:
                self._question = message, said.ChangeLine
                self._tell(said.ChangeMembersEvent(time=self._time, voters=voters, learners=learners))
            case "get_members", []:
                self._question = message, said.MembersLine
                self._tell(said.GetMembersEvent(time=self._time))
            case "transfer_leadership", [to]:
                self._tell(said.TransferLeadershipEvent(time=self._time, to=to))
                self._answer(message.call, None)

    def _deliver_reply(self, sent: said.SendLine, reply: bytes | None) -> None:
        if reply is not None:  # a program is not told about lost messages
            raw = msgspec.Raw(reply)
            self._tell(
                said.ReplyEvent(
                    time=self._time, source=sent.to, method=sent.method, args=sent.args, reply=raw
                )
            )

    @property
    def _time(self) -> int:
        return self._clock.at(self._now_ns) // US

    # -- what the program says -------------------------------------------------

    def _tell(self, event: said.ToProgram) -> None:
        """Tell the program an event, and take in all that it says to that."""
        if self._is_over or self._process is None:
            return
        try:
            outputs = self._process.ask(event)
            self._take_log(self._process)
            for output in outputs:
                if not self._is_over:  # its disk may have failed
                    self._takers[type(output)](output)
            if self._question is not None and not self._is_over:
                raise _no_answer(event, self._question[1])
        except Nonsense as nonsense:
            self._take_log(self._process)
            self._break(nonsense)

    def _take_log(self, process: LineProcess) -> None:
        for line in process.new_log():
            text = shorten(line, LONGEST_LOG_LINE)
            self._outputs.append(LogLine(self._server, self._incarnation, "PRNT", text))

    def _on_send(self, output: said.SendLine) -> None:
        if not 0 <= output.to < self._servers or len(output.method) > LONGEST_NAME:
            raise _wrong(output, f"sent a message to server {output.to}", f"servers 0 to {self._servers - 1}")
        self._call += 1
        self._sent[self._call] = output
        args = bytes(output.args)
        view = _packed(output.args, output)
        self._outputs.append(
            RpcRequest(self._call, self._server, self._incarnation, output.to, output.method, args, view)
        )

    def _on_reply(self, output: said.ReplyLine) -> None:
        if self._request is None:
            raise _wrong(
                output,
                "sent a reply, but there is no open request",
                "exactly one reply to each request, before `done`",
            )
        call, self._request = self._request.call, None
        view = _packed(output.reply, output)
        self._outputs.append(RpcReply(call, self._server, self._incarnation, bytes(output.reply), view))

    def _on_save(self, output: said.SaveLine) -> None:
        self._saves_left -= 1
        if self._saves_left == -1:
            self._outputs.append(SaveRefused(self._server, self._incarnation))
            self._lose_disk()
            return
        snapshot = None if output.snapshot is None else _to_bytes(output.snapshot, output)
        self._outputs.append(SaveDone(self._server, self._incarnation, bytes(output.state), snapshot))

    def _on_apply(self, output: said.ApplyLine) -> None:
        has_command = output.command is not msgspec.UNSET
        if has_command == (output.snapshot is not None):
            what = "both a command and a snapshot" if has_command else "neither a command nor a snapshot"
            raise _wrong(output, f"applied {what}", "either a command or a snapshot")
        if max(abs(output.index), abs(output.term)) >= _NUMBER:
            raise _wrong(
                output, "applied an index or a term that is out of range", "an index and a term of the log"
            )
        command = _packed(output.command, output) if isinstance(output.command, msgspec.Raw) else None
        snapshot = None if output.snapshot is None else _to_bytes(output.snapshot, output)
        self._outputs.append(
            ApplyMessage(self._server, self._incarnation, output.index, command, snapshot, output.term)
        )

    def _on_wake(self, output: said.WakeLine) -> None:
        self._wake_at_us = output.at
        self._set_timer()

    def _set_timer(self) -> None:
        if self._wake_at_us is not None:
            span_ns = self._wake_at_us * US - self._clock.at(self._now_ns)
            self._wake_ns = min(self._now_ns + max(self._clock.true_ns(span_ns), SHORTEST_NAP_NS), NEVER)

    def _question_of(
        self, output: said.AnswerLine | said.ChangeLine | said.MembersLine
    ) -> Start | GetState | Invoke:
        """Close the question that a line answers."""
        question, self._question = self._question, None
        if question is None or question[1] is not type(output):
            wanted = f"one `{_tag(type(output))}` to each {_QUESTIONS[type(output)]} event"
            raise _wrong(output, "answered without a question", wanted)
        return question[0]

    def _on_answer(self, output: said.AnswerLine) -> None:
        question = self._question_of(output)
        if max(abs(output.index), abs(output.term)) >= _NUMBER:
            raise _wrong(
                output, "answered with an index or a term that is out of range", "an index and a term"
            )
        state = [output.term, output.leader]
        self._answer(question.call, [output.index, *state] if isinstance(question, Start) else state)

    def _on_names(self, output: said.NamesLine) -> None:
        if unknown := set(output.names.values()).difference(PAPER_METHODS + PAPER_FIELDS):
            raise _wrong(
                output,
                f"gave a name for {min(unknown)}, but {min(unknown)} is not one of the paper's names",
                ", ".join(PAPER_METHODS + PAPER_FIELDS),
            )
        if (output.first_index or 0) not in FIRST_INDEXES:
            raise _wrong(output, "gave a first_index that is out of range", f"0 to {FIRST_INDEXES[-1]}")
        self._outputs.append(NamesGiven(self._server, self._incarnation, output.names, output.first_index))

    def _on_parts(self, output: said.PartsLine) -> None:
        if not self._may_declare:
            raise _wrong(output, "declared its parts twice, or too late", "one line `parts`, at `init`")
        self._may_declare = False
        try:
            parts = declared_parts(msgspec.structs.asdict(output))
        except ValueError as error:
            raise _wrong(output, f"declared parts that are not understood: {error}", PART_NAMES) from None
        self._outputs.append(Declared(self._server, self._incarnation, parts))

    def _on_read_done(self, output: said.ReadDoneLine) -> None:
        if output.token not in self._reads:
            raise _wrong(output, "ended a read that is not open", "at most one `read_done` for each `read`")
        if not 0 <= (output.index or 0) < _NUMBER:
            raise _wrong(output, "ended a read with an index that is out of range", "0 or more, or null")
        self._reads.remove(output.token)
        self._answer(output.token, output.index)

    def _on_change(self, output: said.ChangeLine) -> None:
        self._answer(self._question_of(output).call, output.begun)

    def _on_members(self, output: said.MembersLine) -> None:
        question = self._question_of(output)
        sets = [sorted(set(each)) for each in (output.voters, output.learners, output.old_voters)]
        if any(not 0 <= server < self._servers for each in sets for server in each):
            raise _wrong(output, "named a member that does not exist", f"servers 0 to {self._servers - 1}")
        self._answer(question.call, sets)

    def _answer(self, call: int, value: Any) -> None:
        if not self._is_over:
            self._outputs.append(AnswerGiven(call, self._server, _pack(value)))

    # -- ends ------------------------------------------------------------------

    def _lose_disk(self) -> None:
        """End a program whose disk has failed: the protocol cannot tell it so, and it is not to blame."""
        self._is_over = True
        self._outputs.append(
            ServerRaised(
                self._server,
                self._incarnation,
                Verdict.CRASHED.value,
                "DiskError",
                "a save has failed",
                "save",
                "",
                by_disk=True,
            )
        )

    def _break(self, nonsense: Nonsense) -> None:
        self._is_over = True
        self._outputs.append(
            ServerRaised(
                self._server,
                self._incarnation,
                Verdict.CRASHED.value,
                nonsense.kind,
                f"server {self._server} {nonsense.summary}",
                "stdout",
                "",
                expected=nonsense.wanted,
                advice=nonsense.advice
                or "`raftkit docs protocol` lists all messages, and has a small example program",
                observed=nonsense.line,
            )
        )


def _wrong(output: said.FromProgram, summary: str, wanted: str) -> Nonsense:
    line = shorten(msgspec.json.encode(output).decode("utf-8", "replace"), LONGEST_SHOWN)
    return Nonsense("WrongMessage", summary, line, wanted)


def _tag(line: Any) -> str:
    return str(line.__struct_config__.tag)


def _no_answer(event: said.ToProgram, answer: type) -> Nonsense:
    line = shorten(msgspec.json.encode(event).decode("utf-8", "replace"), LONGEST_SHOWN)
    return Nonsense(
        "NoAnswer",
        "did not answer",
        f"only `done` as the answer to {line}",
        f'a line {{"type": "{_tag(answer)}", ...}} before `done`',
    )


def _packed(value: msgspec.Raw, output: said.FromProgram) -> bytes:
    """JSON as MessagePack, in which the harness looks at it."""
    try:
        return _pack(_from_json(value))
    except (msgspec.DecodeError, UnicodeDecodeError, OverflowError, RecursionError) as error:
        raise _wrong(
            output,
            f"wrote JSON that raftkit cannot read: {error}",
            "numbers of up to 64 bits, and text in UTF-8",
        ) from None


def _to_text(snapshot: bytes) -> str:
    return base64.b64encode(snapshot).decode()


def _to_bytes(text: str, output: said.FromProgram) -> bytes:
    try:
        return base64.b64decode(text, validate=True)
    except (binascii.Error, ValueError):
        raise _wrong(
            output, "sent a snapshot that is not valid base64", "the text from the snapshot event, unchanged"
        ) from None
