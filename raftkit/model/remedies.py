"""Advice that several causes share. Each is complete: whoever does just what it says has made no new bug.

For example, "release the lock before this line" ends the deadlock of a handler that sends a snapshot to the service.
But then the snapshot races with the entries, and the next run fails in another way.
"""

ADOPT_TERM = (
    "when any request or reply has a higher term, adopt it, become a follower, clear voted_for, and persist"
)
REFUSE_OLD_TERM = (
    "refuse a request whose term is below current_term: change nothing, and reply with current_term"
)
ONE_APPLIER = (
    "send to the service from one thread only, and wake it whenever commit_index grows. In that thread, lock, copy "
    "the entries after last_applied, and advance last_applied. Then unlock and send them"
)
SNAPSHOT_BY_APPLIER = (
    "in InstallSnapshot, only install, advance commit_index and wake the applier thread. Only the applier sets "
    "last_applied and sends, without the lock: first any snapshot beyond last_applied, then entries"
)
SNAPSHOT_FIRST = (
    "send each installed snapshot to the service before any later entry. Send both from the same thread"
)
BUILD_AS_LEADER = (
    "when you build an AppendEntries or InstallSnapshot, check that the server is still leader, and read "
    "current_term and all other fields before you unlock. Do this for each follower and each retry"
)
UNLOCK_FOR_CALL = (
    "build the request, release the lock before call(), and take it again afterwards. If the reply has a higher "
    "term, adopt that term. Ignore the reply unless the request's term is still current_term"
)
NO_NO_OP = "append only commands passed to start(): the lab's tests do not allow a no-op entry"
AFTER_SUCCESS = "after a successful reply to a request of current_term"
"""A reply to a request of an earlier term says nothing about the present leader's log."""
GO_BACK = (
    "when a follower rejects a request of current_term, lower its next_index, but not below "
    "match_index + 1. Build the next request from the new next_index"
)


def more_than_half(size: int) -> str:
    """Return how to find the index that a majority has, for a leader that has taken half of the servers for one."""
    return (
        f"to commit, require more than half of the n servers: {size // 2 + 1} of {size}. If you sort "
        "the match indexes (including the leader's last index), take position (n-1)/2 in ascending "
        "order, or n/2 in descending order"
    )
