"""The one place where an event is put into words, for ``logs``, ``why``, ``diff``, the exports and the page.

An event has two lengths. ``event_text`` is the whole line: ``S1 applies 200 at index 3``. The brief form is for a
server's own column or track, where room is short and the subject is known: ``applies 3: 200``. ``sentence_of`` gives
the parts of a sentence, for those who compare two events. Every text is one line that is safe to print.

A new kind of event also needs its topic in ``raftkit/report/log_view/events_to_lines.py``, and its lane in
``raftkit/report/timeline/page/events.js``.
"""

from raftkit.explain.wording._calls import (
    brief_reply,
    brief_request,
    candidate_log_text,
    duplicate_mark,
    duplicate_text,
    name_of,
    outcome_text,
    reply_text,
    request_text,
)
from raftkit.explain.wording._events import brief_text, event_text, sentence_of
from raftkit.explain.wording._sentence import LONGEST_TEXT, Sentence, safe
from raftkit.explain.wording._steps import held_text

__all__ = [
    "LONGEST_TEXT",
    "Sentence",
    "brief_reply",
    "brief_request",
    "brief_text",
    "candidate_log_text",
    "duplicate_mark",
    "duplicate_text",
    "event_text",
    "held_text",
    "name_of",
    "outcome_text",
    "reply_text",
    "request_text",
    "safe",
    "sentence_of",
]
