"""More than one run: ``past/`` repeats stored runs, ``batch/`` makes many, and ``chaos/`` draws their suites."""
