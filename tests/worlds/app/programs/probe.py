"""``probe.py SERVER PORT`` serves. With two more ports, a live one and a dead one, it also calls them with each client."""

import json
import os
import sys
import threading
import time

from clients import GRPC_CLIENTS, HTTP_CLIENTS
from servers import SERVERS

term, role, log, commit_index = 0, "follower", [], 0
PATIENT, IMPATIENT = 60, 0.15


def outcome(client, *arguments):
    try:
        return client(*arguments)
    except Exception as error:
        kind = f"{type(error).__module__}.{type(error).__name__}"
        if kind.startswith("grpc"):  # for these two, gRPC's text names addresses and times
            is_from_network = error.code().name in ("UNAVAILABLE", "DEADLINE_EXCEEDED")
            return kind, error.code().name, None if is_from_network else error.details()
        return kind, getattr(error, "status", None)


def probe(server, live, dead):
    clients = GRPC_CLIENTS if "grpc" in server else HTTP_CLIENTS
    calls = {method: (live, method, PATIENT) for method in ("echo", "broken", "refusing", "unknown")}
    calls |= {"down": (dead, "echo", PATIENT), "slow": (live, "slow", IMPATIENT)}
    if "one worker" in server:
        clients = dict([next(iter(clients.items()))])
        calls = {"echo": calls["echo"], "slow": (live, "slow", 1), "behind it": (live, "echo", IMPATIENT)}
    for name, client in clients.items():
        for case, arguments in calls.items():
            print(json.dumps([f"{name}: {case}", outcome(client, *arguments)]))


if __name__ == "__main__":
    os.path.exists("state")  # only an app that looks for its state may be crashed
    server, port, *others = sys.argv[1], *map(int, sys.argv[2:])
    if others:
        threading.Thread(target=lambda: (time.sleep(1), probe(server, *others))).start()
    SERVERS[server](port)
