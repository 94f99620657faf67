"""The zoo: Rafts with known bugs, and how many seeds each suite needs to convict them.

A *mutant* is an implementation with one thing wrong; its file says what, which rule that breaks, and
which suites notice. A *column* is a way to test: the lab's suites with the lab's own checks, the same
with every oracle, scenarios with more faults. The *kill matrix* holds, for each mutant and column, the
first seed that convicts. It measures raftkit, and not the mutants: a surviving mutant shows what no
oracle sees, or what no suite provokes.

The package runs tests through the runner; it knows neither the kernel nor the events.
"""
