# yaml-language-server: $schema=schema.json
# A key/value service on Raft, for both data models. First come the scenarios of the course's lab under their names of
# 2022, with fewer calls and clerks. The storms then do what the course's tests do not.
#
# All faults are within the lab's model of the network: a message may be lost or late, and a call may fail although its
# handler runs. A clerk's request never arrives twice unless the clerk sends it twice.

part: kv
title: key/value service
shared:
  # The first write waits for a leader.
  begin:
    steps:
      - call: {kind: put, key: 100, bytes: 250}
  # Five writes exceed 1000 bytes of log. A service may let its log grow to eight times that, or look at its size only
  # now and then.
  write_until_snapshot:
    steps:
      - let: {saved_before: snapshots_saved}
      - repeat: 5
        steps:
          - use: begin
      - if: snapshots_saved == saved_before
        steps:
          - repeat: 28
            steps:
              - {if: snapshots_saved == saved_before, steps: [{use: begin}]}
  calm:
    steps:
      - heal
      - restart: crashed
      - network: reliable
      - check_service
  partitions:
    steps:
      - partition: {shape: minority, around: current_leader}
      - sleep: 800ms..1100ms
      - heal: partition
      - partition: halves
      - sleep: 200ms..500ms
      - heal: partition
  # Unlike in the course's tests, the clerks are still at work.
  crashes:
    steps:
      - crash: all
      - restart: all
      - sleep: 700ms
  speed:
    steps:
      - call: get
      # The course allows 33 ms on average over 1000 calls. Among so few, one timeout would decide the average.
      - let: {slow_calls: 0}
      - repeat: 45
        steps:
          - let: {began: now}
          - call: append
          - {if: now - began > 33ms, steps: [{let: {slow_calls: slow_calls + 1}}]}
      - check: {that: slow_calls < 23, text: "most of 45 calls take more than 33 ms; does the leader wait for a heartbeat to send entries?"}
      - check_service

tests:
  TestBasic3A:
    title: one clerk
    servers: 5
    clerks: 1
    cost: 10
    must_happen: [write_acknowledged]
    steps:
      - use: begin
      - start_clerks: {keys: 2, pause: 10ms..100ms}
      - sleep: 1s
      - use: calm

  TestSpeed3A:
    title: calls complete fast enough
    servers: 3
    clerks: 1
    cost: 8
    must_happen: [write_acknowledged]
    steps:
      - use: speed

  TestConcurrent3A:
    title: many clerks
    servers: 5
    clerks: 5
    cost: 10
    must_happen: [write_acknowledged]
    steps:
      - use: begin
      - start_clerks: {keys: 2, pause: 20ms..300ms}
      - sleep: 1s
      - use: calm

  TestUnreliable3A:
    title: unreliable network, many clerks
    servers: 5
    clerks: 5
    network: unreliable
    cost: 10
    must_happen: [write_acknowledged, messages_lost]
    steps:
      - use: begin
      - start_clerks: {keys: 2, pause: 20ms..300ms}
      - sleep: 1s
      - use: calm

  TestUnreliableOneKey3A:
    title: concurrent writes to one key, unreliable network
    servers: 3
    clerks: 5
    network: unreliable
    cost: 10
    must_happen: [write_acknowledged, messages_lost]
    steps:
      - call: put
      - parallel: 5
        as: me
        steps:
          - repeat: 6
            steps:
              - call: {kind: append, clerk: me}
      - use: calm

  TestOnePartition3A:
    title: progress in the majority, none in the minority, completion after healing
    servers: 5
    clerks: 3
    cost: 5
    must_happen: [write_acknowledged, leader_cut_from_majority]
    steps:
      - call: put
      - check_one_leader: {save: leader}
      - let: {few: [leader, leader + 1], most: [leader + 2, leader + 3, leader + 4]}
      - cut: {from: few, to: most}
      - limit_clerk: {clerk: 0, to: most}
      - limit_clerk: {clerk: 1, to: few}
      - limit_clerk: {clerk: 2, to: few}
      - call: put
      - call: get
      # If the minority answers one of these, the history is not linearizable.
      - call: {kind: put, clerk: 1, wait: false}
      - call: {kind: get, clerk: 2, wait: false}
      - sleep: 1s
      - call: get
      - call: put
      - call: get
      - use: calm

  TestManyPartitionsOneClient3A:
    title: partitions, one clerk
    servers: 5
    clerks: 1
    cost: 20
    must_happen: [write_acknowledged]
    steps:
      - use: begin
      - start_clerks: {keys: 2, pause: 10ms..200ms}
      - sleep: 300ms
      - use: partitions
      - use: calm

  TestManyPartitionsManyClients3A:
    title: partitions, many clerks
    servers: 5
    clerks: 5
    cost: 20
    must_happen: [write_acknowledged]
    steps:
      - use: begin
      - start_clerks: {keys: 2, pause: 20ms..600ms}
      - sleep: 300ms
      - use: partitions
      - use: calm

  TestPersistOneClient3A:
    title: restarts, one clerk
    servers: 5
    clerks: 1
    cost: 15
    must_happen: [write_acknowledged, restarted_with_state]
    steps:
      - use: begin
      - start_clerks: {keys: 2, pause: 10ms..200ms}
      - sleep: 600ms
      - use: crashes
      - use: calm

  TestPersistConcurrent3A:
    title: restarts, many clerks
    servers: 5
    clerks: 5
    cost: 15
    must_happen: [write_acknowledged, restarted_with_state]
    steps:
      - use: begin
      - start_clerks: {keys: 2, pause: 20ms..600ms}
      - sleep: 600ms
      - use: crashes
      - use: calm

  TestPersistConcurrentUnreliable3A:
    title: unreliable network, restarts, many clerks
    servers: 5
    clerks: 5
    network: unreliable
    cost: 15
    must_happen: [write_acknowledged, messages_lost, restarted_with_state]
    steps:
      - use: begin
      - start_clerks: {keys: 2, pause: 20ms..600ms}
      - sleep: 600ms
      - use: crashes
      - use: calm

  TestPersistPartition3A:
    title: restarts, partitions, many clerks
    servers: 5
    clerks: 5
    cost: 25
    must_happen: [write_acknowledged, restarted_with_state]
    steps:
      - use: begin
      - start_clerks: {keys: 2, pause: 20ms..600ms}
      - sleep: 300ms
      - use: partitions
      - use: crashes
      - use: calm

  TestPersistPartitionUnreliable3A:
    title: unreliable network, restarts, partitions, many clerks
    servers: 5
    clerks: 5
    network: unreliable
    cost: 25
    must_happen: [write_acknowledged, messages_lost, restarted_with_state]
    steps:
      - use: begin
      - start_clerks: {keys: 2, pause: 20ms..600ms}
      - sleep: 300ms
      - use: partitions
      - use: crashes
      - use: calm

  TestPersistPartitionUnreliableLinearizable3A:
    title: unreliable network, restarts, partitions, seven servers
    servers: 7
    clerks: 8
    network: unreliable
    cost: 35
    must_happen: [write_acknowledged, messages_lost, restarted_with_state]
    steps:
      - use: begin
      - start_clerks: {keys: 5, pause: 50ms..800ms}
      - sleep: 300ms
      - use: partitions
      - use: crashes
      - use: calm

  TestSnapshotRPC3B:
    title: a server catches up by InstallSnapshot
    servers: 3
    clerks: 1
    max_raft_state: 1000
    cost: 8
    must_happen: [write_acknowledged, snapshot_installed]
    steps:
      - call: put
      - cut: {from: 2, to: [0, 1]}
      - limit_clerk: {clerk: 0, to: [0, 1]}
      - repeat: 45
        steps:
          - call: {kind: put, key: 1..5, bytes: 200}
      - sleep: election_timeout
      - call: put
      - heal
      # Now nothing commits without server 2.
      - cut: {from: 1, to: [0, 2]}
      - limit_clerk: {clerk: 0, to: [0, 2]}
      - call: append
      - call: {kind: get, key: 1}
      - use: calm

  TestSnapshotSize3B:
    title: snapshots are small
    servers: 3
    clerks: 1
    max_raft_state: 1000
    cost: 12
    must_happen: [write_acknowledged, snapshot_taken]
    steps:
      - repeat: 45
        steps:
          - call: put
          - call: get
      - sleep: 500ms
      - check_service: {snapshot_bytes: 500}

  TestSpeed3B:
    title: calls complete fast enough
    servers: 3
    clerks: 1
    max_raft_state: 1000
    cost: 8
    must_happen: [write_acknowledged]
    steps:
      - use: speed

  TestSnapshotRecover3B:
    title: restarts, snapshots, one clerk
    servers: 5
    clerks: 1
    max_raft_state: 1000
    cost: 15
    must_happen: [write_acknowledged, restarted_with_snapshot]
    steps:
      - use: write_until_snapshot
      - start_clerks: {keys: 2, pause: 10ms..200ms}
      - sleep: 600ms
      - use: crashes
      - use: calm

  TestSnapshotRecoverManyClients3B:
    title: restarts, snapshots, many clerks
    servers: 5
    clerks: 12
    max_raft_state: 1000
    cost: 25
    must_happen: [write_acknowledged, restarted_with_snapshot]
    steps:
      - use: write_until_snapshot
      - start_clerks: {keys: 5, pause: 50ms..800ms}
      - sleep: 600ms
      - use: crashes
      - use: calm

  TestSnapshotUnreliable3B:
    title: unreliable network, snapshots, many clerks
    servers: 5
    clerks: 5
    max_raft_state: 1000
    network: unreliable
    cost: 10
    must_happen: [write_acknowledged, messages_lost, snapshot_taken]
    steps:
      - use: write_until_snapshot
      - start_clerks: {keys: 2, pause: 20ms..300ms}
      - sleep: 1s
      - use: calm

  TestSnapshotUnreliableRecover3B:
    title: unreliable network, restarts, snapshots, many clerks
    servers: 5
    clerks: 5
    max_raft_state: 1000
    network: unreliable
    cost: 15
    must_happen: [write_acknowledged, messages_lost, restarted_with_snapshot]
    steps:
      - use: write_until_snapshot
      - start_clerks: {keys: 2, pause: 20ms..600ms}
      - sleep: 600ms
      - use: crashes
      - use: calm

  TestSnapshotUnreliableRecoverConcurrentPartition3B:
    title: unreliable network, restarts, partitions, snapshots, many clerks
    servers: 5
    clerks: 5
    max_raft_state: 1000
    network: unreliable
    cost: 25
    must_happen: [write_acknowledged, messages_lost, restarted_with_snapshot]
    steps:
      - use: write_until_snapshot
      - start_clerks: {keys: 2, pause: 20ms..600ms}
      - sleep: 300ms
      - use: partitions
      - use: crashes
      - use: calm

  TestSnapshotUnreliableRecoverConcurrentPartitionLinearizable3B:
    title: unreliable network, restarts, partitions, snapshots, seven servers
    servers: 7
    clerks: 8
    max_raft_state: 1000
    network: unreliable
    cost: 35
    must_happen: [write_acknowledged, messages_lost, restarted_with_snapshot]
    steps:
      - use: write_until_snapshot
      - start_clerks: {keys: 5, pause: 50ms..800ms}
      - sleep: 300ms
      - use: partitions
      - use: crashes
      - use: calm

  # Storms. By default they run last, and with four seeds.

  TestLostRepliesStormKV:
    title: replies to clerks are lost
    source: Raft §8
    servers: 3
    clerks: 2
    cost: 5
    must_happen: [write_acknowledged]
    background:
      - {drop: {rpc: clerk, reply: true, chance: 40%}}
    steps:
      - call: put
      - parallel: 2
        as: me
        steps:
          - repeat: 8
            steps:
              - call: {kind: append, clerk: me, key: 0..1}
      - use: calm

  TestLateRequestsStormKV:
    title: a request arrives after the next one of its clerk
    source: Raft §8
    servers: 3
    clerks: 2
    cost: 5
    must_happen: [write_acknowledged]
    background:
      - {delay: {rpc: clerk, chance: 35%, by: 50ms..600ms, times_out: true}}
    steps:
      - call: put
      - parallel: 2
        as: me
        steps:
          - repeat: 8
            steps:
              - call: {kind: append, clerk: me, key: 0..1}
      - sleep: 600ms
      - use: calm

  TestCutOffLeaderStormKV:
    title: clerks reach a leader that is cut off, and other commands take their indexes
    source: Raft §8
    servers: 3
    clerks: 4
    cost: 5
    must_bite: any
    must_happen: [write_acknowledged, leader_cut_off]
    steps:
      - repeat: 2
        steps:
          # Each clerk learns which server leads.
          - parallel: 4
            as: me
            steps:
              - call: {kind: put, clerk: me, key: me}
          - check_one_leader: {save: leader}
          - partition: {shape: isolate, around: leader}
          - limit_clerk: {clerk: 0, to: [leader + 1, leader + 2]}
          - call: put
          - for_each: [1, 2, 3]
            as: me
            steps:
              - limit_clerk: {clerk: me, to: leader}
          - call: {kind: append, clerk: 1, key: 1, wait: false}
          - call: {kind: get, clerk: 2, wait: false}
          - call: {kind: put, clerk: 3, key: 2, wait: false}
          - repeat: 3
            steps:
              - call: {kind: append, key: 3}
          # The old leader gets those entries while its handlers still wait. It cannot yet disturb the new one.
          - heal
          - partition: {shape: isolate, around: leader, lost: sent}
          - repeat: 2
            steps:
              - call: {kind: append, key: 3}
          - sleep: 150ms
          - use: calm

  TestDeposedLeaderStormKV:
    title: a leader is deposed after it has replicated a write, and before it knows that
    source: Raft §8
    servers: 3
    clerks: 3
    cost: 5
    must_happen: [write_acknowledged, leader_cut_off]
    steps:
      - repeat: 2
        steps:
          - parallel: 3
            as: me
            steps:
              - call: {kind: put, clerk: me, key: me}
          - check_one_leader: {save: leader}
          - cut: {from: [leader + 1, leader + 2], to: leader, one_way: true}
          - call: {kind: append, clerk: 1, key: 1, wait: false}
          - call: {kind: append, clerk: 2, key: 2, wait: false}
          - sleep: 150ms
          - partition: {shape: isolate, around: leader}
          - limit_clerk: {clerk: 0, to: [leader + 1, leader + 2]}
          - call: put
          - use: calm

  TestKilledDuringCallsStormKV:
    title: a leader crashes while its handlers wait
    servers: 3
    clerks: 3
    cost: 5
    must_happen: [write_acknowledged, crashed_during_call]
    steps:
      - parallel: 3
        as: me
        steps:
          - call: {kind: put, clerk: me, key: me}
      - check_one_leader: {save: leader}
      - partition: {shape: isolate, around: leader}
      - parallel: 3
        as: me
        steps:
          - call: {kind: append, clerk: me, key: me, wait: false}
      - sleep: 20ms
      - crash: leader
      - use: calm
      # In the lab of 2025, the handlers of a killed server must return within 11 s.
      - crash: all
      - sleep: 12s

  TestCrashDuringCallsStormKV:
    title: servers crash while they save, apply and reply
    servers: 3
    clerks: 3
    cost: 8
    must_bite: any
    must_happen: [write_acknowledged]
    background:
      - {crash: {servers: all, when: after_save, nth: 1..10, for: 200ms..500ms}, pause: 300ms..700ms}
      - {crash: {servers: current_leader, when: during_apply, nth: 1..5, for: 200ms..500ms}, pause: 300ms..700ms}
    steps:
      - call: put
      - start_clerks: {keys: 2, pause: 20ms..300ms}
      - sleep: 2s
      - use: calm

  TestPausedHandlersStormKV:
    title: results come before their handlers wait for them, and after these have given up
    servers: 3
    clerks: 2
    handlers: slow
    cost: 5
    must_happen: [write_acknowledged]
    steps:
      - parallel: 2
        as: me
        steps:
          - repeat: 6
            steps:
              - call: {kind: put, clerk: me, key: me}
      # The leader stays, but learns late that its followers have the entries.
      - delay: {to: current_leader, by: 1100ms..1200ms}
      - call: {kind: append, clerk: 0, wait: false}
      - call: {kind: get, clerk: 1, wait: false}
      - sleep: 1300ms
      - use: calm

  TestRestartAfterSnapshotStormKV:
    title: servers restart from a snapshot while clerks repeat their requests
    source: Raft §7, §8
    servers: 3
    clerks: 3
    max_raft_state: 1000
    cost: 8
    must_happen: [write_acknowledged, restarted_with_snapshot, crashed_during_call]
    steps:
      - use: begin
      # The writes of clerks 1 and 2 are applied once. Their answers are lost, and so are their next requests.
      - check_one_leader: {save: leader}
      - drop: {rpc: clerk, reply: true}
      - call: {kind: append, clerk: 1, key: 1, wait: false}
      - call: {kind: append, clerk: 2, key: 2, wait: false}
      - sleep: 250ms
      - limit_clerk: {clerk: 1, to: []}
      - limit_clerk: {clerk: 2, to: []}
      - heal
      - crash: {servers: all, when: after_snapshot, for: 300ms}
      - use: write_until_snapshot
      - sleep: 300ms
      - heal
      - restart: all
      - use: calm
      # A follower needs the leader's snapshot, and crashes at its first save, before it has a snapshot of its own.
      - check_one_leader: {save: leader}
      - crash: leader + 1
      - use: write_until_snapshot
      - restart: leader + 1
      - crash: {servers: leader + 1, when: after_save}
      - repeat: 10
        steps:
          - {if: crashed < 1, steps: [{call: get}, {sleep: 300ms}]}
      - restart: crashed
      - call: get
      - sleep: 300ms
      - use: calm

  TestLateSnapshotsStormKV:
    title: snapshots arrive late and twice
    source: Raft §7
    servers: 3
    clerks: 1
    max_raft_state: 1000
    cost: 10
    must_bite: any
    must_happen: [write_acknowledged, snapshot_taken]
    background:
      - {delay: {rpc: install_snapshot, reply: false, chance: 50%, by: 20ms..300ms}}
      - {duplicate: {rpc: install_snapshot, after: 50ms..600ms}}
      - {drop: {rpc: clerk, reply: true, chance: 10%}}
    steps:
      - use: begin
      # The leader takes a snapshot at a write whose acknowledgement it has missed, and sends it. The follower's own
      # snapshot ends earlier. Its service has got further entries when the leader's snapshot arrives.
      - check_one_leader: {save: leader}
      - repeat: 3
        steps:
          - call: {kind: put, key: 100, bytes: 1000}
          - sleep: 150ms
          - call: {kind: put, key: 100, bytes: 450}
          - sleep: 15ms
          - drop: {rpc: append_entries, reply: true, from: leader + 1, count: 1}
          - delay: {rpc: install_snapshot, reply: false, by: 250ms, for: 100ms}
          - call: {kind: put, key: 100, bytes: 450}
          - call: get
          - sleep: 400ms
      - check_one_leader: {save: leader}
      - partition: {shape: isolate, around: leader + 1}
      - use: write_until_snapshot
      - sleep: 200ms
      - heal: partition
      - repeat: 15
        steps:
          - call: append
          - sleep: 40ms
      # Only the server that got the snapshots has the next write. So it leads next, and answers from its state.
      - partition: {shape: isolate, around: leader + 2}
      - limit_clerk: {clerk: 0, to: [leader, leader + 1]}
      - call: {kind: append, key: 1}
      - heal
      - partition: {shape: isolate, around: leader}
      - limit_clerk: {clerk: 0, to: [leader + 1, leader + 2]}
      - call: get
      - use: calm

  TestRefusedCallsStormKV:
    title: many calls that change nothing
    source: Raft §7
    servers: 3
    clerks: 2
    max_raft_state: 1000
    cost: 10
    must_happen: [write_acknowledged]
    steps:
      - call: {kind: refused, key: 1}
      - call: put
      - parallel: 2
        as: me
        steps:
          - repeat: 9
            steps:
              - call: {kind: refused, clerk: me, bytes: 500}
      - check_service

  # The seed draws the dimensions: see swarm.yaml. By default these run last, with one seed.
  TestSwarmKV:
    title: calls in a storm with random settings, and then at every server
    source: Raft §7, §8
    draw:
      servers: [3, 3, 3, 3, 4, 5, 5, 7]
      clerks: [3, 3, 3, 3, 3, 3, 5, 9]
      max_raft_state: [-1, 1000, 1000, 3000]
      faults_last: [50ms..300ms, 300ms..900ms, 600ms..1500ms]
      links:
        none: []
        leader cut off: {partition: {shape: isolate, around: current_leader, for: $faults_last}, pause: 500ms..1200ms}
        server cut off: {partition: {shape: isolate, for: $faults_last}, pause: 100ms..500ms}
        leader hears nothing: {partition: {shape: isolate, around: current_leader, lost: received, for: $faults_last}, pause: 500ms..1200ms}
      messages:
        late: {delay: {chance: 10%, by: 1ms..300ms}}
        snapshots twice: [{duplicate: {rpc: install_snapshot, after: 50ms..600ms}}, {drop: {chance: 5%}}]
        answers lost: {drop: {rpc: clerk, reply: true, chance: 25%}}
        calls late: {delay: {rpc: clerk, chance: 25%, by: 50ms..3s, times_out: true}}
      machines:
        none: []
        crashes at saves: {crash: {servers: all, when: after_save, nth: 1..20, for: $faults_last}, pause: 300ms..700ms}
        crashes at snapshots: {crash: {servers: all, when: after_snapshot, for: $faults_last}, pause: 100ms..500ms}
        restarts: {down: {servers: 0..n - 1, for: $faults_last}, pause: 200ms..700ms}
        all restart: {down: {servers: all, for: 20ms..200ms}, pause: 1500ms..2500ms}
        leader pauses: {freeze: {servers: current_leader, for: $faults_last}, pause: 600ms..1200ms}
        saves fail: {disk_error: {servers: all, chance: 5%, for: $faults_last}, pause: 100ms..500ms}
        services stall: {stall: {servers: current_leader, for: 300ms..2s}, pause: 300ms..900ms}
      retry_after: [20ms, 200ms, 1s, 2s, 4s, 8s, 20s, 1min]
      outage:
        server down: {down: {servers: 0..n - 1, for: 1s..3s}}
        leader cut off: {partition: {shape: isolate, around: current_leader, for: 1s..3s}}
        server paused: {freeze: 0..n - 1}
        service stalled: {stall: 0..n - 1}
    servers: $servers
    clerks: $clerks
    max_raft_state: $max_raft_state
    cost: 15
    must_bite: any
    must_happen: [write_acknowledged]
    not_judged_by: [rpc_flood]
    background: [$links, $messages, $machines]
    steps:
      - start_clerks: {keys: 2, pause: 50ms..500ms}
      - sleep: 3500ms
      - heal
      - restart: crashed
      - connect: disconnected
      - check_service
      # The answer to a write is lost, and its clerk reaches no server for a while. Another clerk goes on.
      - call: {kind: get, clerk: 1}
      - drop: {rpc: clerk, reply: true}
      - call: {kind: append, clerk: 1, key: 1, wait: false}
      - sleep: 30ms
      - limit_clerk: {clerk: 1, to: []}
      - heal
      - $outage
      - call: {kind: put, clerk: 2, key: 100, bytes: 400, wait: false}
      - sleep: $retry_after
      - heal: stall
      - heal: freeze
      - repeat: 4
        steps:
          - call: {kind: append, key: 0..1, bytes: 200}
      - heal
      - check_service: {every_server: true}

  TestAimedKV:
    title: calls while faults begin at rare events
    source: Raft §7, §8
    draw:
      max_raft_state: [1000, 1000, 1000, 3000]
      links:
        cut off: {partition: {shape: isolate, around: target, for: 50ms..400ms}, at: rare_event, pause: 0ms..2s}
        hears nothing: {partition: {shape: isolate, around: target, lost: received, for: 50ms..400ms}, at: rare_event, pause: 0ms..2s}
      machines:
        restart: {down: {servers: target, for: 1ms..20ms}, at: rare_event, pause: 0ms..1s}
        follower restarts: {down: {servers: target, for: 1ms..300ms}, at: rare_follower_event}
        pause: {freeze: {servers: target, for: 200ms..1200ms}, at: rare_event, pause: 0ms..1s}
        stall: {stall: {servers: target, for: 200ms..1200ms}, at: rare_event, pause: 0ms..1s}
    servers: 3
    clerks: 6
    max_raft_state: $max_raft_state
    cost: 15
    must_bite: any
    must_happen: [write_acknowledged]
    not_judged_by: [rpc_flood]
    background:
      - {delay: {reply: true, by: 10ms..60ms}}            # so that a fault finds writes under way
      - {drop: {rpc: clerk, reply: true, from: target, for: 1ms..30ms}, at: rare_event, pause: 0ms..600ms}
      - {delay: {around: target, by: 1ms..900ms, for: 2ms}, at: rare_event, pause: 0ms..600ms}
      - $links
      - $machines
    steps:
      - start_clerks: {keys: 2, pause: 10ms..100ms}
      # Half of the clerks stay with the old leader. The others make its successor commit, and take snapshots.
      - repeat: 6
        steps:
          - sleep: 300ms..700ms
          - let: {old: current_leader}
          - if: old != none
            steps:
              - partition: {shape: isolate, around: old, for: 1100ms..1500ms}
              - {for_each: [0, 1, 2], as: me, steps: [{limit_clerk: {clerk: me, to: [old + 1, old + 2]}}]}
              - sleep: 1500ms
              - {for_each: [0, 1, 2], as: me, steps: [{limit_clerk: {clerk: me, to: all}}]}
      - heal
      - restart: crashed
      - connect: disconnected
      - check_service: {every_server: true}

# The other tests have one clerk, measure speed, or bring about a situation by exact timing.
slow_places:
  - TestConcurrent3A
  - TestUnreliable3A
  - TestUnreliableOneKey3A
  - TestManyPartitionsManyClients3A
  - TestPersistConcurrent3A
  - TestPersistConcurrentUnreliable3A
  - TestPersistPartitionUnreliable3A
  - TestPersistPartitionUnreliableLinearizable3A
  - TestSnapshotRecoverManyClients3B
  - TestSnapshotUnreliable3B
  - TestSnapshotUnreliableRecover3B
  - TestSnapshotUnreliableRecoverConcurrentPartition3B
  - TestSnapshotUnreliableRecoverConcurrentPartitionLinearizable3B
  - TestLostRepliesStormKV
  - TestLateRequestsStormKV
  - TestCrashDuringCallsStormKV
  - TestSwarmKV
  - TestAimedKV
