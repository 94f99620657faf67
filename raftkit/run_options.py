"""What the options of a run are for, in the words of every help text: raftkit's own and pytest's."""

RUN_OPTIONS = {
    "--impl": "The Raft to test: a Python file, FILE:CLASS, a Python module, a folder, a Go lab, a program, "
    "or a name from raftkit's folder impls/. Default: the Raft in the current folder. If that "
    "folder has no Raft, raftkit tests its reference.",
    "--seed": "The seed of the run. The same seed repeats a run exactly. Default: random.",
    "--seeds": "Run every test with each of these seeds, such as 1..50 or 1,2,5.",
    "--test-limit": "The longest virtual time that one test may take.",
    "--total-limit": "The longest virtual time that all tests with the same seed may take together.",
    "--cpu-limit": "The longest processor time that one test may take.",
    "--memory-limit": "How much memory one test may use.",
    "--isolate": "Run the implementation in an isolated process, for code that you do not trust.",
    "--apart": "Do not let servers share memory. With --isolate, each server has its own process.",
    "--oracles": "Which checks to use: all, or lab (only the checks that the lab's tests make).",
    "--preempt": "Let raftkit interrupt threads after any line of code.",
    "--race": "Find data races between threads. This option also turns on --preempt.",
    "--fail-on-remarks": "Count a test with remarks as failed. A remark is a warning, for example about behaviour that "
    "passes the lab's tests although the lab's instructions forbid it.",
    "--clock": "Which clock to use: virtual or real. Use real for a Go lab that has a loop that never waits. "
    "Runs on the real clock cannot be repeated.",
    "--clock-factor": "Let the servers' clocks run N times as fast, for a Raft whose election timeouts are longer "
    "than about a second.",
    "--schedule": "The version of the rules that turn a seed into a run. Use 1 to repeat runs of an older raftkit.",
    "--check-determinism": "Run every test twice and compare the traces.",
}
