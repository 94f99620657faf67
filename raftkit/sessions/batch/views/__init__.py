"""Shows a batch: on the terminal, on a live page, and in the files of ``--json`` and ``--junit``."""
