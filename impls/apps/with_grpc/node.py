"""A replicated log with gRPC and threads, which knows nothing of raftkit. This starts the first of three servers:

python node.py 0 127.0.0.1:5000 127.0.0.1:5001 127.0.0.1:5002
"""

import json
import os
import random
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import grpc
import raft_pb2 as pb
import raft_pb2_grpc

HEARTBEAT_SECONDS = 0.11
ELECTION_SECONDS = (0.4, 0.8)
CALL_SECONDS = 3.0


class Node(raft_pb2_grpc.RaftServicer):
    def __init__(self, me: int, addresses: list[str]) -> None:
        self.me = me
        self.peers = {
            peer: raft_pb2_grpc.RaftStub(grpc.insecure_channel(address))
            for peer, address in enumerate(addresses)
            if peer != me
        }
        self.majority = len(addresses) // 2 + 1
        self.lock = threading.Lock()
        self.file = f"node{me}.json"
        self.current_term, self.voted_for, self.log = 0, None, [{"term": 0, "command": ""}]
        if os.path.exists(self.file):
            with open(self.file) as file:
                self.current_term, self.voted_for, self.log = json.load(file)
            self.sync_folder()  # the last process may have ended between its rename and its sync
        self.role = "follower"
        self.commit_index = 0
        self.votes: set[int] = set()
        self.next_index: dict[int, int] = {}
        self.match_index: dict[int, int] = {}
        self.reset_timer()

    def save(self) -> None:
        try:
            with open(f"{self.file}.new", "w") as file:
                file.write(json.dumps([self.current_term, self.voted_for, self.log]))
                file.flush()
                os.fsync(file)
            os.replace(f"{self.file}.new", self.file)
        except OSError:
            os._exit(1)  # gRPC would catch an exception, and the server would go on with unsaved state
        self.sync_folder()

    def sync_folder(self) -> None:
        """Make a rename survive a power loss."""
        try:
            folder = os.open(".", os.O_RDONLY)
            os.fsync(folder)
            os.close(folder)
        except OSError:
            os._exit(1)

    def reset_timer(self) -> None:
        self.deadline = time.monotonic() + random.uniform(*ELECTION_SECONDS)

    def observe(self, term: int) -> None:
        if term > self.current_term:
            if self.role == "leader":
                self.reset_timer()
            self.current_term, self.voted_for, self.role = term, None, "follower"
            self.save()

    def run(self) -> None:
        while True:
            time.sleep(0.02)
            with self.lock:
                if time.monotonic() < self.deadline:
                    continue
                if self.role == "leader":
                    self.replicate()
                else:
                    self.stand()

    # -- elections

    def stand(self) -> None:
        self.current_term += 1
        self.role, self.voted_for, self.votes = "candidate", self.me, set()
        self.save()
        self.reset_timer()
        request = pb.VoteRequest(
            term=self.current_term,
            candidate_id=self.me,
            last_log_index=len(self.log) - 1,
            last_log_term=self.log[-1]["term"],
        )
        self.count_vote(self.me)
        for peer in self.peers:
            threading.Thread(target=self.ask_for_vote, args=(peer, request)).start()

    def ask_for_vote(self, peer: int, request: pb.VoteRequest) -> None:
        try:
            reply = self.peers[peer].RequestVote(request, timeout=CALL_SECONDS)
        except grpc.RpcError:
            return
        with self.lock:
            self.observe(reply.term)
            if reply.vote_granted and self.role == "candidate" and self.current_term == request.term:
                self.count_vote(peer)

    def count_vote(self, voter: int) -> None:
        self.votes.add(voter)
        if len(self.votes) >= self.majority:
            self.role = "leader"
            self.next_index = dict.fromkeys(self.peers, len(self.log))
            self.match_index = dict.fromkeys(self.peers, 0)
            self.replicate()

    def RequestVote(self, request: pb.VoteRequest, context: grpc.ServicerContext) -> pb.VoteReply:
        with self.lock:
            self.observe(request.term)
            own_end = (self.log[-1]["term"], len(self.log) - 1)
            is_up_to_date = (request.last_log_term, request.last_log_index) >= own_end
            is_free = self.voted_for in (None, request.candidate_id)
            granted = request.term == self.current_term and is_free and is_up_to_date
            if granted:
                self.voted_for = request.candidate_id
                self.save()
                self.reset_timer()
            return pb.VoteReply(term=self.current_term, vote_granted=granted)

    # -- the log

    def ServeClient(self, request: pb.ClientRequest, context: grpc.ServicerContext) -> pb.ClientReply:
        with self.lock:
            if self.role != "leader":
                return pb.ClientReply(accepted=False)
            self.log.append({"term": self.current_term, "command": request.request})
            self.save()
            self.advance_commit()
            self.deadline = 0.0  # the next round sends all commands that have come by then
            return pb.ClientReply(accepted=True)

    def replicate(self) -> None:
        self.deadline = time.monotonic() + HEARTBEAT_SECONDS
        for peer in self.peers:
            self.send_entries(peer)

    def send_entries(self, peer: int) -> None:
        previous = self.next_index[peer] - 1
        request = pb.AppendRequest(
            term=self.current_term,
            prev_log_index=previous,
            prev_log_term=self.log[previous]["term"],
            entries=self.log[previous + 1 :],
            leader_commit=self.commit_index,
        )
        threading.Thread(target=self.await_append, args=(peer, request)).start()

    def await_append(self, peer: int, request: pb.AppendRequest) -> None:
        try:
            reply = self.peers[peer].AppendEntries(request, timeout=CALL_SECONDS)
        except grpc.RpcError:
            return
        with self.lock:
            self.observe(reply.term)
            if self.current_term != request.term:
                return
            if reply.success:
                last = request.prev_log_index + len(request.entries)
                self.match_index[peer] = max(self.match_index[peer], last)
                self.next_index[peer] = self.match_index[peer] + 1
                self.advance_commit()
            elif self.next_index[peer] == request.prev_log_index + 1:
                self.next_index[peer] = max(reply.conflict_index, self.match_index[peer] + 1)
                self.send_entries(peer)

    def advance_commit(self) -> None:
        index = sorted([len(self.log) - 1, *self.match_index.values()])[-self.majority]
        if index > self.commit_index and self.log[index]["term"] == self.current_term:
            self.commit_index = index

    def AppendEntries(self, request: pb.AppendRequest, context: grpc.ServicerContext) -> pb.AppendReply:
        with self.lock:
            self.observe(request.term)
            if request.term < self.current_term:
                return pb.AppendReply(term=self.current_term, success=False)
            self.role = "follower"
            self.reset_timer()
            previous = request.prev_log_index
            if previous >= len(self.log) or self.log[previous]["term"] != request.prev_log_term:
                return pb.AppendReply(
                    term=self.current_term, success=False, conflict_index=self.commit_index + 1
                )
            for index, entry in enumerate(request.entries, previous + 1):
                if index < len(self.log) and self.log[index]["term"] != entry.term:
                    del self.log[index:]
                if index == len(self.log):
                    self.log.append({"term": entry.term, "command": entry.command})
            if request.entries:
                self.save()
            last = previous + len(request.entries)
            self.commit_index = max(self.commit_index, min(request.leader_commit, last))
            return pb.AppendReply(term=self.current_term, success=True)


def main() -> None:
    me, addresses = int(sys.argv[1]), sys.argv[2:]
    node = Node(me, addresses)
    server = grpc.server(ThreadPoolExecutor(max_workers=10))
    raft_pb2_grpc.add_RaftServicer_to_server(node, server)
    server.add_insecure_port(addresses[me])
    server.start()
    node.run()


if __name__ == "__main__":
    main()
