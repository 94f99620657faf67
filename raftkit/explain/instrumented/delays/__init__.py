"""Rules about steps that only cost time. They can explain a standstill, and say nothing of a run that passes."""
