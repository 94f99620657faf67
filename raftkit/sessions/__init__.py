"""More than one run: ``saved/`` repeats stored runs, ``batch/`` makes many, and ``chaos/`` draws their suites."""
