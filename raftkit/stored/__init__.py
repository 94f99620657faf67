"""Old formats."""
