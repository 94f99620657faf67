"""What raftkit knows about MIT's course: the names of its parts and tests in each edition."""
