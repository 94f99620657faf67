"""PySyncObj under raftkit's tests: install ``pysyncobj`` beside raftkit, and give this folder to ``--impl``.

Some tests fail. docs/found.md says which, and why.
"""

import time

from files import Dump, FileName
from messages import from_paper, to_paper
from pysyncobj import SyncObj, SyncObjConf, replicated, syncobj
from pysyncobj.node import Node
from pysyncobj.transport import Transport

from raftkit.contract.adapter import Adapter


class NoPoller:
    """Nobody needs to be polled: messages come through ``step``."""

    def poll(self, timeout):
        pass


syncobj.createPoller = lambda kind: NoPoller()


class Wire(Transport):
    def __init__(self, raft):
        super().__init__(None, None, None)
        self.raft = raft

    def send(self, node, message):
        kind, message = to_paper(message, self.raft)
        self.raft.send(int(node.id), kind, message)
        if kind == "snapshot_not_ready":
            # The library repeats this message for 0.1 s without a pause. In virtual time, that would never end.
            time.sleep(0.06)
        return True


class Machine(SyncObj):
    """The replicated state: the service's ``image`` of its first ``packed`` commands, and the commands after them.

    The library's snapshots are of its latest state, but the service's images are of earlier ones.
    """

    def __init__(self, raft, *args, **kwargs):
        self.hand_on = raft.hand_on  # what is set before the library's __init__ is not in snapshots
        super().__init__(*args, **kwargs)
        self.packed, self.image, self.commands = 0, b"", []

    def count(self):
        return self.packed + len(self.commands)

    @replicated
    def put(self, command):
        self.commands.append(command)
        self.hand_on()


class Raft(Adapter):
    kinds = (
        "request_vote",
        "response_vote",
        "append_entries",
        "next_node_idx",
        "install_snapshot",
        "snapshot_not_ready",
    )

    def open(self):
        self.wire = Wire(self)
        conf = SyncObjConf(autoTick=False, journalFile=FileName(self.persister), appendEntriesUseBatch=True)
        nodes = [Node(str(peer)) for peer in self.others]
        self.node = Machine(self, Node(str(self.me)), nodes, conf, transport=self.wire)
        self.node._SyncObj__serializer = self.dump = Dump(self.persister)
        if self.dump.content is not None:
            self.node._SyncObj__loadDumpFile(clearJournal=False)  # as its first tick does with a real file
            self.applied = self.node.packed
            self.hand_on()
        for node in nodes:
            self.wire._onNodeConnected(node)

    def tick(self):
        self.node.doTick()

    def step(self, sender, kind, message):
        self.wire._onMessageReceived(Node(str(sender)), from_paper(kind, message))
        self.hand_on()

    def hand_on(self):
        """Bring the service to the library's state, also if that has gone back."""
        node = self.node
        if not node.packed <= self.applied <= node.count():
            self.apply_snapshot(node.packed, node.image, self.dump.content[1][2])
        for command in node.commands[self.applied - node.packed :]:
            self.apply(command)

    def state(self):
        return self.node.raftCurrentTerm, self.node._isLeader()

    def propose(self, command):
        node = self.node
        node.put(command)
        node._checkCommandsToApply()
        waiting = [data for data, index, _ in node._SyncObj__raftLog[:] if index > node.raftLastApplied]
        return node.count() + sum(data[:1] == b"\0" for data in waiting)  # no-ops have no index

    def compact(self, applied, snapshot):
        node = self.node
        if node.packed < applied <= node.count():
            node.packed, node.image, node.commands = applied, snapshot, node.commands[applied - node.packed :]
            node.forceLogCompaction()

    def refusal(self, kind):
        return {
            "term": self.node.raftCurrentTerm,
            "vote_granted" if kind == "request_vote" else "success": False,
        }
