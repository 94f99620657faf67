"""Each option of the four commands: the model draws it, or this file says why it has no effect on the ending."""

DRAWN = {
    *("--impl", "--seed", "--seeds", "-n", "-j", "-x", "--for", "--resume", "--last-failed", "--sequential"),
    *("--test-limit", "--total-limit", "--harsh", "--oracles", "--fail-on-warnings", "--isolate"),
    *("--json", "--junit", "-o"),
}
WITHOUT_EFFECT = {
    "It only chooses tests, as the drawn names do.": "-k -run --profile --no-storm",
    "It changes what happens within a run. The ending follows from that run's verdict, which a script stands for.": (
        "--apart --preempt --race --calm --real --clock --clock-factor --disk --cpu-limit --memory-limit "
        "--check-determinism --latency --no-held-calls --replace-persister"
    ),
    "It is --harsh, which is drawn, with another thing that makes the run hard.": "--condition",
    "It is -x, which is drawn, with a count of its own.": "--maxfail",
    "It makes no run.": "--collect-only",
    "It only refuses a command before its first run.": "--schedule",
    "It shapes the suite that chaos draws.": "--servers --workload --nemesis --without --parts --service",
    "It changes only what is shown or kept.": (
        "--quiet --verbose --color --durations --page --keep --archive --trace --log-level"
    ),
    "It changes only where the runs are made.": "--dask",
    "The command then goes on until the user ends it.": "--watch --loop -s",
}
