"""What passing runs have shown: findings, warnings, and how much was checked."""
