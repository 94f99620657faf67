"""The rows that only some failures have: of a crash, of fields, of a service's call, and of threads that wait."""

import re
from collections.abc import Sequence
from pathlib import PurePath, PurePosixPath
from textwrap import wrap

from raftkit.model import (
    MOST_FIELD_FACTS,
    SAVED_SIZES,
    SLOW_CALLS,
    Basis,
    Code,
    Failure,
    FieldFact,
    Layer,
    ThreadPlace,
    WaitLink,
)
from raftkit.model.failure_kinds import is_crash
from raftkit.model.stack_text import StackFrame, crash_stack, first_stack
from raftkit.report.failure.source_listing import path_from_here
from raftkit.report.log_view import cells
from raftkit.support.paths import is_library_file
from raftkit.support.processes.crash_output import last_output_in
from raftkit.support.text import sanitize_line, shorten

# What a traceback and a print would tell of a crash: the implementation's own callers, and its last words.

MOST_FRAMES = 8
"""Of a deeper stack, the row has both ends. ``raftkit why`` has all of it."""


def own_frames(failure: Failure) -> list[StackFrame]:
    """Return the implementation's own frames in the first stack that the failure shows, the innermost first."""
    if failure.kind == "TestFailed" and failure.where and failure.where.suite.endswith(".go"):
        return []  # the stack is that of a lab's own tester
    if failure.blame and failure.kind == "TestLimitExceeded":
        return []  # the first stack is that of any thread
    is_suite = failure.where is not None and not failure.where.suite.endswith(".go")
    if failure.kind == "TestLimitExceeded" and is_suite and not failure.any_evidence.unreturned_call:
        return []  # the test did not wait for the implementation, so no thread has held it up
    read = crash_stack if is_crash(failure.kind) else first_stack
    return [*filter(_is_own, read(failure.details, failure.thread_lines))]


def _is_own(frame: StackFrame) -> bool:
    if frame.function:
        return not (is_library_file(frame.file) or frame.file.startswith("<"))
    from raftkit.course.go.course_files import is_course_file  # only a Go lab needs it

    return not is_course_file("/".join(PurePath(frame.file).parts[-2:]))


def code_of(failure: Failure, implementation: str = "") -> str:
    """Return a stack's innermost own line and its callers: a small function is often right, but asked for too much."""
    frames = [*dict.fromkeys(own_frames(failure))]  # a recursion repeats its lines
    if failure.kind == "DataRace":  # two threads: neither calls the other
        frames = frames[:1]
    left_out, half = len(frames) - MOST_FRAMES, MOST_FRAMES // 2
    places, file = [], ""
    for frame in frames[:half] + frames[-half:] if left_out > 0 else frames:
        start = "line " if frame.file == file else f"{path_from_here(frame.file, implementation)}:"
        places.append(start + frame.line + (f" in {frame.function}" if frame.function else ""))
        file = frame.file
    if left_out > 0:
        places.insert(half, f"{left_out} more")
    return ", called at ".join(filter(None, ("".join(places[:1]), ", ".join(places[1:]))))


def stack_beside_code(failure: Failure, implementation: str = "") -> str:
    """Return the stack of a crash, unless it has only the marked line."""
    if failure.code is None or not is_crash(failure.kind):
        return ""
    marked = PurePath(failure.code.file).name, str(failure.code.line)
    has_more = any((PurePath(each.file).name, each.line) != marked for each in own_frames(failure))
    return code_of(failure, implementation) if has_more else ""


def last_words(failure: Failure, most: int) -> list[str]:
    """Return the last lines that were printed before a crash or an exit."""
    lines = [line for line in last_output_in(failure.details) or failure.last_output if line.strip()]
    if len(lines) > most and last_output_in(failure.details):
        # Node and Java indent the frames of a stack, which would push the error above them out of view.
        lines = [line for line in lines if not line[0].isspace()] or lines
    return [line.strip() for line in lines[-most:]]


# The row ``fields`` of a failure.
#
# The last screen has only the facts that the cause or its line depends on, and fields that have never changed.
# ``raftkit why`` shows the others, too.

WIDEST_FACT = 200
_LONG_PREFIX = re.compile(r"^\w{8,}\.")
"""``persistentState.Term`` can do without its first part, while ``log.Base`` cannot."""
_LONG_KEY = re.compile(r"(?<=\[\d{4})\d{6,}(?=\])")
"""The first digits are enough to recognize the random number of a clerk."""
_INNER_NAME = re.compile(r"(?<=\])(?:\.\w+)+\.(?=\w)")
"""``shards[0].data.values["x"]`` can do without ``data`` if the line has no room otherwise."""
_INDEX = " at index "
_MICROSECONDS = re.compile(r"(?<=\.\d{3})\d{1,3}(?=s$)")


def telling_facts(facts: Sequence[FieldFact], code: Code | None) -> list[FieldFact]:
    """Return the facts for the last screen. A write in the excerpt comes last, or not at all if it has its values."""
    shown = {(line.file, line.line): line.values for line in code.excerpt or code.lines} if code else {}
    # Further down, a field that has never changed is mostly one that this test does not need.
    telling = (
        each
        for at, each in enumerate(facts)
        if not each.is_background and (each.file or at < MOST_FIELD_FACTS)
    )
    news = (each for each in telling if shown.get((each.file, each.line)) != each.text.partition(" at t=")[0])
    return sorted(news, key=lambda each: (each.file, each.line) in shown)


def is_behind_hint(fact: FieldFact, code: Code) -> bool:
    """Whether a hint's line reads this field. ``if index < rf.floor`` may be right, and ``floor`` wrong."""
    place = code.file, code.line
    if not (code.is_hint and fact.file) or (fact.file, fact.line) == place:
        return False
    marked = (line.text for line in code.excerpt or code.lines if (line.file, line.line) == place)
    return any(re.search(rf"\.{re.escape(fact.name)}(?!\w)", text) for text in marked)


def fact_lines(
    facts: Sequence[FieldFact], label: str = "", width: int = WIDEST_FACT, spec: str = ""
) -> list[str]:
    """Return one line for each fact, safe to print. The first begins with the label, and the others stand below it."""
    return [
        (" " * len(label) if number else label) + _fact_line(fact, width - len(label), spec)
        for number, fact in enumerate(facts)
    ]


def _fact_line(fact: FieldFact, room: int, spec: str) -> str:
    """``S1 commitIndex  2 → 3 at t=1.045s, raft.go:838 in commit``, or as much of that as there is room for."""
    name = short_name = fact.name
    if fact.server is not None:
        name, short_name = f"S{fact.server} {name}", f"S{fact.server} {_LONG_PREFIX.sub('', name)}"
    if _INDEX in fact.text:  # of a service, which may have both currentConfig.Num and previousConfig.Num
        short_name = name
    short_name = _LONG_KEY.sub("…", short_name)
    place = f", {PurePosixPath(fact.file).name}:{fact.line}" if fact.file else ""
    function = f" in {fact.function}" if fact.function else ""
    values = fact.text.partition(" at t=")[0].partition(_INDEX)[0]
    path = f", {path_from_here(fact.file, spec)}:{fact.line}" if fact.file and spec else place
    rounded = _MICROSECONDS.sub("", fact.text)
    with_path = [
        (name, fact.text + path + function),
        (name, rounded + path + function),
        (name, rounded + path),
    ]
    for parts in (
        *(with_path if path != place else ()),
        (name, fact.text + place + function),
        (short_name, fact.text + place + function),
        (short_name, rounded + place + function),
        (short_name, fact.text + place),
        (short_name, rounded + place),
        (short_name, fact.text.partition(" at t=")[0] + place),
        (short_name, values + place),
        (_INNER_NAME.sub("…", short_name), values + place),
    ):
        line = "  ".join(map(sanitize_line, parts))
        if cells.width(line) <= room:
            return line
    # The start of a file's name is enough, but only with its line.
    number = f":{fact.line}" if fact.file else ""
    start = cells.chop(line, room - 1 - len(number))[0]
    if number and len(start) > len(line) - len(sanitize_line(place)) + len(", "):
        return f"{start}…{number}"
    return cells.chop(line, room - 1)[0] + "…"


# The rows that only a failure above Raft has, such as the call that failed.
#
# The row ``values`` says where two long values in the tester's message first differ. The note ``shown up to t=…`` means
# that only the start of a long hang was traced, so the other rows tell of that part.


def call_rows(failure: Failure) -> list[tuple[str, str]]:
    """Return the labels and the texts with which the report of a service begins. A Raft's has none."""
    call = failure.explanation.call if failure.explanation else None
    rows = ("call", call.text if call else ""), ("values", failure.any_evidence.difference)
    return [(label, text) for label, text in rows if text]


def is_symptom(failure: Failure) -> bool:
    """Whether the explanation only gives sizes, or says how far a stuck or slow call has got. That is no cause."""
    told = failure.explanation
    if told is None or told.bare_cause or (failure.blame and failure.blame.layer is Layer.RAFT):
        return False
    return told.cause in (SLOW_CALLS, SAVED_SIZES) or bool(told.call and not told.call.has_returned)


def has_telling_blame(failure: Failure) -> bool:
    """Whether the row ``blame`` says more than the first line, which names the layer already.

    It does if it rests on other runs or on a broken rule of Raft, or if more runs may decide it.
    """
    if (blame := failure.blame) is None:
        return False
    if blame.layer is Layer.UNDECIDED:
        return not blame.is_final
    return blame.basis in (Basis.REFERENCE, Basis.RATES) or (blame.layer, blame.basis) == (
        Layer.RAFT,
        Basis.RULE,
    )


# The row ``waits``: where threads are stuck, and for whom they wait.
#
#     waits   S4's handler at kvraft/server.go:58 in Submit [Mutex.Lock] ×12
#             └ applier holds kv.mu, and waits to send on reply at server.go:96
#             S4 at kvraft/server.go:140 in poll [chan receive]
#               config := <-kv.configs

LONGEST_STATE = 60
LONGEST_LINK = 200
COLUMNS = 80
FIRST_PLACES = 2
"""Of a service, the failed call's handler and the thread that should answer it are shown on any screen."""


def wait_lines(failure: Failure, label: str, most: int | None = None, spec: str = "") -> list[str]:
    """Return about so many lines. A chain is never cut; a statement stands below its place if there is room."""
    room, threads = (
        COLUMNS - len(label),
        _not_in_chains(failure.explanation.waits if failure.explanation else ()),
    )
    least = FIRST_PLACES if failure.blame and threads and not threads[0].chain else 1
    while most is not None and len(threads) > least and _count_lines(threads) > most - 2:
        threads.pop()
    spare = len(threads) if most is None else most - _count_lines(threads)
    lines = []
    for thread in threads:
        lines.append(_place_text(thread, room, spec))
        is_bare = thread.text in ("", "select {") or (thread.chain and failure.code)
        if spare > 0 and not is_bare:
            lines.append(f"  {shorten(sanitize_line(thread.text), room - 2)}")
            spare -= 1
        lines += [line for link in thread.chain for line in _link_lines(link, room, spec)]
    return [(" " * len(label) if row else label) + line for row, line in enumerate(lines)]


def _count_lines(threads: list[ThreadPlace]) -> int:
    return sum(1 + len(each.chain) for each in threads)


def _not_in_chains(threads: tuple[ThreadPlace, ...]) -> list[ThreadPlace]:
    """Leave out the threads that an earlier chain has, and those that only wait for one of these."""
    kept: list[ThreadPlace] = []
    shown: set[tuple[str, int]] = set()
    for thread in threads:
        places = [(thread.file, thread.line), *((link.file, link.line) for link in thread.chain)]
        if shown.isdisjoint(places[:2]):
            kept.append(thread)
            shown.update(places[1:])
    return kept


def _place_text(thread: ThreadPlace, room: int, spec: str) -> str:
    who = thread.owner + ("'s Raft" if thread.is_rafts else "'s handler" if thread.is_handler else "")
    function = re.sub(r"^\w+\.(?!func\d)", "", thread.function)  # the file says enough of its receiver
    # A lock of Python's names its holder, and the whole path of the line that took it.
    state = thread.state.removeprefix("sync.").partition(" held by " if thread.chain else " at /")[0]
    state = shorten(state, LONGEST_STATE)
    count = f" ×{thread.count:,}" if thread.count > 1 else ""
    path, rest = PurePath(thread.file).parts, f"{thread.line} in {function} [{state}]{count}"
    # Several packages have a server.go.
    files = [path_from_here(thread.file, spec)] * bool(spec) + ["/".join(path[-2:]), "".join(path[-1:])]
    texts = [sanitize_line(f"{who} at {file}:{rest}") for file in files]
    return next((text for text in texts if len(text) <= room), texts[-1])


def _link_lines(link: WaitLink, room: int, spec: str) -> list[str]:
    text = shorten(f"{link.function} {link.text}", LONGEST_LINK)
    path = path_from_here(link.file, spec)
    file = path if spec and len(f"└ {text} {path}:{link.line}") <= room else PurePath(link.file).name
    text = sanitize_line(f"└ {text} {file}:{link.line}")
    return wrap(text, room, subsequent_indent="  ", break_on_hyphens=False)
