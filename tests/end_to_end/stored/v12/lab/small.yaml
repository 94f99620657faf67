# ElectedWithoutMajority: server 0 leads term 1 without the votes of a majority
#
# counts_votes_not_voters.py fails this test. The test was shrunk from TestDelays of delays.yaml, seed 2: 61
# steps → 59, 2 faults → 1, 5 servers → 5, 0.9 s → 0.8 s, 313 events → 308. raftkit's own Raft passes it.
# To repeat the failure:
#   raftkit test small.yaml --impl counts_votes_not_voters.py --seed 2

part: weather
title: elections on a slow network

tests:
  TestDelays:
    title: ElectedWithoutMajority, shrunk
    servers: 5
    network: steady
    deviations: 5
    schedule: 9
    background:
      - delay: {by: 0ms..300ms}
    steps:
      - repeat: 29
        steps:
          - start: {server: all, command: random}
          - sleep: 27ms
