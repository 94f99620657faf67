# NothingCommits: all faults are over, and index 14, which the leader of term 1 accepted, does not commit
# within 5.000s
#
# So it ends with impls/mutants/next_index_only_grows.py, shrunk from TestChaos of chaos-1.yaml, seed 1: 9
# steps → 4, 4 faults → 1, 2 servers → 2, 11.2 s → 5.8 s, 1,486 events → 570. The reference passes it.
# Again:
#   raftkit test tests/commands/shrink/kept/next_index_only_grows.yaml --impl impls/mutants/next_index_only_grows.py --seed 1

part: chaos
title: a drawn scenario

tests:
  TestChaos:
    title: NothingCommits, shrunk
    servers: 2
    network: steady
    deviations: 0
    background:
      - {disk_error: {servers: 1}, pause: 620ms}
    steps:
      - start_clients: {clients: 1}
      - sleep: 750ms
      - heal
      - check_liveness
