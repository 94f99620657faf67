"""What passing runs have shown: findings, remarks, and how much was checked."""
