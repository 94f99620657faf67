"""``probe.py SERVER PORT`` serves. With three more ports, a live, a dead and a cut one, it also calls those."""

import json
import os
import sys
import threading
import time

from clients import GRPC_CLIENTS, HTTP_CLIENTS
from connections import IMPATIENT, PATIENT, grpc_cases, http_cases
from servers import SERVERS

term, role, log, commit_index = 0, "follower", [], 0


def outcome(client, *arguments):
    try:
        return client(*arguments)
    except Exception as error:
        kind = f"{type(error).__module__}.{type(error).__name__}"
        if kind.startswith("grpc"):  # for these two, gRPC's text names addresses and times
            is_from_network = error.code().name in ("UNAVAILABLE", "DEADLINE_EXCEEDED")
            return kind, error.code().name, None if is_from_network else error.details()
        return kind, getattr(error, "status", None)


def probe(server, live, dead, cut):
    clients = GRPC_CLIENTS if "grpc" in server else HTTP_CLIENTS
    calls = {method: (live, method, PATIENT) for method in ("echo", "broken", "refusing", "unknown")}
    calls |= {"down": (dead, "echo", PATIENT), "slow": (live, "slow", IMPATIENT)}
    if "grpc" not in server:
        calls["host"] = live, "host", PATIENT
    if "one worker" in server:
        clients = dict([next(iter(clients.items()))])
        calls = {"echo": calls["echo"], "slow": (live, "slow", 1), "behind it": (live, "echo", IMPATIENT)}
    cases = {
        f"{name}: {case}": (client, *arguments)
        for name, client in clients.items()
        for case, arguments in calls.items()
    }
    if server in ("grpc", "grpc.aio"):
        cases |= grpc_cases(live, dead, cut)
    if server == "http.server":
        cases |= http_cases(live, dead, cut)
    if server in (
        "flask",
        "plain fastapi",
        "aiohttp",
        "http.server",
    ):  # it comes last, because it blocks an event loop
        cases["work after the reply"] = clients["requests"], live, "after", PATIENT
    for case, call in cases.items():
        print(json.dumps([case, outcome(*call)]))


if __name__ == "__main__":
    os.path.exists("state")  # only an app that looks for its state may be crashed
    server, port, *others = sys.argv[1], *map(int, sys.argv[2:])
    if others:
        threading.Thread(target=lambda: (time.sleep(1), probe(server, *others))).start()
    SERVERS[server](port)
