"""Child processes: how they are spoken to, measured, watched and ended, and what is left to read of one that died."""
