"""The network: links, what becomes of a message, and counters.

It carries bytes between numbered servers. Of Raft it knows the names of its messages, so that a rule can be
aimed at one; it knows nothing of suites, or of where the servers run.

``_message_faults.py`` chooses which messages are late, lost or duplicated.
"""

from raftkit.cluster.network._message_faults import (
    LEARNS_AFTER_MS,
    DeliveryPlan,
    Link,
    LinkCut,
    MessageFilter,
    MessageRule,
    SentMessage,
    Weather,
)
from raftkit.cluster.network._name_translation import Learned, NameTranslator, RequestDecoder
from raftkit.cluster.network._network import Network, RpcCall
from raftkit.cluster.network._tcp import TcpNetwork

__all__ = [
    "LEARNS_AFTER_MS",
    "DeliveryPlan",
    "Learned",
    "Link",
    "LinkCut",
    "MessageFilter",
    "MessageRule",
    "NameTranslator",
    "Network",
    "RequestDecoder",
    "RpcCall",
    "SentMessage",
    "TcpNetwork",
    "Weather",
]
