"""During a run: all that watches or steers it without being a step of its test.

``instrument.py`` has the interface, and ``choose.py`` says which run gets which instruments.
"""
