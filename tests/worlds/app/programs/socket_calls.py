"""Runs programs of socket calls. Each call belongs to side 0 or 1; as an app, a server makes those of its side."""

import errno
import json
import os
import select
import selectors
import socket
import sys
import time

term, role, log, commit_index = 0, "follower", [], 0
STEP_SECONDS = 0.5  # longer than a thread is ever held up


def read_all(own, size):
    """TCP does not promise where a read ends, so this asks for all that has come."""
    return own.recv(size, socket.MSG_WAITALL)


def is_ready(own):
    with selectors.DefaultSelector() as selector:
        selector.register(own, selectors.EVENT_READ)
        return len(selector.select(0))


def polled(own):
    with select.epoll() as poll:
        poll.register(own, select.POLLOUT)
        return [flags for _, flags in poll.poll(0)]


def wait_briefly(own):
    own.settimeout(0.001)
    try:
        return own.recv(1)
    finally:
        own.setblocking(False)


CALLS = {
    "send": lambda own: own.send(b"abc"),
    "send JSON": lambda own: own.sendall(b'{"a": 1}\n{"b": 2}\n'),
    "send newline": lambda own: own.send(b"\n"),
    "send nothing": lambda own: own.send(b""),
    "send text": lambda own: own.send("abc"),
    "read some": lambda own: read_all(own, 2),
    "read all": lambda own: read_all(own, 1000),
    "peek": lambda own: own.recv(1, socket.MSG_PEEK),
    "wait": wait_briefly,
    "select": lambda own: [*map(len, select.select([own], [own], [], 0))],
    "selector": is_ready,
    "epoll": polled,
    "finish": lambda own: own.shutdown(socket.SHUT_WR),
    "peer": lambda own: own.getpeername()[0],
    "error": lambda own: own.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR),
    "accept": lambda own: own.accept(),
    "close": lambda own: own.close(),
}
OPENINGS = {
    "tcp": [(1, "listen"), (0, "connect"), (1, "take")],
    "not accepted": [(1, "listen"), (0, "connect"), (1, "close")],
    "closed port": [(1, "listen"), (1, "close"), (0, "connect")],
    "udp": [(0, "bind"), (1, "bind"), (0, "aim"), (1, "aim")],
}


class Side:
    def __init__(self, number, ports):
        self.number, self.ports, self.own = number, ports, None

    def open(self, call):
        here, there = (("127.0.0.1", self.ports[each]) for each in (self.number, 1 - self.number))
        if call == "listen":
            self.own = socket.create_server(here)
        elif call == "bind":
            self.own = socket.socket(type=socket.SOCK_DGRAM)
            self.own.bind(here)
        elif call == "take":
            with self.own as listener:
                self.own = listener.accept()[0]
        else:
            self.own = self.own or socket.socket()
            self.own.connect(there)
        if call in ("listen", "bind"):
            self.ports[self.number] = self.own.getsockname()[1]
        else:
            self.own.setblocking(False)

    def outcome(self, call):
        try:
            return repr(CALLS[call](self.own) if call in CALLS else self.open(call))
        except Exception as error:
            return f"{type(error).__name__} {errno.errorcode.get(getattr(error, 'errno', 0), '')}"


def run(program, ports, numbers, pause):
    opening, calls = program
    sides = {number: Side(number, ports) for number in numbers}
    for number, call in [*OPENINGS[opening], *calls, (0, "close"), (1, "close")]:
        pause()
        if number in sides:
            yield number, f"{call}: {sides[number].outcome(call)}"


def connect_all(count, me, listener, port):
    """Return one side of so many connections."""
    sides = [Side(me, None) for _ in range(count)]
    for side in sides:
        side.own = listener.accept()[0] if me else socket.create_connection(("127.0.0.1", port))
        side.own.setblocking(False)
    return sides


def make_calls(sides, programs, pause):
    """Make the first call of each program, then the second, and so on."""
    lines = [[] for _ in sides]
    for calls in zip(*programs, strict=True):
        pause()
        for side, (number, call), own_lines in zip(sides, calls, lines, strict=True):
            if number == side.number:
                own_lines.append(f"{call}: {side.outcome(call)}")
    return lines


def pause_until_next_step():
    time.sleep(STEP_SECONDS - time.monotonic() % STEP_SECONDS + 0.001)


if __name__ == "__main__" and os.path.exists("killed.json"):
    me = int(sys.argv[1])
    with socket.create_server(("127.0.0.1", 5000 + me)) as listener, open("killed.json") as file:
        before, after = json.load(file)
        time.sleep(1)
        sides = connect_all(len(before), me, listener, 5001)
    time.sleep(30.01 - time.monotonic())
    make_calls(sides, before, pause_until_next_step)
    time.sleep(60.01 - time.monotonic())  # the test kills server 1 meanwhile
    for lines in make_calls(sides, after, pause_until_next_step):
        print(json.dumps(lines))
elif __name__ == "__main__":
    me = int(sys.argv[1])
    with socket.create_server(("127.0.0.1", 5000 + me)), open("programs.json") as file:
        programs = json.load(file)
        time.sleep(1.01 - time.monotonic())
    for each in programs if me < 2 else ():
        lines = run(each, [5000, 5001], [me], pause_until_next_step)
        print(json.dumps([line for _, line in lines]))
