"""Before a run: finds its test, refuses what the implementation cannot do, and builds the world and the cluster."""
