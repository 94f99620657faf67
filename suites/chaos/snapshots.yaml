# yaml-language-server: $schema=../schema.json
# Snapshots that are late, come twice, or are always needed.

part: chaos
title: snapshots
shared:
  # Two messages with entries are late, and the following ones are lost.
  # Both faults are in one line, for the second may have no effect: some leaders go on with a snapshot at once.
  keep_behind:
    parameters: [leader, late]
    steps:
      - {repeat: 1, steps: [{delay: {rpc: append_entries, reply: false, from: leader, to: late, by: 250ms, count: 2}}, {sleep: 115ms}, {drop: {rpc: append_entries, reply: false, from: leader, to: late, for: 300ms}}]}

tests:
  TestEmptyLogChaos:
    title: logs that are wholly in the snapshot, and a candidate that has nothing
    source: Raft §5.4.1, §7
    servers: 3
    service: snapshotting
    must_happen: [snapshot_taken, leader_crashed, snapshot_installed]
    ruled_out_by: [leadership_transferred]        # then the server that crashes leads no more
    steps:
      - check_one_leader: {save: leader}
      - let: {other: leader + 1, empty: leader + 2}
      - disconnect: empty
      # index 9 is the last of the first snapshot: behind it the log is empty
      - repeat: 9
        steps:
          - agree: {command: random, servers: 2, retry: true}
      - sleep: 300ms
      - crash: leader
      - {drop: {rpc: request_vote, reply: false, from: other, for: 4s}}
      - connect: empty
      # it stands, and must not win
      - sleep: 4s
      - check:
          that: current_leader != empty
          text: a server without a single entry leads those that have committed nine
          unless: leadership_transferred
      - heal
      - restart: leader
      - check_liveness

  TestSlowFollowerChaos:
    title: a follower that needs a snapshot, and another, and another
    source: Raft §7
    servers: 3
    service: snapshotting
    must_happen: [snapshot_installed]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - let: {slow: leader + 1}
      - delay: {from: leader, to: slow, by: 50ms..250ms}
      - drop: {rpc: append_entries, reply: false, to: slow, chance: 60%}
      - repeat: 60
        steps:
          - agree: {command: random, servers: majority, retry: true}
      - heal
      - check_liveness

  TestLateSnapshotsChaos:
    title: snapshots are late, and come twice
    source: Raft §7, Figure 13
    servers: 5
    service: staggered
    must_happen: [snapshot_installed]
    background:
      - {partition: {shape: minority, for: 400ms..800ms}, pause: 200ms..500ms}
      - {delay: {rpc: install_snapshot, reply: false, by: 0ms..900ms, chance: 60%, for: 5s}}
      - {duplicate: {rpc: install_snapshot, after: 50ms..900ms, for: 5s}}
    steps:
      - repeat: 120
        steps:
          - start: {server: each_alive, command: random, times: 1..4}
          - sleep: 50ms..120ms
      - heal
      - check_liveness

  TestTwoSnapshotsChaos:
    title: a leader's snapshot arrives as the service hands over an older one
    source: Raft §7
    servers: 5
    service: snapshotting
    must_happen: [snapshot_installed, restarted_with_snapshot]
    steps:
      # the service makes its snapshots at 9, 19, 29, ...: a round begins right before one of them
      - repeat: 8
        steps:
          - agree: {command: random, servers: all, retry: true}
      - repeat: 8
        steps:
          - check_one_leader: {save: leader}
          - let: {late: [leader + 1, leader + 2]}

          # two followers have the next entry, and hear only later that it is committed
          - start: {server: leader, command: random}
          - sleep: 5ms
          - {use: keep_behind, with: {leader: leader, late: late}}

          # meanwhile the leader has compacted away what they lack
          - delay: {rpc: install_snapshot, reply: false, from: leader, to: late, by: 150ms, for: 300ms}
          - start: {server: leader, command: random, times: 18}
          - sleep: 120ms

          # they hear of both at the same moment, and crash
          - freeze: {servers: late, for: 160ms}
          - sleep: 165ms
          - restart: late
          - heal
          - agree: {command: random, servers: all, retry: true}
      - check_liveness

  TestSnapshotAmongEntriesChaos:
    title: a leader's snapshot arrives while older entries are handed to the service
    source: Raft §7
    servers: 3
    service: snapshotting
    must_happen: [snapshot_installed]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 12
        steps:
          - check_one_leader: {save: leader}
          - let: {late: leader + 1}

          # a follower has nine entries, and hears only later that they are committed
          - start: {server: leader, command: random, times: 9}
          - sleep: 5ms
          - {use: keep_behind, with: {leader: leader, late: late}}

          # meanwhile the leader has compacted away what it lacks
          - delay: {rpc: install_snapshot, reply: false, from: leader, to: late, by: 150ms, for: 300ms}
          - start: {server: leader, command: random, times: 18}
          - sleep: 120ms

          # it hears of both at the same moment
          - freeze: {servers: late, for: 160ms}
          - sleep: 200ms
          - heal
          - agree: {command: random, servers: all, retry: true}
      - check_liveness

  TestEntriesBelowSnapshotChaos:
    title: entries arrive that a snapshot covers already
    source: Raft §5.3, §7
    servers: 5
    service: staggered
    must_happen: [snapshot_taken]
    background:
      - {duplicate: {rpc: append_entries, chance: 60%, after: 100ms..1500ms, for: 5s}}
      - {delay: {rpc: append_entries, reply: false, chance: 20%, by: 100ms..700ms, for: 5s}}
      - {partition: {shape: isolate, around: current_leader, for: 600ms..1s}, pause: 2s..4s}
    steps:
      - repeat: 150
        steps:
          - start: {server: each_alive, command: random, times: 1..4}
          - sleep: 20ms..100ms
      - heal
      - check_liveness

  TestEntriesBehindSnapshotChaos:
    title: a snapshot arrives after the entries that follow it
    source: Raft §7, Figure 13, rule 6
    servers: 3
    service: snapshotting
    must_happen: [snapshot_taken, commands_in_flight]
    must_bite: any            # where entries are sent again in time, nobody needs a snapshot that could be late
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 5
        steps:
          - check_one_leader: {save: leader}
          - let: {follower: leader + 1, other: leader + 2}

          # ten entries, and then five: they are long on their way to one follower, and the other's answer for the five is
          # longer on its way than that for the ten
          - delay: {rpc: append_entries, reply: false, from: leader, to: follower, by: 500ms, count: 3}
          - delay: {rpc: append_entries, reply: true, from: other, to: leader, by: 165ms, for: 115ms}
          - start: {server: leader, command: random, times: 10}
          - sleep: 115ms
          - delay: {rpc: append_entries, reply: true, from: other, to: leader, by: 1500ms, for: 800ms}
          - start: {server: leader, command: random, times: 5}

          # the ten commit, and the leader compacts them away: what seems to be missing is a snapshot
          - delay: {rpc: install_snapshot, reply: false, from: leader, to: follower, by: 450ms, for: 1s}
          - sleep: 265ms

          # it arrives after all fifteen, and before the follower hears of anything else
          - delay: {rpc: append_entries, reply: false, from: leader, to: follower, by: 1500ms, for: 470ms}
          - sleep: 2s
          - heal
          - agree: {command: random, servers: all, retry: true}
      - check_liveness

  TestDivergentLogAndSnapshotChaos:
    title: a snapshot replaces entries that were never committed
    source: Raft §7, Figure 13, rule 7
    servers: 5
    service: snapshotting
    must_happen: [entry_overwritten, snapshot_installed]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 3
        steps:
          - check_one_leader: {save: leader}
          - disconnect: leader
          - start:
              server: leader
              command: random
              times: 25
              expect: {accepted: true}
              unless: leadership_transferred
          - repeat: 21
            steps:
              - agree: {command: random, servers: n - 1, retry: true}
          - connect: leader
          - agree: {command: random, servers: all, retry: true}
      - check_liveness

  TestCrashesAmongSnapshotsChaos:
    title: servers crash while snapshots are late and come twice
    source: Raft §7
    servers: 5
    service: staggered
    must_happen: [snapshot_installed, restarted_with_snapshot]
    background:
      - {partition: {shape: minority, for: 400ms..800ms}, pause: 200ms..500ms}
      - {duplicate: {rpc: install_snapshot, after: 50ms..900ms, for: 5s}}
      - {crash: {servers: all, when: after_save, nth: 1..15, for: 300ms..800ms}, pause: 100ms..500ms}
    steps:
      - repeat: 120
        steps:
          - start: {server: each_alive, command: random, times: 1..4}
          - sleep: 50ms..120ms
      - heal
      - restart: crashed
      - check_liveness

  TestEmptyLogAfterRestartChaos:
    title: a server restarts with only a snapshot, and a candidate has nothing
    source: Raft §5.4.1, §7
    servers: 3
    service: snapshotting
    must_happen: [snapshot_taken, restarted_with_snapshot]
    steps:
      # The variant of TestEmptyLogChaos for leadership transfer: it does not matter which server leads.
      - crash: 2
      - repeat: 9
        steps:
          - agree: {command: random, servers: 2, retry: true}
      - sleep: 300ms
      - crash: [0, 1]
      - restart: 2
      - repeat: 20          # server 1 restarts before its election timer ends
        steps:
          - {if: current_leader == none, steps: [{restart: 1}, {sleep: 120ms}]}
      - check:
          that: current_leader != 2
          text: a server without a single entry leads those that have committed nine
      - restart: all
      - check_liveness

  TestSnapshotNotSavedChaos:
    title: the save of a snapshot fails, and the server restarts later
    source: Raft §7, Figure 13
    servers: 3
    service: snapshotting
    must_happen: [snapshot_taken, restarted_with_snapshot]
    must_bite: any
    steps:
      # A server may crash on the error, or go on with its whole log. Which save is the snapshot's depends on the
      # implementation, so each round lets a later one fail.
      - repeat: 3
        as: nth
        from: 1
        steps:
          # Its own snapshot: the service makes them at 9, 19, 29, ...
          - agree: {command: random, servers: all, retry: true, save: last}
          - repeat: 9
            steps:
              - if: last % 10 != 8
                steps: [{agree: {command: random, servers: all, retry: true, save: last}}]
          - sleep: 300ms
          - disk_error: {servers: all, nth: nth}
          - start: {server: all, command: random}
          - sleep: 500ms
          - heal
          - agree: {command: random, servers: all, retry: true}
          - restart: all
          - agree: {command: random, servers: all, retry: true}

          # The snapshot of its leader.
          - check_one_leader: {save: leader}
          - crash: leader + 1
          - repeat: 11
            steps:
              - agree: {command: random, servers: 2, retry: true}
          - restart: leader + 1
          - disk_error: {servers: leader + 1, nth: nth}
          - sleep: 500ms
          - heal
          - agree: {command: random, servers: all, retry: true}
          - restart: leader + 1
      - check_liveness
