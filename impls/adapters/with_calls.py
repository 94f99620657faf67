"""A leader for ever whose own thread makes blocking calls, as a Raft on an RPC framework does."""

import threading
import time

from raftkit.contract.adapter import Adapter, Message


class Raft(Adapter):
    kinds = ("copy", "copied")
    transport_keeps_order = True
    reorder_seconds = 0.05

    def open(self) -> None:
        self.commands, self.copied, self.commit, self.is_killed = [], dict.fromkeys(self.others, 0), 0, False
        for server in self.others if self.me == 0 else ():
            threading.Thread(target=self.replicate, args=(server,)).start()

    def replicate(self, server: int) -> None:
        while not self.is_killed:
            began = time.monotonic()
            reply = self.call(server, "copy", {"commands": list(self.commands), "commit": self.commit}, 0.1)
            assert time.monotonic() - began < 0.2
            if reply is not None:
                assert reply.keys() == {"count"}
                self.copied[server] = reply["count"]
                self.commit = max(self.copied.values())
            time.sleep(0.1)

    def tick(self) -> None:
        for command in self.commands[self.applied : self.commit]:
            self.apply(command)

    def step(self, sender: int, kind: str, message: Message) -> None:
        assert kind == "copy", "the reply belongs to the caller"
        self.commands, self.commit = message["commands"], message["commit"]
        self.send(sender, "copied", {"count": len(self.commands)})

    def propose(self, command: object) -> int:
        self.commands.append(command)
        return len(self.commands)

    def state(self) -> tuple[int, bool]:
        return 1, self.me == 0

    def kill(self) -> None:
        super().kill()
        self.is_killed = True
