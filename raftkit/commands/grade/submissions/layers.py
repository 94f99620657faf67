"""Which layer of a submission a test runs: its Raft, or its key/value service. raftkit's own code earns no points."""

from raftkit.contract import has_own_service, locate
from raftkit.errors import ContractError
from raftkit.sessions.batch.plan.spec import PlannedTest


def spec_for(implementation: str, test: PlannedTest) -> str:
    """Return the absolute spec of what a test runs.

    Raises:
        ContractError: The submission lacks that layer.
    """
    location = locate(implementation, service=test.has_clerks)
    service = location.service
    if service is None:
        return implementation
    if not test.has_clerks and service.on_reference:
        raise ContractError("the submission has no Raft", wanted="a file raft.py beside kv.py")
    if not has_own_service(location):
        raise ContractError("the submission has no key/value service", wanted="a file kv.py beside the Raft")
    return location.spec if test.has_clerks else service.raft.spec
