# CommittedOldTerm: the leader of term 4 commits index 26, of term 1, by counting
#
# So it ends with impls/mutants/commits_old_terms_by_counting.py, shrunk from TestChaos,
# seed 3: 9 steps → 2, 4 faults → 2, 875 events → 717. The reference passes it.
# Again:
#   raftkit test tests/commands/shrink/kept/commits_old_terms_by_counting.yaml --impl impls/mutants/commits_old_terms_by_counting.py --seed 3

part: chaos
title: a random scenario

tests:
  TestChaos:
    title: CommittedOldTerm, shrunk
    servers: 3
    network: steady
    deviations: 0
    schedule: 10
    background:
      - {partition: {shape: isolate, for: 580ms..2130ms}, pause: 1400ms}
      - delay: {chance: 22%, by: 100ms}
    steps:
      - start_clients: {clients: 1}
      - sleep: 3200ms
