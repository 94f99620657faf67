"""What was handed in: the class as its course system delivers it, and each person's files, ready to be run."""
