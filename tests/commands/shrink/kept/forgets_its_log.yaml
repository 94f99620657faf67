# LeaderCompletenessViolated: the leader of term 2 lacks the committed entry at index 1
#
# So it ends with impls/mutants/forgets_its_log.py, shrunk from TestChaos of chaos-1.yaml, seed 1: 9 steps →
# 2, 4 faults → 1, 2 servers → 2, 3.2 s → 2.7 s, 332 events → 932. The reference passes it.
# Again:
#   raftkit test tests/commands/shrink/kept/forgets_its_log.yaml --impl impls/mutants/forgets_its_log.py --seed 3

part: chaos
title: a drawn scenario

tests:
  TestChaos:
    title: LeaderCompletenessViolated, shrunk
    servers: 2
    network: steady
    deviations: 0
    background:
      - {disk_error: {servers: 0..1, for: 75ms}, pause: 620ms}
    steps:
      - start_clients: {clients: 1}
      - sleep: 3400ms
