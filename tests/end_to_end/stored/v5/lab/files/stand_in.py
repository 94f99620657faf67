"""A small Raft that stands in for yours. It has no threads, no clock and no files, and knows nothing of raftkit."""

import random

ELECTION_TICKS = (8, 16)
HEARTBEAT_TICKS = 3
BATCH = 100


class Node:
    """A server. After each call its user saves ``state``, then sends ``messages``, then takes from ``ready``.

    A leader begins its term with an empty entry. Entries are dictionaries with ``term`` and ``command``; ``base`` is
    the index of the last one that is only in the snapshot.
    """

    def __init__(self, me, others, state=None, snapshot=None):
        self.me, self.others = me, others
        self.term, self.vote, self.base, self.base_term, self.log = state or (0, None, 0, 0, [])
        self.snapshot, self.commit, self.given = snapshot, self.base, self.base
        self.messages, self.leads, self.votes = [], False, None
        self.rest()

    @property
    def state(self):
        return self.term, self.vote, self.base, self.base_term, self.log

    @property
    def last(self):
        return self.base + len(self.log)

    def term_at(self, index):
        return self.base_term if index == self.base else self.log[index - self.base - 1]["term"]

    def rest(self):
        self.patience = random.randrange(*ELECTION_TICKS)

    def tick(self):
        self.patience -= 1
        if self.patience > 0:
            return
        if self.leads:
            self.replicate()
        else:
            self.term, self.vote, self.votes = self.term + 1, self.me, {self.me}
            self.rest()
            for other in self.others:
                self.tell(
                    other,
                    "request_vote",
                    candidate_id=self.me,
                    last_log_index=self.last,
                    last_log_term=self.term_at(self.last),
                )

    def propose(self, command):
        self.log.append({"term": self.term, "command": command})
        self.replicate()

    def compact(self, index, snapshot):
        self.log, self.base_term, self.base = self.log[index - self.base :], self.term_at(index), index
        self.snapshot = snapshot

    def ready(self):
        """What was committed since: entries, or a snapshot in front of them."""
        if self.given < self.base:
            self.given = self.base
            yield None
        while self.given < self.commit:
            self.given += 1
            yield self.log[self.given - self.base - 1]

    def tell(self, to, kind, **fields):
        self.messages.append((to, kind, {"term": self.term, **fields}))

    def replicate(self):
        self.patience = HEARTBEAT_TICKS
        for other in self.others:
            self.send_entries(other)

    def send_entries(self, other):
        before = self.next[other] - 1
        if before < self.base:
            self.tell(
                other,
                "install_snapshot",
                last_included_index=self.base,
                last_included_term=self.base_term,
                data=self.snapshot,
            )
        else:
            entries = self.log[before - self.base :][:BATCH]
            self.tell(
                other,
                "append_entries",
                prev_log_index=before,
                prev_log_term=self.term_at(before),
                entries=entries,
                leader_commit=self.commit,
            )

    def step(self, sender, kind, message):
        if message["term"] > self.term:
            # A follower's timer goes on, or a candidate that cannot win would keep it from standing.
            if self.leads:
                self.rest()
            self.term, self.vote, self.leads, self.votes = message["term"], None, False, None
        if message["term"] == self.term:
            getattr(self, f"on_{kind}")(sender, message)
        elif kind == "request_vote":
            self.tell(sender, "vote", vote_granted=False)
        elif kind in ("append_entries", "install_snapshot"):
            self.tell(sender, "appended", success=False, next=0)

    def on_request_vote(self, sender, message):
        theirs = message["last_log_term"], message["last_log_index"]
        granted = self.vote in (None, sender) and theirs >= (self.term_at(self.last), self.last)
        if granted:
            self.vote = sender
            self.rest()
        self.tell(sender, "vote", vote_granted=granted)

    def on_vote(self, sender, message):
        if message["vote_granted"] and self.votes is not None and not self.leads:
            self.votes.add(sender)
            if 2 * len(self.votes) > len(self.others) + 1:
                self.leads = True
                self.next, self.match = (
                    dict.fromkeys(self.others, self.last + 1),
                    dict.fromkeys(self.others, 0),
                )
                self.propose(None)

    def on_append_entries(self, sender, message):
        self.rest()
        self.votes = None
        before, entries = message["prev_log_index"], message["entries"]
        if before < self.base:  # the snapshot has these
            entries, before = entries[self.base - before :], self.base
        elif before > self.last:
            return self.tell(sender, "appended", success=False, next=self.last + 1)
        elif self.term_at(before) != message["prev_log_term"]:
            wrong = self.term_at(before)
            while before > self.base and self.term_at(before) == wrong:
                before -= 1
            return self.tell(sender, "appended", success=False, next=before + 1)
        for index, entry in enumerate(entries, before + 1):
            if index <= self.last and self.term_at(index) != entry["term"]:
                del self.log[index - self.base - 1 :]
            if index > self.last:
                self.log.append(entry)
        agreed = before + len(entries)
        self.commit = max(self.commit, min(message["leader_commit"], agreed))
        return self.tell(sender, "appended", success=True, next=agreed + 1)

    def on_install_snapshot(self, sender, message):
        self.rest()
        self.votes = None
        index = message["last_included_index"]
        if index > self.commit:
            has_it = index <= self.last and self.term_at(index) == message["last_included_term"]
            self.log = self.log[index - self.base :] if has_it else []
            self.base, self.base_term, self.snapshot = index, message["last_included_term"], message["data"]
            self.commit = index
        self.tell(sender, "appended", success=True, next=index + 1)

    def on_appended(self, sender, message):
        if not self.leads:
            return
        if not message["success"]:
            self.next[sender] = max(self.match[sender] + 1, min(message["next"], self.next[sender]))
            self.send_entries(sender)
        elif message["next"] - 1 > self.match[sender]:
            self.match[sender], self.next[sender] = message["next"] - 1, message["next"]
            most = sorted([self.last, *self.match.values()])[len(self.others) // 2]
            if most > self.commit and self.term_at(most) == self.term:
                self.commit = most
            if self.next[sender] <= self.last:
                self.send_entries(sender)
