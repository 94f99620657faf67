# yaml-language-server: $schema=schema.json
# Short storms: much goes wrong at once for some seconds, and then nothing any more. No single situation is meant; what
# several of them have in common with a week on real machines is that nothing comes alone.

part: storm
title: short storms
shared:
  # Commands go to whoever leads, or thinks so, closer together than an election takes.
  commands:
    parameters: [most]
    steps:
      - repeat: 60
        steps:
          - start: {server: each_alive, command: random, times: 1..most}
          - sleep: 20ms..150ms
  calm:
    steps:
      - heal
      - restart: crashed
      - check_liveness

tests:
  TestLateMessagesStorm:
    title: messages late and twice, leaders cut off
    source: Raft §5.1, §5.3, §5.5
    servers: 5
    must_bite: any
    must_happen: [leader_elected]
    background:
      - {partition: {shape: isolate, around: current_leader, for: 300ms..900ms}, pause: 200ms..700ms}
      - {delay: {chance: 15%, by: 1ms..400ms}}
      - {duplicate: {chance: 10%, after: 1ms..300ms}}
    steps:
      - {use: commands, with: {most: 3}}
      - use: calm

  TestLateRepliesStorm:
    title: replies that come up to a second late
    source: Raft §5.1, §5.3
    servers: 3
    must_bite: any
    must_happen: [leader_elected]
    background:
      - {partition: {shape: isolate, for: 200ms..700ms}, pause: 200ms..700ms}
      - {delay: {reply: true, chance: 25%, by: 1ms..900ms}}
    steps:
      - {use: commands, with: {most: 3}}
      - use: calm

  TestCrashStorm:
    title: servers crash while they save
    source: Raft §5.1, Figure 2
    servers: 3
    must_bite: any
    must_happen: [leader_elected, restarted_with_state]
    background:
      - {crash: {servers: all, when: after_save, nth: 1..10, for: 100ms..600ms}, pause: 100ms..500ms}
      - {partition: {shape: isolate, around: current_leader, for: 300ms..900ms}, pause: 400ms..900ms}
      - {delay: {chance: 10%, by: 1ms..200ms}}
    steps:
      - {use: commands, with: {most: 3}}
      - use: calm

  TestSnapshotStorm:
    title: followers fall behind snapshots
    source: Raft §7
    servers: 3
    service: staggered
    must_bite: any
    must_happen: [leader_elected, snapshot_taken]
    background:
      - {partition: {shape: isolate, for: 200ms..800ms}, pause: 100ms..500ms}
      - {delay: {chance: 15%, by: 1ms..300ms}}
      - {duplicate: {chance: 10%, after: 1ms..400ms}}
    steps:
      - {use: commands, with: {most: 6}}
      - use: calm

  TestSnapshotCrashStorm:
    title: servers crash among snapshots
    source: Raft §7, Figure 2
    servers: 3
    service: snapshotting
    must_bite: any
    must_happen: [leader_elected, snapshot_taken, restarted_with_snapshot]
    background:
      - {crash: {servers: all, when: after_save, nth: 1..10, for: 100ms..800ms}, pause: 200ms..600ms}
      - {partition: {shape: isolate, for: 200ms..800ms}, pause: 300ms..900ms}
      - {delay: {chance: 10%, by: 1ms..200ms}}
    steps:
      - {use: commands, with: {most: 6}}
      - use: calm
      # where elections take long, the storm may have left no time for a snapshot
      - repeat: 11
        steps:
          - agree: {command: random, servers: all, retry: true}
      - crash: all
      - restart: crashed
      - check_liveness

  TestMinorityStorm:
    title: leaders are cut off with a follower, and lead again
    source: Raft §5.3, Figure 2
    servers: 5
    must_bite: any
    must_happen: [leader_elected]
    background:
      - {partition: {shape: minority, around: current_leader, for: 600ms..1100ms}, pause: 100ms..400ms}
      - {delay: {reply: true, chance: 25%, by: 1ms..300ms}}
    steps:
      - {use: commands, with: {most: 3}}
      - use: calm

  TestOldSnapshotStorm:
    title: snapshots arrive where newer ones are, and servers crash
    source: Raft §7, Figure 13
    servers: 3
    service: staggered
    must_bite: any
    must_happen: [leader_elected, snapshot_taken]
    background:
      # What a follower has is sent to it again, in a snapshot if the leader has compacted it meanwhile. Its own snapshot
      # ends a few entries before this leader's.
      - {drop: {rpc: append_entries, reply: true, from: 0, to: 2, for: 150ms..400ms}, pause: 100ms..300ms}
      - {drop: {rpc: append_entries, reply: true, from: 1, to: 0, for: 150ms..400ms}, pause: 100ms..300ms}
      - {drop: {rpc: append_entries, reply: true, from: 2, to: 1, for: 150ms..400ms}, pause: 100ms..300ms}
      - {crash: {servers: all, when: after_save, nth: 1..10, for: 50ms..300ms}, pause: 500ms..1s}
      - {delay: {rpc: install_snapshot, reply: false, by: 100ms..300ms}}
      - {duplicate: {rpc: install_snapshot, after: 50ms..600ms}}
    steps:
      - {use: commands, with: {most: 3}}
      - use: calm
      - repeat: 11
        steps:
          - agree: {command: random, servers: all, retry: true}

  TestSlowServiceStorm:
    title: snapshots arrive while a slow service takes entries
    source: Raft §7, Figure 13
    servers: 3
    service: slow
    must_bite: any
    must_happen: [leader_elected, snapshot_taken]
    background:
      - {partition: {shape: isolate, for: 200ms..800ms}, pause: 100ms..500ms}
      - {delay: {chance: 15%, by: 1ms..300ms}}
      - {duplicate: {chance: 10%, after: 1ms..400ms}}
    steps:
      - {use: commands, with: {most: 6}}
      - use: calm

slow_places: true
