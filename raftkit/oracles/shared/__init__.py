"""What the rules share: what is known of a run's calls, how a violation is told, and their base class."""
