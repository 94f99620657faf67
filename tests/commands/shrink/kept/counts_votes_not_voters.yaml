# ElectedWithoutMajority: server 0 leads term 1 without the votes of a majority
#
# So it ends with impls/mutants/counts_votes_not_voters.py, shrunk from TestDelays2N of tests/end_to_end/broken/2N.yaml,
# seed 1: 126 steps → 18, 2 faults → 1, 5 servers → 5, 4.7 s → 0.7 s, 2,474 events → 104. The reference passes
# it.
# Again:
#   raftkit test tests/commands/shrink/kept/counts_votes_not_voters.yaml --impl impls/mutants/counts_votes_not_voters.py --seed 2

part: 2N
title: nemeses

tests:
  TestDelays2N:
    title: ElectedWithoutMajority, shrunk
    servers: 5
    network: steady
    deviations: 6
    background:
      - delay: {by: 0ms..300ms}
    steps:
      - {repeat: 17, steps: [{sleep: 42ms}]}
