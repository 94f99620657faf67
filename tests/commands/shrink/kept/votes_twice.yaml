# VotedTwice: server 1 voted twice in term 1
#
# So it ends with impls/mutants/votes_twice.py, shrunk from TestChaos of chaos-2.yaml, seed 2: 7 steps → 2, 4
# faults → 1, 5 servers → 2, 6.5 s → 0.6 s, 7,207 events → 70. The reference passes it.
# Again:
#   raftkit test tests/commands/shrink/kept/votes_twice.yaml --impl impls/mutants/votes_twice.py --seed 1

part: chaos
title: a drawn scenario

tests:
  TestChaos:
    title: VotedTwice, shrunk
    servers: 2
    network: steady
    deviations: 0
    background:
      - delay: {by: 1ms}
    steps:
      - start_workload: {clients: 1, keys: 1}
      - sleep: 1ms
