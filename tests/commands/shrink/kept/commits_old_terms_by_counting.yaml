# CommittedOldTerm: the leader of term 2 commits index 17, of term 1, by counting
#
# So it ends with impls/mutants/commits_old_terms_by_counting.py, shrunk from TestChaos of
# chaos-3.yaml, seed 3: 9 steps → 2, 4 faults → 2, 5 servers → 3, 2.6 s → 2.0 s, 1,539
# events → 584. The reference passes it.
# Again:
#   raftkit test tests/commands/shrink/kept/commits_old_terms_by_counting.yaml --impl impls/mutants/commits_old_terms_by_counting.py --seed 1

part: chaos
title: a drawn scenario

tests:
  TestChaos:
    title: CommittedOldTerm, shrunk
    servers: 3
    network: steady
    deviations: 25
    schedule: 2
    background:
      - {partition: isolate, pause: 1400ms}
      - delay: {chance: 22%, by: 20ms..200ms}
    steps:
      - start_clients: {clients: 1}
      - sleep: 1800ms
