"""Reads and changes of members count only if a class has exactly the contract's methods."""

import pytest

from raftkit.contract import check_interface, optional_parts
from raftkit.errors import ContractError
from raftkit.model import ChangeRule, InForce, OptionalParts

LAB = {
    "__init__": lambda self, peers, me, persister, apply_ch: None,
    "start": lambda self, command: None,
    "get_state": lambda self: None,
    "kill": lambda self: None,
}
READS = {"read_index": lambda self: None}
CHANGES = {
    "__init__": lambda self, peers, me, persister, apply_ch, voters: None,
    "change_members": lambda self, voters, learners: False,
    "get_members": lambda self: None,
}


@pytest.mark.parametrize(
    ("attributes", "parts"),
    [
        ({}, OptionalParts()),
        (
            {"read_index": lambda self, args: None, "transfer_leadership": lambda self, args: 1},
            OptionalParts(),
        ),
        ({"lease_drift": "any", "changes": [], "has_learners": 3, "read_index": 7}, OptionalParts()),
        (READS, OptionalParts(reads=True)),
        (READS | {"lease_drift": 0.1}, OptionalParts(reads=True, lease_drift_ppm=100_000)),
        ({"transfer_leadership": lambda self, to: None}, OptionalParts(transfers=True)),
        (CHANGES, OptionalParts(changes=ChangeRule.SINGLE)),
        (
            CHANGES | {"changes": "joint", "in_force": "applied", "has_learners": True},
            OptionalParts(changes=ChangeRule.JOINT, in_force=InForce.APPLIED, has_learners=True),
        ),
    ],
)
def test_the_parts_follow_from_methods_and_attributes(attributes, parts):
    cls = type("Raft", (), LAB | attributes)
    check_interface(cls, file="raft.py")
    assert optional_parts(cls) == parts


@pytest.mark.parametrize(
    ("attributes", "message"),
    [
        (READS | {"lease_drift": 10}, "lease_drift has a wrong value"),
        (READS | {"lease_drift": True}, "lease_drift has a wrong value"),
        (READS | {"lease_drift": float("nan")}, "lease_drift has a wrong value"),
        (CHANGES | {"changes": "both"}, "changes has a wrong value"),
        (CHANGES | {"in_force": None}, "in_force has a wrong value"),
        (CHANGES | {"has_learners": "yes"}, "has_learners has a wrong value"),
        (CHANGES | {"get_members": None}, "no method get_members"),
        (CHANGES | LAB, "unexpected keyword argument 'voters'"),
    ],
)
def test_a_wrong_declaration_is_refused(attributes, message):
    with pytest.raises(ContractError, match=message):
        check_interface(type("Raft", (), LAB | attributes), file="raft.py")
