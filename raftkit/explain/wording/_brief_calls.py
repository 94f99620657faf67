"""A call in brief, for a narrow column or an arrow: ``AppendEntries T4 prev=7/3 +2 entries``."""

from raftkit.explain.value_text import format_value
from raftkit.explain.wording._calls import mark_text, name_of, says_yes
from raftkit.explain.wording._sentence import safe
from raftkit.model import seconds
from raftkit.trace.calls import Call, Handling, is_shown_as_heartbeat
from raftkit.trace.messages import number


def brief_request(call: Call, *, has_indexes: bool = True) -> str:
    """Return what a request asks; the fields as they are, if it is none of the paper's."""
    args = call.request.args
    if call.kind is None or call.term is None:
        return f"{safe(call.request.method)} {format_value(args) if has_indexes else ''}".rstrip()
    head = f"{name_of(call)} T{call.term}"
    if not call.is_append:
        place = (
            ("last_log_index", "last_log_term")
            if call.is_vote_request
            else ("included_index", "included_term")
        )
        last = _place(" last", *(number(args, name) for name in place)) if has_indexes else ""
        return head + last + (mark_text(call, " ") if call.is_vote_request else "")
    prev = _place(" prev", number(args, "prev_index"), call.prev_term) if has_indexes else ""
    commit = _place(" commit", call.leader_commit, None) if has_indexes else ""
    if is_shown_as_heartbeat(call):
        return f"heartbeat T{call.term}{prev}{commit}"
    count = call.entry_count
    entries = "" if not count else f" +{count} {'entry' if count == 1 else 'entries'}"
    return head + prev + entries + commit


def _place(label: str, index: int | None, term: int | None) -> str:
    """``last=7/3``: an index and its entry's term."""
    if index is None:
        return ""
    return f"{label}={index}" if term is None else f"{label}={index}/{term}"


def brief_reply(handling: Handling) -> tuple[str, bool]:
    """Return what was answered, as in ``refused, T5 is newer``, and whether it is what the caller hoped for."""
    call, fields = handling.call, handling.reply and handling.reply.reply
    if call.kind is None or type(fields) is not dict:
        return format_value(fields), True
    is_yes, said = says_yes(handling), []
    if is_yes is not None:
        said.append(("granted" if call.is_vote_request else "success") if is_yes else "refused")
    if handling.is_outdated:
        said.append(f"T{handling.reply_term} is newer")
    return ", ".join(said), is_yes is not False and not handling.is_outdated


def duplicate_mark(call: Call) -> str:
    """Return a request that arrives once more, or after its call has failed."""
    how = "duplicate of" if call.is_duplicated else "late"
    return f"{how} {brief_request(call)} (sent at t={seconds(call.sent_ns)})"
