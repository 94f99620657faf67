from raftkit.contract.app_adapter import AppAdapter


class Raft(AppAdapter):
    def argv(self) -> list[str]:
        return ["node.py", "--address", self.address(self.me), "--peers", *map(self.address, self.others)]

    def submit(self, word: str) -> None:
        self.http("PUT", "/kv/k", {"value": word})
