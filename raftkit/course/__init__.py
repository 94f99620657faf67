"""What raftkit knows about MIT's course: its editions, their names for parts and tests, and how to read a Go lab."""
