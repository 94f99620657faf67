"""A replicated log with FastAPI, httpx and asyncio, which knows nothing of raftkit. This starts one of three servers:

python node.py --address 127.0.0.1:5000 --peers 127.0.0.1:5001 127.0.0.1:5002

Its log begins at index 0, and a new leader adds an entry without a key.
"""

import argparse
import asyncio
import enum
import json
import os
import random
import time
from pathlib import Path

import httpx
import uvicorn
from fastapi import FastAPI, HTTPException
from pydantic import BaseModel

HEARTBEAT_SECONDS = 0.11
ELECTION_SECONDS = (0.4, 0.8)
CALL_SECONDS = 3.0


class Role(enum.Enum):
    FOLLOWER = enum.auto()
    CANDIDATE = enum.auto()
    LEADER = enum.auto()


class VoteRequest(BaseModel):
    term: int
    candidate_id: str
    last_log_index: int
    last_log_term: int


class AppendRequest(BaseModel):
    term: int
    prev_log_index: int
    prev_log_term: int
    entries: list[dict]
    leader_commit: int


class Value(BaseModel):
    value: str


class Node:
    def __init__(self, address: str, peers: list[str]) -> None:
        self.address, self.peers = address, peers
        self.majority = (len(peers) + 1) // 2 + 1
        self.client = httpx.AsyncClient(timeout=CALL_SECONDS)
        self.tasks = asyncio.TaskGroup()
        self.file = Path(__file__).with_name(f"{address}.json")
        self.term, self.voted_for, self.log = 0, None, []
        if self.file.exists():
            self.term, self.voted_for, self.log = json.loads(self.file.read_text())
            self.sync_folder()  # the last process may have ended between its rename and its sync
        self.role = Role.FOLLOWER
        self.commit_index = -1
        self.votes: set[str] = set()
        self.next_index: dict[str, int] = {}
        self.match_index: dict[str, int] = {}
        self.reset_timer()

    def save(self) -> None:
        new = self.file.with_suffix(".new")
        try:
            with new.open("w") as file:
                file.write(json.dumps([self.term, self.voted_for, self.log]))
                file.flush()
                os.fsync(file)
            new.replace(self.file)
        except OSError:
            os._exit(1)  # FastAPI would catch an exception, and the server would go on with unsaved state
        self.sync_folder()

    def term_at(self, index: int) -> int:
        return self.log[index]["term"] if index >= 0 else 0

    def sync_folder(self) -> None:
        """Make a rename survive a power loss."""
        try:
            folder = os.open(self.file.parent, os.O_RDONLY)
            os.fsync(folder)
            os.close(folder)
        except OSError:
            os._exit(1)

    def reset_timer(self) -> None:
        self.deadline = time.monotonic() + random.uniform(*ELECTION_SECONDS)

    def observe(self, term: int) -> None:
        if term > self.term:
            if self.role is Role.LEADER:
                self.reset_timer()
            self.term, self.voted_for, self.role = term, None, Role.FOLLOWER
            self.save()

    async def call(self, peer: str, path: str, request: BaseModel) -> dict | None:
        try:
            response = await self.client.post(f"http://{peer}/{path}", json=request.model_dump())
            return response.raise_for_status().json()
        except httpx.HTTPError:
            return None

    async def run(self) -> None:
        async with self.tasks:
            while True:
                await asyncio.sleep(0.02)
                if time.monotonic() < self.deadline:
                    continue
                if self.role is Role.LEADER:
                    self.replicate()
                else:
                    self.stand()

    # -- elections

    def stand(self) -> None:
        self.term += 1
        self.role, self.voted_for, self.votes = Role.CANDIDATE, self.address, set()
        self.save()
        self.reset_timer()
        last = len(self.log) - 1
        request = VoteRequest(
            term=self.term, candidate_id=self.address, last_log_index=last, last_log_term=self.term_at(last)
        )
        self.count_vote(self.address)
        for peer in self.peers:
            self.tasks.create_task(self.ask_for_vote(peer, request))

    async def ask_for_vote(self, peer: str, request: VoteRequest) -> None:
        reply = await self.call(peer, "request_vote", request)
        if reply is None:
            return
        self.observe(reply["term"])
        if reply["vote_granted"] and self.role is Role.CANDIDATE and self.term == request.term:
            self.count_vote(peer)

    def count_vote(self, voter: str) -> None:
        self.votes.add(voter)
        if len(self.votes) >= self.majority:
            self.role = Role.LEADER
            self.next_index = dict.fromkeys(self.peers, len(self.log))
            self.match_index = dict.fromkeys(self.peers, -1)
            self.add_entry({"term": self.term})

    async def request_vote(self, request: VoteRequest) -> dict:
        self.observe(request.term)
        last = len(self.log) - 1
        is_up_to_date = (request.last_log_term, request.last_log_index) >= (self.term_at(last), last)
        granted = (
            request.term == self.term and self.voted_for in (None, request.candidate_id) and is_up_to_date
        )
        if granted:
            self.voted_for = request.candidate_id
            self.save()
            self.reset_timer()
        return {"term": self.term, "vote_granted": granted}

    # -- the log

    async def put(self, key: str, body: Value) -> dict:
        if self.role is not Role.LEADER:
            raise HTTPException(503, "this server does not lead")
        self.add_entry({"term": self.term, "key": key, "value": body.value})
        return {"index": len(self.log) - 1}

    def add_entry(self, entry: dict) -> None:
        self.log.append(entry)
        self.save()
        self.advance_commit()
        self.deadline = 0.0  # the next round sends all entries that have come by then

    def replicate(self) -> None:
        self.deadline = time.monotonic() + HEARTBEAT_SECONDS
        for peer in self.peers:
            self.send_entries(peer)

    def send_entries(self, peer: str) -> None:
        previous = self.next_index[peer] - 1
        request = AppendRequest(
            term=self.term,
            prev_log_index=previous,
            prev_log_term=self.term_at(previous),
            entries=self.log[previous + 1 :],
            leader_commit=self.commit_index,
        )
        self.tasks.create_task(self.await_append(peer, request))

    async def await_append(self, peer: str, request: AppendRequest) -> None:
        reply = await self.call(peer, "append_entries", request)
        if reply is None:
            return
        self.observe(reply["term"])
        if self.term != request.term:
            return
        if reply["success"]:
            self.match_index[peer] = max(
                self.match_index[peer], request.prev_log_index + len(request.entries)
            )
            self.next_index[peer] = self.match_index[peer] + 1
            self.advance_commit()
        elif self.next_index[peer] == request.prev_log_index + 1:
            self.next_index[peer] = max(reply["conflict_index"], self.match_index[peer] + 1)
            self.send_entries(peer)

    def advance_commit(self) -> None:
        index = sorted([len(self.log) - 1, *self.match_index.values()])[-self.majority]
        if index > self.commit_index and self.term_at(index) == self.term:
            self.commit_index = index

    async def append_entries(self, request: AppendRequest) -> dict:
        self.observe(request.term)
        if request.term < self.term:
            return {"term": self.term, "success": False}
        self.role = Role.FOLLOWER
        self.reset_timer()
        previous = request.prev_log_index
        if previous >= len(self.log) or self.term_at(previous) != request.prev_log_term:
            return {"term": self.term, "success": False, "conflict_index": self.commit_index + 1}
        for index, entry in enumerate(request.entries, previous + 1):
            if index < len(self.log) and self.term_at(index) != entry["term"]:
                del self.log[index:]
            if index == len(self.log):
                self.log.append(entry)
        if request.entries:
            self.save()
        self.commit_index = max(
            self.commit_index, min(request.leader_commit, previous + len(request.entries))
        )
        return {"term": self.term, "success": True}


async def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--address", required=True)
    parser.add_argument("--peers", nargs="*", default=[])
    options = parser.parse_args()
    node, app = Node(options.address, options.peers), FastAPI()
    app.post("/request_vote")(node.request_vote)
    app.post("/append_entries")(node.append_entries)
    app.put("/kv/{key}")(node.put)
    host, _, port = options.address.partition(":")
    server = uvicorn.Server(uvicorn.Config(app, host, int(port), log_level="warning"))
    await asyncio.gather(server.serve(), node.run())


if __name__ == "__main__":
    asyncio.run(main())
