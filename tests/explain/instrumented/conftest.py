collect_ignore = ["short.yaml"]  # raftkit's plugin would run it as a suite; here its tests are inputs
