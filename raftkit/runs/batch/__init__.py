"""What the commands with many runs share: the pool, seeds, journals, statistics and signatures of failures."""
