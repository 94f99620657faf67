"""During a run: all that watches or steers it, such as a debugger, without being a step of its test."""
