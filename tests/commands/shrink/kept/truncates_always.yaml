# AcknowledgedEntryLost: server 1 has lost index 12, which it had acknowledged in term 1
#
# So it ends with impls/mutants/truncates_always.py, shrunk from TestChaos of chaos-2.yaml, seed 2: 7 steps →
# 2, 4 faults → 1, 5 servers → 3, 0.9 s → 0.9 s, 465 events → 410. The reference passes it.
# Again:
#   raftkit test tests/commands/shrink/kept/truncates_always.yaml --impl impls/mutants/truncates_always.py --seed 1

part: chaos
title: a drawn scenario

tests:
  TestChaos:
    title: AcknowledgedEntryLost, shrunk
    servers: 3
    network: steady
    deviations: 0
    background:
      - delay: {chance: 16%, by: 20ms}
    steps:
      - start_workload: {clients: 1, keys: 1}
      - sleep: 990ms
