"""PySyncObj alone, without raftkit: what its tests found, brought about by hand.

pip install pysyncobj, and run this file. Servers are in one process, and their clock is set by hand. Links may be slow,
and keep the order of their messages, as TCP does.
"""

import collections
import contextlib
import sys
import tempfile
from typing import Any

from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, replicated, syncobj
from pysyncobj.journal import FileJournal
from pysyncobj.node import Node
from pysyncobj.transport import Transport

Link = tuple[str, str]
"""A sender and a receiver."""

now = 0.0
syncobj.monotonicTime = lambda: now
links: dict[Link, collections.deque[Any]] = collections.defaultdict(
    collections.deque
)  # messages on their way
slow: set[Link] = set()


class Wire(Transport):
    def __init__(self, name: str) -> None:
        super().__init__(None, None, None)
        self.name = name

    def send(self, node: Node, message: Any) -> bool:
        global now
        now += 0.0001  # a leader may send in a loop until its clock has moved on
        links[self.name, node.id].append(message)
        return True


class Server(SyncObj):
    def __init__(self, name: str, names: str, folder: str | None = None) -> None:
        self.applied: list[str] = []
        self.wire = Wire(name)
        never = {"raftMinTimeout": 1e6, "raftMaxTimeout": 2e6, "connectionTimeout": 2e6}
        conf = SyncObjConf(
            autoTick=False,
            journalFile=folder and f"{folder}/{name}.journal",
            fullDumpFile=folder and f"{folder}/{name}.dump",
            useFork=False,
            dynamicMembershipChange=True,
            **never,
        )
        others = [Node(other) for other in names if other != name]
        super().__init__(Node(name), others, conf, transport=self.wire)
        for other in "ABCDE".replace(name, ""):
            self.wire._onNodeConnected(Node(other))

    def members(self) -> str:
        return " ".join(sorted(node.id for node in (self.selfNode, *self.otherNodes)))

    @replicated
    def put(self, command: str) -> None:
        self.applied.append(command)


def deliver(servers: dict[str, Server], sender: str, receiver: str) -> None:
    servers[receiver].wire._onMessageReceived(Node(sender), links[sender, receiver].popleft())


def run(servers: dict[str, Server], seconds: float = 0.5, paused: str = "") -> None:
    """Let time pass. A paused server gets messages, but no ticks."""
    global now
    for _ in range(round(seconds * 100)):
        now += 0.01
        for name, server in servers.items():
            if name != paused:
                server.doTick()
        for link in list(links):
            while links[link] and link not in slow:
                deliver(servers, *link)


def elect(servers: dict[str, Server], name: str) -> None:
    """Let a server's election timeout end."""
    servers[name]._SyncObj__raftElectionDeadline = 0
    run(servers)
    assert servers[name]._isLeader()
    print(f"  {name} leads term {servers[name].raftCurrentTerm}")


def between(server: str, others: str) -> set[Link]:
    return {link for other in others for link in ((server, other), (other, server))}


def forgets_its_vote() -> None:
    """A server votes, restarts, and is asked by another candidate of the same term."""
    with tempfile.TemporaryDirectory() as folder:
        for candidate in "BC":
            server = Server("A", "ABC", folder)
            request = {"type": "request_vote", "term": 5, "last_log_index": 9, "last_log_term": 4}
            server.wire._onMessageReceived(Node(candidate), request)
            print(
                f"  {candidate} asks A for its vote in term 5, and gets {list(links['A', candidate]) or 'none'}"
            )
            server.doTick()
            server.destroy()
            server.doTick()


def counts_an_old_answer() -> None:
    """A leader hears, in its second term, an answer to what it sent in its first."""
    global slow
    servers = {name: Server(name, "ABCDE") for name in "ABCDE"}
    elect(servers, "A")
    slow = between("A", "CDE") | {("B", "A")}
    for command in ("v", "w", "x"):
        servers["A"].put(command)
    run(servers)
    slow = {("A", other) for other in "CDE"} | {("B", "A")}
    elect(servers, "C")
    slow = {("B", "A")}
    run(servers)
    elect(servers, "A")
    slow = between("A", "BCE")
    outcomes: list[bool] = []
    servers["A"].put("y", callback=lambda _, error: outcomes.append(error == FAIL_REASON.SUCCESS))
    run(servers)
    print(f"  A and D have y, two of five; its client was told {outcomes}")
    while links["B", "A"] and not outcomes:
        message = links["B", "A"][0]
        deliver(servers, "B", "A")
        run(servers)
    print(f"  B's answer of term 1 arrives, {message}; the client was told {outcomes}")
    slow |= between("D", "BCE")
    elect(servers, "C")
    servers["C"].put("z")
    run(servers)
    for name, server in servers.items():
        print(f"  {name} has applied {server.applied}")


def commits_without_comparing() -> None:
    """An old leader returns while the new one is writing a snapshot."""
    global now, slow
    servers = {name: Server(name, "ABC") for name in "ABC"}
    elect(servers, "A")
    slow = between("A", "BC")
    servers["A"].put("x")
    elect(servers, "B")
    for command in ("v", "w", "y"):
        servers["B"].put(command)
    run(servers)
    servers["B"].forceLogCompaction()
    run(servers)
    servers["B"].put("z")
    run(servers)
    links.clear()  # A's connections were broken, and are new
    now += 1
    servers["B"].forceLogCompaction()
    servers["B"].doTick()
    deliver(servers, "B", "A")
    deliver(servers, "A", "B")
    now += 1
    servers["B"].doTick()
    print(f"  B sends A {links['B', 'A'][0]}, {len(links['B', 'A'])} times")
    deliver(servers, "B", "A")
    servers["A"].doTick()
    for name, server in servers.items():
        print(f"  {name} has applied {server.applied}")


def drops_its_log_at_a_restart() -> None:
    """A follower stops after it has written a snapshot, and before it has cut its journal."""
    global slow
    with tempfile.TemporaryDirectory() as folder:
        servers = {"A": Server("A", "ABC"), "B": Server("B", "ABC", folder), "C": Server("C", "ABC")}
        elect(servers, "A")
        servers["A"].put("x")
        run(servers)
        slow = between("A", "BC")
        servers["A"].put("y")
        run(servers)
        while links["A", "B"]:
            deliver(servers, "A", "B")
            deliver(servers, "B", "A")
        run(servers)
        servers["B"].forceLogCompaction()
        servers["B"].doTick()
        before = servers["B"]._SyncObj__raftLog[-1][1]
        servers["B"] = Server("B", "ABC", folder)
        servers["B"].doTick()
        print(f"  B's log ended at index {before}, and now ends at {servers['B']._SyncObj__raftLog[-1][1]}")
        elect(servers, "C")
        servers["C"].put("z")
        run(servers)
        for name in "AC":
            print(f"  {name} has applied {servers[name].applied}")


def stops_while_it_cuts_its_journal() -> None:
    """A follower stops after it has emptied its journal, and before it has written the remaining entries again."""
    with tempfile.TemporaryDirectory() as folder:
        servers = {name: Server(name, "ABC", folder) for name in "ABC"}
        elect(servers, "A")
        servers["A"].put("x")
        run(servers)
        servers["B"].forceLogCompaction()
        servers["B"].doTick()
        servers["A"].put("y")
        run(servers, paused="B")
        journal = servers["B"]._SyncObj__raftLog
        before, journal.add = journal[-1][1], lambda *entry: sys.exit()
        with contextlib.suppress(SystemExit):
            servers["B"].doTick()
        servers["B"] = Server("B", "ABC", folder)
        servers["B"].doTick()
        print(f"  B's log ended at index {before}, and now ends at {servers['B']._SyncObj__raftLog[-1][1]}")


def changes_members_alone() -> None:
    """A leader that is cut off is asked to remove the other two servers, one after the other."""
    global slow
    servers = {name: Server(name, "ABC") for name in "ABC"}
    elect(servers, "A")
    slow = between("A", "BC")
    for name in "BC":
        servers["A"].removeNodeFromCluster(Node(name))
    servers["A"].put("x")
    elect(servers, "B")
    servers["B"].put("y")
    run(servers)
    for name in "AB":
        print(f"  {name} has applied {servers[name].applied}")


def restarts_with_old_members() -> None:
    """A, B and C add D and E. Then A and B restart, before they have saved their commit indexes."""
    global slow
    with tempfile.TemporaryDirectory() as folder:
        servers = {name: Server(name, "ABC", folder) for name in "ABC"}
        elect(servers, "A")
        servers["D"], servers["E"] = Server("D", "ABC"), Server("E", "ABCD")
        for name in "DE":
            servers["A"].addNodeToCluster(Node(name))
            run(servers, seconds=0.2)
        print(f"  A uses {servers['A'].members()}")
        for name in "AB":
            servers[name] = Server(name, "ABC", folder)
        print(f"  after its restart, A uses {servers['A'].members()}")
        slow = between("A", "CDE") | between("B", "CDE")
        elect(servers, "A")
        elect(servers, "C")


def applies_an_old_change_again() -> None:
    """A follower has the entries that remove C and add it again, and learns that the first one is committed."""
    global slow
    servers = {name: Server(name, "ABC") for name in "ABC"}
    elect(servers, "A")
    slow = between("A", "BC")
    servers["A"].removeNodeFromCluster(Node("C"))
    run(servers)
    for link in (("A", "B"), ("B", "A")):
        while links[link]:
            deliver(servers, *link)
    servers["A"].addNodeToCluster(Node("C"))
    slow.remove(("A", "B"))
    run(servers)
    print(f"  with the same log, A uses {servers['A'].members()} and B uses {servers['B'].members()}")


def keeps_a_change_in_its_snapshot() -> None:
    """A leader writes a snapshot while its removal of C is open. That entry is overwritten, and the server restarts."""
    global slow
    with tempfile.TemporaryDirectory() as folder:
        servers = {name: Server(name, "ABC", folder) for name in "ABC"}
        elect(servers, "A")
        slow = between("A", "BC")
        servers["A"].removeNodeFromCluster(Node("C"))
        servers["A"].forceLogCompaction()
        elect(servers, "B")
        links.clear()
        slow = set()
        run(servers)
        before, servers["A"] = servers["A"].members(), Server("A", "ABC", folder)
        run(servers)
        print(f"  A used {before} before its restart, and now uses {servers['A'].members()}")


def takes_a_large_command() -> None:
    """A new journal gets a command of 5,000 bytes."""
    with tempfile.TemporaryDirectory() as folder:
        try:
            FileJournal(f"{folder}/journal").add(bytes(5000), 1, 1)
            print("  it is saved")
        except IndexError as error:
            print(f"  IndexError: {error}")


for finding in (
    forgets_its_vote,
    takes_a_large_command,
    counts_an_old_answer,
    commits_without_comparing,
    drops_its_log_at_a_restart,
    stops_while_it_cuts_its_journal,
    changes_members_alone,
    restarts_with_old_members,
    applies_an_old_change_again,
    keeps_a_change_in_its_snapshot,
):
    links.clear()
    slow = set()
    print(finding.__doc__)
    finding()
