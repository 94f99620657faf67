# yaml-language-server: $schema=schema.json
# A server crashes right after each kind of save, and must go on from exactly these bytes. The course's tester crashes
# servers between its steps, when a wrong save has long been replaced. A hunt of `raftkit gotest` runs these tests, too.
#
# No step restarts a server, so that a run without these crashes shows whether a failure needs one.

part: saves
title: a crash after each kind of save
shared:
  commands:
    parameters: [rounds]
    steps:
      - repeat: rounds
        steps:
          - start: {server: each_alive, command: random, times: 2}
          - sleep: 20ms..100ms
  # The old leader later cuts its log, or gets a snapshot. It then takes enough entries for a snapshot of its own.
  replace_the_leader:
    parameters: [rounds]
    steps:
      - sleep: 1s
      - partition: {shape: isolate, around: current_leader}
      - {use: commands, with: {rounds: 2}}
      - sleep: 1200ms
      - {use: commands, with: {rounds: rounds}}
      - heal: partition
      - sleep: 500ms
      - {use: commands, with: {rounds: rounds}}

tests:
  TestCrashAfterEachSave:
    title: a server crashes after each kind of save
    source: Raft §5.1, Figure 2
    servers: 3
    must_bite: any
    must_happen: [leader_elected]
    not_judged_by: [rpc_flood]
    steps:
      - crash_at_each_operation: 70s
        after: true
        steps:
          - repeat: 2
            steps: [{use: replace_the_leader, with: {rounds: 1..2}}]
      - check_liveness

  TestCrashAfterEachSnapshot:
    title: a server that takes snapshots crashes after each kind of save
    source: Raft §7, Figure 13
    servers: 3
    service: snapshotting
    must_bite: any
    must_happen: [leader_elected]
    not_judged_by: [rpc_flood]
    steps:
      - crash_at_each_operation: 70s
        after: true
        steps:
          - repeat: 2
            steps: [{use: replace_the_leader, with: {rounds: 7}}]
      - check_liveness
