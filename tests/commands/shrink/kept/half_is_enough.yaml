# CommittedWithoutMajority: the leader of term 1 commits index 1 without a majority
#
# So it ends with impls/mutants/half_is_enough.py, shrunk from TestChaos of chaos-1.yaml, seed 1: 9 steps → 2,
# 4 faults → 0, 2 servers → 2, 0.6 s → 0.6 s, 77 events → 51. The reference passes it.
# Again:
#   raftkit test tests/commands/shrink/kept/half_is_enough.yaml --impl impls/mutants/half_is_enough.py --seed 1

part: chaos
title: a drawn scenario

tests:
  TestChaos:
    title: CommittedWithoutMajority, shrunk
    servers: 2
    network: steady
    deviations: 0
    steps:
      - start_clients: {clients: 2}
      - sleep: 620ms
