"""Results that are kept: the folders of past runs, how one is found, and how it is run again."""
