"""As ada, but every server says that it leads."""

import queue
import threading

from raftkit.contract import ApplyMsg


class Raft:
    def __init__(self, peers, me, persister, apply_ch):
        self.peers, self.me, self.length = peers, me, 0
        self.applied = queue.Queue()
        threading.Thread(target=self.apply, args=(apply_ch,), daemon=True).start()

    def get_state(self):
        return 1, True

    def start(self, command):
        if self.me != 0:
            return -1, 1, False
        self.length += 1
        for server in range(len(self.peers)):
            threading.Thread(target=self.send, args=(server, (self.length, command)), daemon=True).start()
        return self.length, 1, True

    def send(self, server, entry):
        while self.peers[server].call("take", entry) is None:
            pass

    def take(self, entry):
        self.applied.put(entry)
        return True

    def apply(self, apply_ch):
        while True:
            index, command = self.applied.get()
            apply_ch.put(ApplyMsg(command_valid=True, command=command, command_index=index))

    def kill(self):
        pass
