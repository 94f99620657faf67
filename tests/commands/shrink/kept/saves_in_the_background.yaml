# AnsweredBeforeSaving: server 1 acknowledged index 1 without saving its log
#
# So it ends with impls/mutants/saves_in_the_background.py, shrunk from TestChaos of chaos-1.yaml, seed 1: 9
# steps → 2, 4 faults → 1, 2 servers → 2, 3.2 s → 1.0 s, 320 events → 59. The reference passes it.
# Again:
#   raftkit test tests/commands/shrink/kept/saves_in_the_background.yaml --impl impls/mutants/saves_in_the_background.py --seed 1

part: chaos
title: a drawn scenario

tests:
  TestChaos:
    title: AnsweredBeforeSaving, shrunk
    servers: 2
    network: steady
    deviations: 0
    background:
      - {disk_error: {servers: 1}, pause: 620ms}
    steps:
      - start_clients: {clients: 1}
      - sleep: 750ms
