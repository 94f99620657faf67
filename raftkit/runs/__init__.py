"""What outlasts one run: ``past/`` finds and repeats stored runs, and ``batch/`` makes many runs."""
