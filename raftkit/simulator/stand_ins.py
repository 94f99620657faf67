"""What a world needs in order to extend the stand-ins. It imports asyncio, so the package does not import it."""

from raftkit.simulator.stdlib._asyncio import SimLoop, make_asyncio
from raftkit.simulator.stdlib._fakes import PartlyFakeModule, make_socket

__all__ = ["PartlyFakeModule", "SimLoop", "make_asyncio", "make_socket"]
