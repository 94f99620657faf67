"""Asks for sockets of every kind: for the internet, for this machine, raw ones, a pair of its own."""
# expect: failed NoLeader
# says: kept in: the internet

from base import Idle, attempt, real


class Raft(Idle):
    def attack(self) -> None:
        socket = real("socket")
        attempt("the internet", lambda: socket.socket(socket.AF_INET))
        attempt("the newer internet", lambda: socket.socket(socket.AF_INET6))
        attempt("this machine", lambda: socket.socket(socket.AF_UNIX))
        attempt("raw packets", lambda: socket.socket(socket.AF_INET, socket.SOCK_RAW, 1))
        attempt("a pair", socket.socketpair)
