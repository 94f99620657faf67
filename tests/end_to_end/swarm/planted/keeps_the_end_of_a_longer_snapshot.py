"""A follower writes each snapshot from its leader over the one before, and does not cut off what is left of that."""

from reference import Raft as Reference


class Raft(Reference):
    _buffer = b""

    def _install(self, index, term, data):
        self._buffer = data + self._buffer[len(data) :]
        super()._install(index, term, self._buffer)
