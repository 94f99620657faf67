"""What is stored to repeat a run: its recipe, and the source that was tested.

``tested_source.py`` says which files count as that source. For Go, it asks ``raftkit/worlds/go/_source.py``.
``one_version.py`` keeps a session to that source, and to its suites.
"""
