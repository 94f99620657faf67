# StateMachineSafetyViolated: index 3 was applied with different commands
#
# So it ends with impls/mutants/believes_leader_commit.py, shrunk from TestFlapping2N of tests/end_to_end/broken/2N.yaml,
# seed 2: 86 steps → 23, 1 fault → 1, 5 servers → 4, 9.4 s → 1.8 s, 2,999 events → 439. The reference passes
# it.
# Again:
#   raftkit test tests/commands/shrink/kept/believes_leader_commit.yaml --impl impls/mutants/believes_leader_commit.py --seed 3

part: 2N
title: nemeses

tests:
  TestFlapping2N:
    title: StateMachineSafetyViolated, shrunk
    servers: 4
    network: steady
    deviations: 0
    background:
      - {partition: {shape: minority, around: current_leader, for: 82ms}, pause: 20ms}
    steps:
      - repeat: 11
        steps:
          - start: {server: all, command: random}
          - sleep: 180ms
