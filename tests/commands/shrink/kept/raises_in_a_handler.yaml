# IndexError: server 0 raised IndexError: list index out of range in append_entries from S1
#
# So it ends with impls/mutants/raises_in_a_handler.py, shrunk from TestChaos of chaos-1.yaml, seed 1: 9 steps
# → 2, 4 faults → 1, 2 servers → 2, 3.2 s → 1.0 s, 327 events → 177. The reference passes it.
# Again:
#   raftkit test tests/commands/shrink/kept/raises_in_a_handler.yaml --impl impls/mutants/raises_in_a_handler.py --seed 2

part: chaos
title: a drawn scenario

tests:
  TestChaos:
    title: IndexError, shrunk
    servers: 2
    network: steady
    deviations: 0
    background:
      - {disk_error: {servers: 0, for: 11ms}, pause: 620ms..1770ms}
    steps:
      - start_clients: {clients: 1}
      - sleep: 1100ms
