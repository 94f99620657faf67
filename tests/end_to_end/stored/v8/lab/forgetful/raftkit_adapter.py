from raftkit.contract.app_adapter import AppAdapter


class Raft(AppAdapter):
    def argv(self) -> list[str]:
        return ["node.py", str(self.me), *map(self.address, self.servers)]

    def submit(self, word: str) -> None:
        self.grpc("ServeClient", request=f"SET k {word}")
