# yaml-language-server: $schema=schema.json
# Crashes among the operations on a server's own files. Each change and each sync counts as a save. Except with
# --disk kill, most crashes are power losses. Commands are long, so that most records cross the end of a sector.

part: disk
title: crashes among the operations on files
shared:
  commands:
    parameters: [rounds]
    steps:
      - repeat: rounds
        steps:
          - start: {server: each_alive, command: random_string(400), times: 1..2}
          - sleep: 20ms..100ms
  # Every promise is asked for: all servers restart at once, and go on.
  blackout:
    steps:
      - crash: all
      - restart: crashed
      - check_liveness
  # Only the leader and the victim have the last entry. The victim restarts, and may elect a leader with the third server.
  ask_the_victim:
    parameters: [leader]
    steps:
      - disconnect: leader
      - restart: leader + 1
      - connect: leader + 2
      - sleep: 1200ms                                     # no check: two servers with different logs may need long
      - connect: leader
      - check_liveness

tests:
  TestOneServerDisk:
    title: one server after another crashes between two operations
    source: Raft §5.1, Figure 2
    servers: 3
    must_bite: any
    must_happen: [leader_elected, restarted_with_state]
    background:
      - {crash: {servers: all, when: after_save, nth: 1..12, for: 100ms..250ms}, pause: 10ms..100ms}
    steps:
      - {use: commands, with: {rounds: 200}}
      - heal
      - use: blackout

  TestAllServersDisk:
    title: all servers crash at once, soon after an election or a commit
    source: Raft §5.1, Figure 2
    servers: 3
    must_happen: [leader_elected, restarted_with_state]
    steps:
      - repeat: 6
        steps:
          - check_one_leader
          - {use: commands, with: {rounds: 0..3}}
          - use: blackout

  TestRecoveryDisk:
    title: a server crashes while it saves, while it recovers, and after it has answered again
    source: Raft §5.1, Figure 2
    servers: 3
    must_bite: any
    must_happen: [leader_elected, restarted_with_state]
    steps:
      - repeat: 12
        steps:
          - check_one_leader: {save: leader}
          - disconnect: leader + 2
          - crash: {servers: leader + 1, when: after_save, nth: 1, for: 100ms}
          - start: {server: leader, command: random_string(400)}
          - sleep: 99ms
          - chance: 25%
            steps:
              - crash: {servers: leader + 1, when: after_save, nth: 1..3, for: 50ms}
          - sleep: 400ms                                  # no new command: its sync would cover what was read
          - {use: ask_the_victim, with: {leader: leader}}

  TestTruncationDisk:
    title: an old leader crashes while it cuts its log, and again after it has added to it
    source: Raft §5.3
    servers: 3
    must_bite: any
    must_happen: [leader_cut_off, restarted_with_state]
    steps:
      - for_each: [1, 10, 10, 10, 10, 10]                 # a store with few operations crashes at least once
        as: most
        steps:
          - check_one_leader: {save: old}
          - disconnect: old
          - start: {server: old, command: random_string(400), times: 3..6}
          - agree: {command: random, servers: 2, retry: true}
          - crash: {servers: old, when: after_save, nth: 1..most, for: 400ms}
          - connect: old
          - sleep: 450ms
          - agree: {command: random, servers: all, retry: true}
          - use: blackout

  TestSnapshotsDisk:
    title: servers crash while they write and install snapshots
    source: Raft §7
    servers: 3
    service: snapshotting
    must_bite: any
    must_happen: [snapshot_taken, restarted_with_snapshot]
    steps:
      # Ten commands make a snapshot. The followers save them, and soon afterwards write their snapshots.
      - repeat: 10
        as: round
        steps:
          - check_one_leader: {save: leader}
          - if: round % 3 == 2
            steps: [disconnect: leader + 1]               # it gets the leader's snapshot instead
          - start: {server: leader, command: random_string(100), times: 10}
          - sleep: 0ms..30ms
          - crash: {servers: leader + 1, when: after_save, nth: round % 8 + 1, for: 400ms}
          - connect: leader + 1
          - sleep: 450ms
          - agree: {command: random, servers: all, retry: true}
          - if: round % 3 == 1
            steps: [use: blackout]

  TestFailingDisk:
    title: a write or a sync fails, and the server crashes soon after
    source: Raft §5.1, Figure 2
    servers: 3
    must_bite: any
    must_happen: [leader_elected, restarted_with_state]
    steps:
      - disk_error: {servers: 0, nth: 1..2, for: 2s}      # its term and its vote
      - sleep: 2100ms
      - repeat: 6
        steps:
          - check_one_leader: {save: leader}
          - disconnect: leader + 2
          - disk_error: {servers: leader + 1, nth: 1..2, for: 200ms}
          - start: {server: leader, command: random_string(400)}
          - sleep: 500ms
          - {use: ask_the_victim, with: {leader: leader}}

  TestEachOperationDisk:
    title: a crash before each kind of operation, with each sort of loss
    source: Raft §5.1, §5.3, §7
    draw:
      snapshot_every: [never, 4, 10]
    servers: 3
    snapshot_every: $snapshot_every
    cost: 3
    must_bite: any
    must_happen: [leader_elected, restarted_with_state]
    not_judged_by: [rpc_flood]
    steps:
      # A server that no message has reached has promised nothing, so it can have its first start many times.
      - partition: {shape: isolate, around: 2}
      - crash_at_each_operation: 5s
        steps: [wipe: 2, restart: 2, sleep: 50ms]
      - heal
      # The old leader later cuts its log, or gets a snapshot.
      - crash_at_each_operation: 70s
        steps:
          - for_each: [2, 9]
            as: rounds
            steps:
              - {use: commands, with: {rounds: 3}}
              - partition: {shape: isolate, around: current_leader}
              - {use: commands, with: {rounds: 1}}
              - sleep: 1200ms
              - {use: commands, with: {rounds: rounds}}
              - heal: partition
              - sleep: 300ms
          - restart: all
          - sleep: 1200ms
      - use: blackout

  # What an interrupted operation leaves behind often does harm only when the server writes to that file again, and
  # then restarts before a later snapshot has replaced the file.
  TestSecondAttemptDisk:
    title: a server crashes in an operation, does it again, and restarts
    source: Raft §5.1, §7
    servers: 3
    snapshot_every: 3
    largest_snapshot: 20000
    cost: 3
    must_bite: any
    must_happen: [leader_elected, restarted_with_snapshot]
    not_judged_by: [rpc_flood]
    steps:
      # Only followers crash. The leader's next request shows at once whether they have kept what they acknowledged.
      - check_one_leader: {save: leader}
      - crash_at_each_operation: 30s
        servers: [leader + 1, leader + 2]
        again: true
        steps:
          - repeat: 8
            steps:
              - start: {server: each_alive, command: random}
              - sleep: 100ms
      # The crashes may have left no time for a snapshot.
      - check_liveness: 10s
      - {repeat: 3, steps: [{agree: {command: random, servers: all, retry: true}}]}
      - use: blackout

  TestFullDisk:
    title: a full disk takes a part of a write, and the server writes again and restarts
    source: Raft §5.1, §7
    # Without snapshots, the part is at the end of the log. With one after each entry, it is often in a snapshot.
    draw:
      snapshot_every: [never, 1]
    servers: 3
    snapshot_every: $snapshot_every
    cost: 2
    must_bite: any
    must_happen: [leader_elected, restarted_with_state]
    steps:
      - disk_error: {servers: 0, nth: 1, partial: true, for: 2s}      # its term and its vote
      - sleep: 2100ms
      - for_each: [1, 3, 5]
        as: nth
        steps:
          - check_one_leader: {save: leader}
          - disk_error: {servers: leader + 1, nth: nth, partial: true, for: 400ms}
          - disk_error: {servers: leader + 2, nth: nth + 1, partial: true, for: 400ms}
          - start: {server: leader, command: random_string(400)}
          - sleep: 1s
          - use: blackout
