class Raft:
    def start(self
