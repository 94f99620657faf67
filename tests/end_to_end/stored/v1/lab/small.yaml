# ElectedWithoutMajority: server 2 leads term 1 without the votes of a majority
#
# So it ends with counts_votes_not_voters.py, shrunk from TestDelays of delays.yaml, seed 1: 61 steps → 24, 2
# faults → 1, 5 servers → 5, 0.9 s → 0.8 s, 319 events → 191. The reference passes it.
# Again:
#   raftkit test small.yaml --impl counts_votes_not_voters.py --seed 1

part: weather
title: elections on a slow network

tests:
  TestDelays:
    title: ElectedWithoutMajority, shrunk
    servers: 5
    network: steady
    deviations: 6
    background:
      - delay: {by: 0ms..300ms}
    steps:
      - {repeat: 23, steps: [{sleep: 37ms}]}
