# AppliedOutOfOrder: server 0 left a gap: index 6 after index 0
#
# So it ends with impls/mutants/remembers_what_it_applied.py, shrunk from TestChaos of chaos-1.yaml, seed 1: 9
# steps → 2, 4 faults → 1, 2 servers → 1, 3.2 s → 1.2 s, 379 events → 87. The reference passes it.
# Again:
#   raftkit test tests/commands/shrink/kept/remembers_what_it_applied.yaml --impl impls/mutants/remembers_what_it_applied.py --seed 1

part: chaos
title: a drawn scenario

tests:
  TestChaos:
    title: AppliedOutOfOrder, shrunk
    servers: 1
    network: steady
    deviations: 0
    background:
      - {disk_error: {servers: 0, for: 5ms}, pause: 620ms..1770ms}
    steps:
      - start_clients: {clients: 1}
      - sleep: 1700ms
