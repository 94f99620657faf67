"""Many seeds on all cores: what fails, how often, and how certain that rate is.

A stress run is a folder with its spec, a journal with one line for each run, and the traces of some failures. All else
can be computed from the journal, so Ctrl-C, a kill or a power cut loses only the runs under way.
"""
