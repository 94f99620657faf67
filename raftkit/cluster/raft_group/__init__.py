"""A Raft group on a cluster: its services, what they have applied, and the checks of the lab's tester."""
