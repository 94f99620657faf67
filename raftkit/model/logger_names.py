"""Which names in the user's code speak of logging, in Go and in Python."""

import re

_WORD = re.compile(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])")
_LOGGING = re.compile(
    r"logger|logging|debug|\b([a-z]?print\w*|trace[rf]?|tracing|d ?logf?|log ?file|std ?(out|err))\b"
)


def is_logger_name(name: str) -> bool:
    """``DPrintf`` and ``log_file`` are such names, but ``appendLog`` and ``fingerprint`` are not.

    ``log`` alone is no sign: that is what a Raft calls its entries.
    """
    return bool(_LOGGING.search(" ".join(_WORD.findall(name)).lower()))
