# yaml-language-server: $schema=schema.json
# Storms whose dimensions the seed draws. Each has some seconds with short faults of the kinds that were drawn, and then
# one outage of up to a minute. kv, reads and members end with storms of the same form.
#
# Many Rafts repeat each failed call until it succeeds, so their calls add up during a long outage. The lab's tests
# accept that. So `rpc_flood` does not judge, and long outages use only faults at which calls fail slowly.

part: swarm
title: storms with random sizes, faults and lengths
shared:
  # A Raft may not answer while its service stalls, so the time bounds the rounds.
  commands:
    parameters: [rounds, most]
    steps:
      - let: {until: now + rounds * 120ms}
      - repeat: rounds
        steps:
          - if: now < until
            steps:
              - start: {server: each_alive, command: random, times: 1..most}
              - sleep: 20ms..150ms
  # Commands come at the beginning and at the end of an outage.
  outage:
    parameters: [length, backlog]
    steps:
      - let: {until: now + length}
      - start: {server: each_alive, command: random, times: backlog}
      - {use: commands, with: {rounds: 4, most: 2}}
      - {if: now < until, steps: [{sleep: until - now}]}
      - {use: commands, with: {rounds: 4, most: 2}}
  end_faults:
    steps:
      - heal
      - restart: crashed
      - connect: disconnected

tests:
  TestSwarm:
    title: a storm with random settings
    source: Raft §5, §7
    draw:
      servers: [3, 3, 3, 4, 5, 5, 7, 7]
      snapshot_every: [never, never, never, 1, 1, 3, 10, 25]
      faults_last: [20ms..150ms, 200ms..700ms, 300ms..900ms, 600ms..1500ms]
      links:
        none: []
        leader cut off: {partition: {shape: isolate, around: current_leader, for: $faults_last}, pause: 300ms..900ms}
        server cut off: {partition: {shape: isolate, for: $faults_last}, pause: 100ms..500ms}
        leader in minority: {partition: {shape: minority, around: current_leader, for: $faults_last}, pause: 200ms..700ms}
        halves: {partition: {shape: halves, for: $faults_last}, pause: 200ms..700ms}
        leader hears nothing: {partition: {shape: isolate, around: current_leader, lost: received, for: $faults_last}, pause: 300ms..900ms}
        minority unheard: {partition: {shape: minority, lost: sent, for: $faults_last}, pause: 100ms..500ms}
        bridge: {partition: {shape: bridge, for: $faults_last}, pause: 100ms..500ms}
      messages:
        late: {delay: {chance: 15%, by: 1ms..400ms}}
        late replies: {delay: {reply: true, chance: 25%, by: 1ms..900ms}}
        lost: {drop: {chance: 15%}}
        twice: {duplicate: {chance: 15%, after: 1ms..600ms}}
      machines:
        none: []
        crashes at saves: {crash: {servers: all, when: after_save, nth: 1..10, for: $faults_last}, pause: 200ms..600ms}
        all restart: {down: {servers: all, for: 20ms..200ms}, pause: 1500ms..2500ms}
        leader pauses: {freeze: {servers: current_leader, for: $faults_last}, pause: 400ms..1s}
        leader cannot save: {disk_error: {servers: current_leader, chance: 40%, for: $faults_last}, pause: 200ms..600ms}
        saves fail: {disk_error: {servers: all, chance: 5%, for: $faults_last}, pause: 100ms..500ms}
        services stall: {stall: {servers: 0..n - 1, for: 300ms..2s}, pause: 10ms..300ms}
        snapshots unreadable:
          - {unreadable_snapshot: {servers: current_leader, for: $faults_last}, pause: 200ms..600ms}
          - {down: {servers: 0..n - 1, for: $faults_last}, pause: 200ms..600ms}
      outage_lasts: [500ms, 1s, 1s, 2s, 3s, 6s, 12s, 1min]
      backlog: [1, 1, 1, 5, 5, 20, 20, 80]
      outage:
        server cut off:
          - partition: isolate
          - {use: outage, with: {length: $outage_lasts, backlog: $backlog}}
        leader cut off:
          - partition: {shape: minority, around: current_leader}
          - {use: outage, with: {length: $outage_lasts, backlog: $backlog}}
        no links:
          - disconnect: all
          - {use: outage, with: {length: $outage_lasts, backlog: $backlog}}
        server down:
          - down: 0..n - 1
          - {use: outage, with: {length: $outage_lasts, backlog: $backlog}}
        leader paused:
          - freeze: current_leader
          - {use: outage, with: {length: $outage_lasts, backlog: $backlog}}
        service stalled:
          - stall: {servers: 0..n - 1, for: $outage_lasts}
          - {use: outage, with: {length: $outage_lasts, backlog: $backlog}}
        server unheard:
          - partition: {shape: isolate, lost: sent}
          - {use: outage, with: {length: $outage_lasts, backlog: $backlog}}
        # The link comes back for calls in one direction. The server can answer, so it must catch up.
        server can only answer:
          - check_liveness: 10s
          - check_one_leader: {save: leader}
          - partition: {shape: isolate, around: leader + 1}
          - sleep: 2s
          - {use: outage, with: {length: $outage_lasts, backlog: $backlog}}
          - drop: {from: leader + 1, reply: false}
          - heal: partition
          - sleep: 5s
          - agree: {command: random, servers: all, retry: true}
    servers: $servers
    snapshot_every: $snapshot_every
    cost: 2
    must_bite: any
    must_happen: [leader_elected]
    not_judged_by: [rpc_flood]
    background: [$links, $messages, $machines]
    steps:
      - {use: commands, with: {rounds: 45, most: 2}}
      - use: end_faults
      # Any majority must recover by itself, from whatever state the faults have left.
      - repeat: n - majority
        steps:
          - pick_server: {from: connected, save: other}
          - disconnect: other
      - check_majority: connected
      - connect: disconnected
      - $outage
      - use: end_faults
      - check_liveness: 10s

  # In the next two tests, only the first fault comes at random. It causes the rare events for which the others wait.
  TestAimedElections:
    title: faults at the rare events of elections and repairs
    source: Raft §5
    draw:
      servers: [3, 3, 4, 5]
      links:
        cut off: {partition: {shape: isolate, around: target, for: 200ms..900ms}, at: rare_event, pause: 0ms..1s}
        in minority: {partition: {shape: minority, around: target, for: 500ms..1s}, at: rare_event, pause: 0ms..1s}
        unheard: {partition: {shape: isolate, around: target, lost: sent, for: 100ms..900ms}, at: rare_event, pause: 0ms..1s}
        none: []
      machines:
        restart: {down: {servers: target, for: 1ms..20ms}, at: rare_event, pause: 0ms..700ms}
        all restart: {down: {servers: all, for: 1ms..20ms}, at: rare_event, pause: 1s..2s}
        pause:                                            # afterwards, timers and messages are due at the same moment
          - {freeze: {servers: target, for: 400ms..1s}, at: rare_event}
          - {freeze: {servers: all, for: 800ms}, pause: 100ms..600ms}
        none: []
      # Afterwards, one follower has a long outage. What the leader counts for it adds up, or its term gets ahead.
      follower:
        unheard: [{partition: {shape: isolate, around: leader + 1, lost: sent}}, {use: outage, with: {length: 20s, backlog: 1}}]
        down: [{down: leader + 1}, {use: outage, with: {length: 20s, backlog: 1}}]
        can only answer:
          - partition: {shape: isolate, around: leader + 1}
          - sleep: 3s
          - drop: {from: leader + 1, reply: false}
          - heal: partition
          - sleep: 5s
          - agree: {command: random, servers: all, retry: true}
        can only answer candidates:
          - partition: {shape: isolate, around: leader + 1}
          - sleep: 4s
          - drop: {from: leader + 1, reply: false}
          - disconnect: leader
          - heal: partition
          - sleep: 2s
    servers: $servers
    cost: 2
    must_bite: any
    must_happen: [leader_elected]
    not_judged_by: [rpc_flood]
    background:
      - {partition: {shape: isolate, around: current_leader, for: 600ms..900ms}, pause: 500ms..1500ms}
      - {delay: {around: target, by: 1ms..1200ms, for: 2ms}, at: rare_event, pause: 0ms..600ms}
      - {duplicate: {around: target, after: 1ms..1200ms, for: 2ms}, at: rare_event, pause: 0ms..200ms}
      - $links
      - $machines
    steps:
      - {use: commands, with: {rounds: 80, most: 1}}
      - use: end_faults
      - check_liveness: 10s
      - check_one_leader: {save: leader}
      - $follower
      - use: end_faults
      - check_liveness: 10s

  # The faults are shorter than most election timeouts: without a leader, there are no snapshots.
  TestAimedSnapshots:
    title: faults at the rare events of snapshots
    source: Raft §7
    draw:
      snapshot_every: [2, 2, 4, 5, 5, 7]
      messages:
        late requests: {delay: {to: target, by: 50ms..250ms, for: 200ms..600ms}, at: rare_follower_event}
        lost replies: {drop: {from: target, for: 100ms..300ms}, at: rare_follower_event}
      # A restart shows what is wrong on the disk, and hides what is wrong in memory.
      machines:
        restart: {down: {servers: target, for: 1ms..20ms}, at: rare_follower_event}
        pause: {freeze: {servers: target, for: 50ms..300ms}, at: rare_follower_event, pause: 0ms..200ms}
        stall: {stall: {servers: target, for: 100ms..700ms}, at: rare_follower_event}
        stall and restart:
          - {stall: {servers: target, for: 100ms..500ms}, at: rare_follower_event}
          - {down: {servers: target, for: 1ms..20ms}, at: rare_follower_event}
    servers: 3
    snapshot_every: $snapshot_every
    cost: 2
    must_bite: any
    must_happen: [leader_elected, snapshot_taken]
    not_judged_by: [rpc_flood]
    background:
      - {delay: {to: 0..n - 1, by: 1ms..200ms, for: 100ms..300ms}}
      - {partition: {shape: isolate, around: target, for: 20ms..250ms}, at: rare_follower_event, pause: 0ms..1s}
      - {duplicate: {around: target, after: 1ms..400ms, for: 2ms}, at: rare_follower_event, pause: 0ms..200ms}
      - $messages
      - $machines
    steps:
      - {use: commands, with: {rounds: 50, most: 6}}
      - use: end_faults
      - check_liveness: 10s
      # Slow elections may have left no time for a snapshot.
      - {repeat: $snapshot_every, steps: [{agree: {command: random, servers: all, retry: true}}]}
      - restart: all
      - check_liveness: 10s

  # In all other tests, commands have about the same size, and so have snapshots. A Raft may limit the size of a
  # request, and send only one with each heartbeat. So these tests ask for no progress until the faults have ended, and
  # then wait for a minute.
  TestCommandSizes:
    title: commands of very different sizes
    source: Raft §5.3
    draw:
      largest: [6000, 200000]
      messages:
        late: {delay: {chance: 15%, by: 1ms..200ms}}
        lost: {drop: {chance: 10%}}
    servers: 3
    must_bite: any
    must_happen: [leader_elected]
    not_judged_by: [rpc_flood]
    background: [$messages]
    steps:
      - agree: {command: random, servers: majority, retry: true}
      - check_one_leader: {save: leader}
      # The server that is cut off later needs many entries at once. One of them is nearly as large as the limit.
      - for_each: [$largest, 2000]
        as: limit
        steps:
          - partition: {shape: isolate, around: leader + 1, for: 300ms}
          - let: {large_at: 1..8}
          - repeat: 12
            as: place
            steps:
              # Each draw is the bound of the next, which gives a long tail: half of the sizes are below limit / 40.
              - let: {size: limit}
              - {repeat: 4, steps: [{let: {size: 1..size}}]}
              - {if: place == large_at, steps: [{let: {size: limit / 2..limit}}]}
              - start: {server: each_alive, command: random_string(size + 8)}
              - sleep: 0ms..20ms
          - sleep: 500ms
      - heal
      - check_liveness: 1min
      - restart: all
      - check_liveness: 1min

  TestSnapshotSizes:
    title: snapshots of very different sizes
    source: Raft §7, Figure 13
    draw:
      # At one piece of 1 kB with each heartbeat, a follower gets three of the largest snapshots within the minute.
      largest: [20000, 140000]
      messages:
        late: {delay: {chance: 10%, by: 1ms..100ms}}
        twice: {duplicate: {chance: 15%, after: 1ms..100ms}}
    servers: 3
    snapshot_every: 2
    largest_snapshot: $largest
    must_bite: any
    must_happen: [leader_elected, snapshot_taken]
    not_judged_by: [rpc_flood]
    background: [$messages]
    steps:
      - agree: {command: random, servers: majority, retry: true}
      - check_one_leader: {save: leader}
      # In each round, a follower misses a snapshot, so the leader has to send one.
      - repeat: 10
        steps:
          - partition: {shape: isolate, around: leader + 1, for: 150ms}
          - start: {server: each_alive, command: random, times: 2..3}
          - sleep: 400ms
      - heal
      - check_liveness: 1min
      - restart: all
      - check_liveness: 1min

slow_places: true
