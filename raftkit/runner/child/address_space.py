"""Lets an allocation that is out of all proportion fail where it is made, as a MemoryError.

Growth in small steps is for the parent to see, who measures what is really used; hence the distance between the bound
and the memory limit.
"""

import resource
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from raftkit.runner.request import ADDRESS_FACTOR
from raftkit.support.processes.stats import own_address_bytes


@contextmanager
def bounded(growth_bytes: int) -> Iterator[Callable[[int], None]]:
    """Bound the address space while the block runs. Yield a function that allows another growth from then on."""
    if own_address_bytes() is None:
        yield lambda _: None
        return
    soft, hard = resource.getrlimit(resource.RLIMIT_AS)
    outer_bounds = [limit for limit in (soft, hard) if limit != resource.RLIM_INFINITY]

    def allow(more_bytes: int) -> None:
        now = own_address_bytes()
        if now is not None:
            bound = min([now + ADDRESS_FACTOR * more_bytes, *outer_bounds])
            resource.setrlimit(resource.RLIMIT_AS, (bound, hard))

    allow(growth_bytes)
    try:
        yield allow
    finally:
        resource.setrlimit(resource.RLIMIT_AS, (soft, hard))
