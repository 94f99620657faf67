"""The terminal, and what a command prints there: the lines of its tests, and its last screen."""
