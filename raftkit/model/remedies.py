"""Advice that several causes share. Each is complete: whoever does just what it says has made no new bug.

For example, "release the lock before this line" ends the deadlock of a handler that sends a snapshot to the service.
But then the snapshot races with the entries, and the next run fails in another way.
"""

ADOPT_TERM = (
    "when any request or reply has a higher term, adopt it, become a follower, clear voted_for, and save"
)
REFUSE_OLD_TERM = (
    "refuse a request whose term is below current_term: change nothing, and reply with current_term"
)
ONE_APPLIER = (
    "let one thread do all sending to the service, and wake it whenever commit_index grows. It takes the entries "
    "after last_applied and raises last_applied in one step, and holds no lock while it sends"
)
SNAPSHOT_BY_APPLIER = (
    "let InstallSnapshot only install, raise commit_index, and wake the applying thread. Only that one sets "
    "last_applied and sends, holding no lock: first a snapshot beyond last_applied, then entries"
)
SNAPSHOT_FIRST = (
    "give the service every installed snapshot before any entry that follows it, both from one thread"
)
BUILD_AS_LEADER = (
    "wherever an AppendEntries or InstallSnapshot is built, check that the server still leads, and read current_term "
    "and all other fields without an unlock between. Do so for each follower and each retry"
)
UNLOCK_FOR_CALL = (
    "build the request, release the lock before call(), and take it again afterwards. Then ignore the reply unless "
    "the term of its request is still current_term, but first adopt a higher term in it"
)
NO_NO_OP = "append only the commands of start(): the lab's tests allow no no-op entry"
AFTER_SUCCESS = "after a success for a request of current_term"
"""A reply to a request of an earlier term says nothing about the present leader's log."""
GO_BACK = (
    "after a refusal of a request of current_term, lower next_index for that server, but not below match_index + 1, "
    "and build the next request from it"
)


def more_than_half(size: int) -> str:
    """Return how to find the index that a majority has, for a leader that has taken half of the servers for one."""
    return (
        f"wherever a leader commits, demand more than half of the n servers: {size // 2 + 1} of {size}. If you sort "
        "the match indexes, the leader's last index among them, take position (n-1)/2 in rising order, or n/2 in "
        "falling order"
    )
