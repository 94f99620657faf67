"""No field has the role. One flag says whether the server leads, and another whether it asks for votes."""

from reference import CANDIDATE, FOLLOWER, LEADER
from reference import Raft as Reference


class Raft(Reference):
    @property
    def role(self) -> str:
        return LEADER if self.is_leader else CANDIDATE if self.is_asking else FOLLOWER

    @role.setter
    def role(self, new: str) -> None:
        self.is_leader, self.is_asking = new == LEADER, new == CANDIDATE
