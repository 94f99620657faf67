from stored_labs import lab, raftkit, release, said, same_go  # noqa: F401

collect_ignore = [f"v{number}" for number in range(1, 13)]  # their suites are data
