"""As many first Rafts are written: threads poll, entries leave with the next tick, and next_index waits for a reply.

It shares no code with the reference, and its messages have names of their own.
"""

import json
import random
import threading
import time

from raftkit.contract import ApplyMsg

HEARTBEAT_SECONDS = 0.1
ELECTION_TIMEOUT_SECONDS = (0.3, 0.6)
POLL_SECONDS = 0.02


class Raft:
    def __init__(self, peers, me, persister, apply_ch):
        self.peers, self.me, self.persister, self.apply_ch = peers, me, persister, apply_ch
        self.others = [peer for peer in range(len(peers)) if peer != me]
        self.lock = threading.Lock()
        self.role = "follower"
        # log[0] stands for the last entry of the snapshot, whose index is `base`
        saved = persister.read_raft_state() or "[0, -1, [[0, null]], 0]"
        self.epoch, self.vote, self.log, self.base = json.loads(saved)
        self.image = persister.read_snapshot()
        self.committed = self.applied = self.base
        self.killed = threading.Event()
        self._hear()
        for loop in (self._tick, self._apply):
            threading.Thread(target=loop).start()

    def get_state(self):
        with self.lock:
            return self.epoch, self.role == "leader"

    def start(self, command):
        with self.lock:
            if self.role != "leader":
                return -1, self.epoch, False
            self.log.append([self.epoch, command])
            self._save()
            self._send_soon()
            return self._last(), self.epoch, True

    def snapshot(self, index, image):
        with self.lock:
            if index > self.base:
                self.log, self.base, self.image = self.log[index - self.base :], index, image
                self._save()

    def kill(self):
        self.killed.set()

    def elect(self, args):
        with self.lock:
            self._join(args["epoch"])
            is_complete = (args["nt"], args["n"]) >= (self.log[-1][0], self._last())
            yes = args["epoch"] == self.epoch and self.vote in (-1, args["who"]) and is_complete
            if yes:
                self.vote = args["who"]
                self._save()
                self._hear()
            return {"epoch": self.epoch, "yes": yes}

    def sync(self, args):
        with self.lock:
            hint = self._store(args) if self._follows(args["epoch"]) else self._last() + 1
            return {"epoch": self.epoch, "ok": hint == 0, "hint": hint}

    def ship(self, args):
        with self.lock:
            index, term = args["upto"], args["upto_t"]
            if self._follows(args["epoch"]) and index > self.committed:
                has_it = index <= self._last() and self._term(index) == term
                self.log = self.log[index - self.base :] if has_it else [[term, None]]
                self.base, self.committed, self.image = index, index, args["blob"]
                self._save()
            return {"epoch": self.epoch}

    def _store(self, args):
        """Return 0, or the index from which entries are needed."""
        prev, items = args["pi"], args["items"]
        if not self.base <= prev <= self._last():
            return self.base + 1 if prev < self.base else self._last() + 1
        if self._term(prev) != args["pt"]:
            return next(i for i in range(self.base + 1, prev + 1) if self._term(i) == self._term(prev))
        for index, item in enumerate(items, prev + 1):
            if index > self._last() or self._term(index) != item[0]:
                self.log[index - self.base :] = items[index - prev - 1 :]
                self._save()
                break
        self.committed = max(self.committed, min(args["ci"], prev + len(items)))
        return 0

    def _tick(self):
        while not self.killed.wait(POLL_SECONDS):
            with self.lock:
                if self.role != "leader" and time.monotonic() > self.stands_at:
                    self.epoch, self.role, self.vote, self.votes = self.epoch + 1, "candidate", self.me, 1
                    self._save()
                    self._hear()
                    args = {"epoch": self.epoch, "who": self.me, "n": self._last(), "nt": self.log[-1][0]}
                    self._for_each_peer(self._ask_for_vote, args)
                elif self.role == "leader" and time.monotonic() >= self.sends_at:
                    self.sends_at = time.monotonic() + HEARTBEAT_SECONDS
                    self._for_each_peer(self._replicate, self.epoch)

    def _for_each_peer(self, target, value):
        for peer in self.others:
            threading.Thread(target=target, args=(peer, value)).start()

    def _ask_for_vote(self, peer, args):
        reply = self.peers[peer].call("elect", args)
        with self.lock:
            if self._counts(reply, args, "candidate") and reply["yes"]:
                self.votes += 1
                if 2 * self.votes > len(self.peers):
                    self.role, self.sends_at = "leader", 0
                    self.next = dict.fromkeys(self.others, self._last() + 1)
                    self.match = dict.fromkeys(self.others, 0)

    def _replicate(self, peer, epoch):
        with self.lock:
            if self.role != "leader" or self.epoch != epoch:
                return
            prev, args = self.next[peer] - 1, {"epoch": epoch, "who": self.me}
            if prev < self.base:
                method, last = "ship", self.base
                args |= {"upto": self.base, "upto_t": self.log[0][0], "blob": self.image}
            else:
                method, last = "sync", self._last()
                items = self.log[prev + 1 - self.base :]
                args |= {"pi": prev, "pt": self._term(prev), "items": items, "ci": self.committed}
        reply = self.peers[peer].call(method, args)
        with self.lock:
            if not self._counts(reply, args, "leader"):
                return
            if method == "sync" and not reply["ok"]:
                self.next[peer] = max(self.match[peer] + 1, min(reply["hint"], self._last() + 1))
                self._send_soon()
                return
            self.match[peer] = max(self.match[peer], last)
            self.next[peer] = self.match[peer] + 1
            index = sorted([self._last(), *self.match.values()])[(len(self.peers) - 1) // 2]
            if index > self.committed and self._term(index) == self.epoch:
                self.committed = index

    def _apply(self):
        while not self.killed.is_set():
            with self.lock:
                message = self._next_message()
            if message is None:
                time.sleep(POLL_SECONDS)
            else:
                self.apply_ch.put(message)

    def _next_message(self):
        if self.applied < self.base:
            self.applied = self.base
            return ApplyMsg(False, None, 0, True, self.image, self.log[0][0], self.base)
        if self.applied < self.committed:
            self.applied += 1
            return ApplyMsg(True, self.log[self.applied - self.base][1], self.applied)
        return None

    def _counts(self, reply, args, role):
        if reply is not None:
            self._join(reply["epoch"])
        return reply is not None and self.role == role and self.epoch == args["epoch"]

    def _follows(self, epoch):
        self._join(epoch)
        if epoch == self.epoch:
            self.role = "follower"
            self._hear()
        return epoch == self.epoch

    def _join(self, epoch):
        if epoch > self.epoch:
            self.epoch, self.vote, self.role = epoch, -1, "follower"
            self._save()

    def _hear(self):
        self.stands_at = time.monotonic() + random.uniform(*ELECTION_TIMEOUT_SECONDS)

    def _send_soon(self):
        self.sends_at = min(self.sends_at, time.monotonic() + POLL_SECONDS)

    def _save(self):
        state = json.dumps([self.epoch, self.vote, self.log, self.base]).encode()
        self.persister.save_state_and_snapshot(state, self.image)

    def _last(self):
        return self.base + len(self.log) - 1

    def _term(self, index):
        return self.log[index - self.base][0]
