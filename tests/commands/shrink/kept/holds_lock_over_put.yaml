# Deadlock: threads of server 0 wait for each other forever
#
# So it ends with impls/mutants/holds_lock_over_put.py, shrunk from TestChaos of chaos-3.yaml, seed 3: 9 steps
# → 2, 4 faults → 1, 3 servers → 3, 9.0 s → 2.0 s, 1,998 events → 404. The reference passes it.
# Again:
#   raftkit test tests/commands/shrink/kept/holds_lock_over_put.yaml --impl impls/mutants/holds_lock_over_put.py --seed 2

part: chaos
title: a drawn scenario

tests:
  TestChaos:
    title: Deadlock, shrunk
    servers: 3
    network: steady
    service: snapshotting
    deviations: 0
    background:
      - delay: {chance: 22%, by: 1ms}
    steps:
      - start_clients: {clients: 2}
      - sleep: 750ms
