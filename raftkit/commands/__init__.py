"""The work of the commands with many runs, one package each. Their options and help are in ``raftkit.cli``."""
