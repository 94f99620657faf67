# yaml-language-server: $schema=schema.json
# Reads that bypass the log. The oracle fresh_reads checks every answer, so most tests only arrange a moment at which
# a wrong Raft would answer with old state. A correct Raft may refuse such a read, or let it wait.
# "thesis" is Ongaro's dissertation, "Consensus: Bridging Theory and Practice".

part: reads
title: reads that bypass the log
shared:
  # Give a command to the first new leader among `others`.
  write:
    parameters: [others]
    steps:
      - attempts: 1000
        pause: 10ms
        or_fail: the majority has elected no leader within 10 s
        steps:
          - start: {server: others, command: random, save_accepted: accepted}
          - next_attempt_if: not accepted
  # A lease may end at any moment, and a commit may take a heartbeat: ask early, and late.
  read_often:
    parameters: [old]
    steps:
      - for_each: [3ms, 3ms, 6ms, 12ms, 25ms, 50ms, 100ms, 200ms]
        as: pause
        steps:
          - sleep: pause
          - read: old
  write_and_read:
    parameters: [old, others]
    steps:
      - {use: write, with: {others: others}}
      - {use: read_often, with: {old: old}}
  # The old leader hears late of its successor. A Raft may also ignore a transfer: then an election follows.
  read_after_transfer:
    parameters: [old]
    steps:
      - drop: {to: old, reply: false}
      - delay: {to: old, reply: true, by: 100ms}
      - background: 1
        steps:
          - sleep: 600ms
          - partition: {shape: isolate, around: old}
      - {use: write_and_read, with: {old: old, others: [old + 1, old + 2]}}
      - wait_for_background
  calm:
    steps:
      - heal
      - restart: crashed
      - check_liveness
  storm:
    steps:
      - start_workload: {clients: 4, gets: read_index}
      - sleep: 5s
      - use: calm
      - check_linearizable
      - check_reads

tests:
  TestReadWithoutWrites:
    title: reads are served when no command comes
    source: thesis §6.4
    servers: 3
    must_happen: [read_allowed, leader_crashed, restarted_with_state]
    steps:
      - check_reads
      - agree: {command: random, servers: all, retry: true}
      - check_reads
      - check_one_leader: {save: leader}
      - crash: leader
      - check_reads
      - restart: all
      - check_reads

  TestReadAtOldLeader:
    title: a leader that is cut off allows no old read
    source: thesis §6.4, step 3
    servers: 3
    must_happen: [read_allowed, read_at_old_leader]
    steps:
      - repeat: 4
        steps:
          - use: calm
          - check_one_leader: {save: old}
          - read: {server: old, wait: 200ms}
          - partition: {shape: isolate, around: old}
          - {use: write_and_read, with: {old: old, others: [old + 1, old + 2]}}
      - use: calm
      - check_reads

  TestReadAtNewLeader:
    title: a new leader does not know yet what is committed
    source: thesis §6.4, step 1
    servers: 3
    must_bite: any
    must_happen: [read_at_new_leader]
    steps:
      - repeat: 4
        as: round
        steps:
          - use: calm
          - check_one_leader: {save: old}
          # The followers get the command, but not the news of its commit.
          - delay: {to: old, by: 200ms}
          - start: {server: old, command: random}
          - sleep: 150ms
          - drop: {from: old}
          - sleep: 250ms
          - crash: old
          - if: round == 3
            steps:
              - restart: alive
          - heal
          # Heartbeats may overtake the new leader's first entry.
          - delay: {rpc: append_entries, reply: false, by: 20ms..200ms}
          - attempts: 500
            pause: 20ms
            or_fail: the majority has elected no leader within 10 s
            steps:
              - next_attempt_if: current_leader == none
          - repeat: 12
            steps:
              - read: alive
              - sleep: 15ms
          - heal
          - check_reads

  TestReadAtSingleServer:
    title: a single server restarts
    source: thesis §6.4, step 1
    servers: 1
    must_happen: [read_allowed, restarted_with_state]
    steps:
      - repeat: 3
        steps:
          - agree: {command: random, servers: 1, retry: true}
          - restart: all
          - repeat: 50
            steps:
              - read: 0
              - sleep: 1ms..40ms
          - check_reads

  TestReadAfterOldAnswers:
    title: answers to old heartbeats arrive during a read
    source: thesis §6.4, step 3
    servers: 3
    must_bite: any
    must_happen: [read_at_old_leader]
    steps:
      # The leader stands still, so that no check of its quorum ends its term before the answers come.
      - repeat: 4
        steps:
          - use: calm
          - sleep: 0ms..500ms
          - check_one_leader: {save: old}
          - delay: {to: old, reply: true, by: 4s, for: 150ms}
          - read: old
          - sleep: 130ms
          - drop: {around: old}
          - freeze: {servers: old, for: 3800ms}
          - let: {thaw: now + 3800ms}
          - {use: write, with: {others: [old + 1, old + 2]}}
          - if: now < thaw
            steps:
              - sleep: thaw - now
          - {use: read_often, with: {old: old}}
      - use: calm
      - check_reads

  TestReadAfterLateAnswers:
    title: a leader is cut off, and its late answers keep coming
    source: thesis §6.4, step 3
    servers: 3
    must_bite: any
    must_happen: [read_at_old_leader]
    steps:
      - repeat: 3
        steps:
          - use: calm
          - check_one_leader: {save: old}
          - delay: {to: old, reply: true, by: 0ms..1500ms, chance: 60%}
          - repeat: 20
            steps:
              - read: old
              - sleep: 50ms
          - drop: {around: old}
          - {use: write_and_read, with: {old: old, others: [old + 1, old + 2]}}
      - use: calm
      - check_reads

  TestReadInMinority:
    title: a leader keeps one follower of four
    source: thesis §6.4, step 3
    servers: 5
    must_happen: [read_at_old_leader]
    steps:
      - repeat: 3
        steps:
          - use: calm
          - check_one_leader: {save: old}
          - let: {others: [old + 2, old + 3, old + 4]}
          - cut: {from: [old, old + 1], to: others}
          - {use: write_and_read, with: {old: [old, old + 1], others: others}}
      - use: calm
      - check_reads

  TestReadWithLearners:
    title: a leader keeps only its learners
    source: thesis §4.2.1, §6.4
    servers: 5
    voters: [0, 1, 2]
    needs: [learners]
    must_happen: [read_at_old_leader]
    steps:
      - change_members: {voters: [0, 1, 2], learners: [3, 4]}
      - repeat: 3
        steps:
          - use: calm
          - check_one_leader: {save: old}
          - let: {others: [(old % 3 + 1) % 3, (old % 3 + 2) % 3]}
          - cut: {from: [old, 3, 4], to: others}
          - {use: write_and_read, with: {old: [old, 3], others: others}}
      - use: calm
      - check_reads

  TestReadAfterPause:
    title: a leader stands still for an election
    source: thesis §6.4.1
    servers: 3
    must_bite: any
    must_happen: [read_at_old_leader]
    steps:
      - repeat: 4
        as: round
        steps:
          - use: calm
          - check_one_leader: {save: old}
          - freeze: old
          # Without the partition, the new leader's messages wait for the old leader, as the read does.
          - if: round > 0
            steps:
              - partition: {shape: isolate, around: old}
          - {use: write, with: {others: [old + 1, old + 2]}}
          - sleep: 300ms
          - read: old
          - sleep: 1ms
          - heal: freeze
          - {use: read_often, with: {old: old}}
      - use: calm
      - check_reads

  TestReadAtFollower:
    title: a follower lags behind, and gets a snapshot
    source: thesis §6.4
    servers: 3
    service: snapshotting
    must_happen: [read_allowed, caught_up, restarted_with_snapshot]
    steps:
      - use: calm
      - check_one_leader: {save: leader}
      - delay: {from: leader, to: leader + 1, reply: false, by: 100ms, for: 1s}
      - repeat: 12
        steps:
          - start: {server: leader, command: random}
          - sleep: 20ms
          - read: all
      - disconnect: leader + 1
      - repeat: 12
        steps:
          - agree: {command: random, servers: 2, retry: true}
          - read: all
      - connect: all
      - {use: read_often, with: {old: all}}
      - use: calm
      - check_reads
      - restart: all
      - check_reads

  TestReadAfterTransfer:
    title: a leader does not learn that its transfer has succeeded
    source: thesis §3.10, §6.4.1
    servers: 3
    must_bite: any
    must_happen: [read_at_old_leader]
    steps:
      - repeat: 3
        steps:
          - use: calm
          - check_one_leader: {save: old}
          # The first read of a term may go through the log.
          - read: {server: old, wait: 200ms}
          - transfer_leadership: {server: old, to: old + 1}
          - {use: read_after_transfer, with: {old: old}}
      - use: calm
      - check_reads

  TestReadRepeatedByFollower:
    title: a follower's request for a read comes again, with a late answer to its round
    source: thesis §6.4, step 3
    servers: 3
    must_bite: any
    must_happen: [read_at_old_leader]
    steps:
      # The copy, and then one answer to its round, reach the old leader while a later read waits there.
      - repeat: 3
        steps:
          - use: calm
          - check_one_leader: {save: old}
          - duplicate: {rpc: other, to: old, after: 300ms, for: 60ms}
          - delay: {from: old + 2, to: old, reply: true, by: 350ms, for: 60ms}
          - read: old + 1
          - sleep: 60ms
          - transfer_leadership: {server: old, to: old + 1}
          - drop: {to: old}
          - sleep: 20ms
          - drop: {from: old}
          - {use: write_and_read, with: {old: old, others: [old + 1, old + 2]}}
      - use: calm
      - check_reads

  TestLearnersAfterTransfer:
    title: after a transfer, the old leader hears only its learners
    source: thesis §4.2.1, §6.4
    servers: 5
    voters: [0, 1, 2]
    needs: [learners]
    must_bite: any
    must_happen: [read_at_old_leader]
    steps:
      - change_members: {voters: [0, 1, 2], learners: [3, 4]}
      # The new leader is there before the old one misses its majority.
      - repeat: 3
        steps:
          - use: calm
          - check_one_leader: {save: old}
          - read: {server: old, wait: 200ms}
          - let: {others: [(old % 3 + 1) % 3, (old % 3 + 2) % 3]}
          - cut: {from: others, to: [3, 4]}
          - transfer_leadership: {server: old, to: (old % 3 + 1) % 3}
          - drop: {from: others, to: old}
          - sleep: 20ms
          - drop: {from: old, to: others}
          - {use: write_and_read, with: {old: old, others: others}}
      - use: calm
      - check_reads

  TestLeaseAfterLateTransfer:
    title: TimeoutNow arrives when the leader has given up its transfer
    source: thesis §3.10, §6.4.1
    servers: 3
    needs: [lease]
    must_bite: any
    must_happen: [read_at_old_leader]
    steps:
      - repeat: 2
        steps:
          - use: calm
          - check_one_leader: {save: old}
          - delay: {rpc: other, from: old, reply: false, by: 3s}
          - transfer_leadership: {server: old, to: old + 1}
          - sleep: 2950ms
          - {use: read_after_transfer, with: {old: old}}
      - use: calm
      - check_reads

  TestLeaseAfterRestart:
    title: a follower restarts, and forgets the heartbeat that gave a lease
    source: thesis §6.4.1
    servers: 3
    needs: [lease]
    must_bite: any
    must_happen: [read_at_old_leader, restarted_with_state]
    steps:
      - repeat: 4
        steps:
          - use: calm
          - check_one_leader: {save: old}
          - cut: {from: old, to: old + 1}
          - sleep: 1s..2s
          - cut: {from: old, to: old + 2}
          - restart: old + 2
          - {use: write_and_read, with: {old: old, others: [old + 1, old + 2]}}
      - use: calm
      - check_reads

  TestLeaseWithWrongClocks:
    title: the leader's clock is as slow as the lease allows, and the others are as fast
    source: thesis §6.4.1
    servers: 5
    needs: [lease]
    must_happen: [read_at_old_leader]
    steps:
      - repeat: 6
        as: round
        steps:
          - use: calm
          - check_one_leader: {save: old}
          - let: {others: [old + 1, old + 2, old + 3, old + 4]}
          - clock: {servers: others, fast: lease_drift}
          - clock: {servers: old, slow: lease_drift}
          - sleep: 200ms..400ms
          - partition: {shape: isolate, around: old}
          # The bound is about the speed of clocks. The time of day may jump.
          - if: round == 5
            steps:
              - clock: {servers: old, slow: lease_drift, behind: 1min}
          - {use: write_and_read, with: {old: old, others: others}}
      - use: calm
      - check_reads

  TestReadStorm:
    title: clients read while leaders are cut off, and messages are late or come twice
    source: thesis §6.4
    servers: 5
    cost: 2
    must_bite: any
    must_happen: [read_allowed]
    background:
      - {partition: {shape: minority, around: current_leader, for: 600ms..1500ms}, pause: 300ms..900ms}
      - {delay: {chance: 15%, by: 1ms..400ms}}
      - {duplicate: {chance: 10%, after: 1ms..300ms}}
    steps:
      - use: storm

  TestReadCrashStorm:
    title: clients read while servers crash and take snapshots
    source: thesis §6.4
    servers: 3
    service: staggered
    cost: 2
    must_bite: any
    must_happen: [read_allowed]
    background:
      - {down: {servers: current_leader, for: 50ms..600ms}, pause: 1s..2s}
      - {partition: {shape: isolate, for: 300ms..1200ms}, pause: 1s..2s}
      - {delay: {chance: 20%, by: 1ms..200ms}}
    steps:
      - use: storm

  TestReadStormWithChanges:
    title: clients read while the members change
    source: thesis §4, §6.4
    servers: 5
    voters: [0, 1, 2]
    cost: 2
    must_bite: any
    must_happen: [read_allowed, members_changed]
    background:
      - {partition: {shape: minority, around: current_leader, for: 600ms..1500ms}, pause: 600ms..1500ms}
      - {delay: {chance: 10%, by: 1ms..200ms}}
    steps:
      - background: 1
        steps:
          - repeat: 40
            steps:
              - ask_random_change
              - sleep: 50ms..150ms
      - use: storm
      - change_members: {voters: all}
      - check_reads

  # The seed draws the dimensions: see swarm.yaml.
  TestSwarmReads:
    title: reads in a storm with random settings
    source: thesis §6.4
    draw:
      servers: [3, 3, 4, 5, 7]
      snapshot_every: [never, never, 1, 3, 10]
      faults_last: [50ms..400ms, 600ms..1200ms, 800ms..2s]
      links:
        leader cut off: {partition: {shape: isolate, around: current_leader, for: $faults_last}, pause: 400ms..1s}
        leader in minority: {partition: {shape: minority, around: current_leader, for: $faults_last}, pause: 400ms..1s}
        leader hears nothing: {partition: {shape: isolate, around: current_leader, lost: received, for: $faults_last}, pause: 400ms..1s}
        leader unheard: {partition: {shape: isolate, around: current_leader, lost: sent, for: $faults_last}, pause: 400ms..1s}
        bridge: {partition: {shape: bridge, for: $faults_last}, pause: 100ms..500ms}
      messages:
        none: []
        late: {delay: {chance: 15%, by: 1ms..400ms}}
        late replies: {delay: {reply: true, chance: 40%, by: 1ms..1500ms}}
        lost: {drop: {chance: 15%}}
        twice: {duplicate: {chance: 15%, after: 1ms..1s}}
      machines:
        none: []
        restarts: {down: {servers: 0..n - 1, for: 10ms..200ms}, pause: 200ms..700ms}
        leader pauses: {freeze: {servers: current_leader, for: $faults_last}, pause: 400ms..1s}
        saves fail: {disk_error: {servers: all, chance: 5%, for: $faults_last}, pause: 100ms..500ms}
        services stall: {stall: {servers: 0..n - 1, for: 300ms..2s}, pause: 10ms..300ms}
      calls:
        reads and writes:
          - start: {server: each_alive, command: random, times: 0..1}
          - sleep: 0ms..4ms
          - read: each_alive
          - sleep: 10ms..130ms
        with transfers:
          - start: {server: each_alive, command: random, times: 0..1}
          - {if_offered: transfer, steps: [{chance: 6%, steps: [{transfer_leadership: {server: current_leader, to: 0..n - 1}}]}]}
          - sleep: 0ms..4ms
          - read: each_alive
          - sleep: 10ms..130ms
      outage_lasts: [1s, 1s, 2s, 6s, 1min]
      outage:
        leader cut off: {partition: {shape: minority, around: current_leader}}
        leader paused: {freeze: current_leader}
        server cut off: {partition: isolate}
        no links: {disconnect: all}
        service stalled: {stall: {servers: current_leader, for: $outage_lasts}}
    servers: $servers
    snapshot_every: $snapshot_every
    cost: 2
    must_bite: any
    must_happen: [read_allowed]
    not_judged_by: [rpc_flood]
    background: [$links, $messages, $machines]
    steps:
      - let: {end: now + 5500ms}
      - {repeat: 55, steps: [{if: now < end, steps: $calls}]}
      - heal
      - restart: crashed
      - connect: disconnected
      - check_liveness: 10s
      - let: {length: $outage_lasts, until: now + length}
      - $outage
      - let: {end: now + 1000ms}
      - {repeat: 10, steps: [{if: now < end, steps: $calls}]}
      - {if: now < until, steps: [{sleep: until - now}]}
      - let: {end: now + 400ms}
      - {repeat: 4, steps: [{if: now < end, steps: $calls}]}
      - heal
      - restart: crashed
      - connect: disconnected
      - let: {end: now + 200ms}
      - {repeat: 2, steps: [{if: now < end, steps: $calls}]}
      - check_liveness: 10s
      - check_reads

  TestSwarmReadsWithChanges:
    title: reads are open at each change, while the voters grow and shrink
    source: thesis §4, §6.4
    draw:
      servers: [3, 4, 5]
      at_each_change:
        messages lost: {drop: {for: 50ms..300ms}}
        replies late: {delay: {reply: true, by: 50ms..600ms, for: 300ms}}
        leader cut off: {partition: {shape: isolate, around: current_leader, for: 200ms..1200ms}}
    servers: $servers
    voters: [0]
    cost: 2
    must_bite: any
    must_happen: [read_allowed, members_changed]
    steps:
      - change_members: {voters: all}
      - check_one_leader: {save: a}
      # The leader is the last voter: etcd's raft documents that it may stop if the leader of two voters leaves.
      - for_each: [[a, a + 1, a + 2], [a, a + 1], [a], [a, a + 1], all]
        as: next
        steps:
          - $at_each_change
          - read: each_alive
          - change_members: {voters: next}
          - read: each_alive
          - check_reads
