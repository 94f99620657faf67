"""The leader keeps the match index of a removed server, which may come back with an empty disk."""

from complete import Raft as Complete


class Raft(Complete):
    def _forget_strangers(self):
        pass
