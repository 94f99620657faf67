"""A deposed leader that allows a read is said to have counted a refusal only if it got one."""

import pytest
from stories import Story

from raftkit.trace import ReadBegan, ReadEnded


@pytest.mark.parametrize(("is_refused", "cause"), [(True, "refusal_counted"), (False, "no_round")])
def test_a_reply_with_a_later_term_does_not_confirm_a_read(is_refused, cause):
    story = Story().append(0, 1, 1).append(1, 2, 2, (0, 0), [(2, 11)]).apply(1, 1, 11)
    story.add(ReadBegan(story.now, 0, 1))
    if is_refused:
        heartbeat = story.deliver(story.send_append(0, 2, 1, (0, 0), ()))
        story.answer(story.reply(heartbeat, term=2, success=False))
    story.add(ReadEnded(story.now, 0, 1, 0))
    told = story.cause("StaleRead", servers=(0,), index=1)
    assert (told.cause, told.servers) == (cause, (0,))
    assert ("S2 had answered with a later term" in told.broken_by) is is_refused
