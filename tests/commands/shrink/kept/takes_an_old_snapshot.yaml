# SnapshotWentBack: a snapshot took the service of server 1 back in time
#
# So it ends with impls/mutants/takes_an_old_snapshot.py, shrunk from TestChaos of chaos-3.yaml, seed 3: 9
# steps → 2, 4 faults → 1, 3 servers → 3, 0.9 s → 1.1 s, 681 events → 372. The reference passes it.
# Again:
#   raftkit test tests/commands/shrink/kept/takes_an_old_snapshot.yaml --impl impls/mutants/takes_an_old_snapshot.py --seed 1

part: chaos
title: a drawn scenario

tests:
  TestChaos:
    title: SnapshotWentBack, shrunk
    servers: 3
    service: snapshotting
    deviations: 0
    background:
      - delay: {chance: 22%, by: 20ms..200ms}
    steps:
      - start_clients: {clients: 2}
      - sleep: 1100ms
