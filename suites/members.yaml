# yaml-language-server: $schema=schema.json
# Changes of members (thesis §4: Ongaro's dissertation). The tests hold for changes of one voter and for joint
# consensus, in force when appended or when applied. So they seldom say whether a server must accept a change: the
# oracles judge what it does. A removed server keeps running, and keeps its disk if it is added again.
# `leader % 4` is a number, so that `(a + 1) % 4` is another of four voters, and never a spare server.

part: members
title: changes of members
shared:
  commit:
    parameters: [times]
    steps:
      - repeat: times
        steps:
          - agree: {command: random, servers: all, retry: true}

  # The leader `a` of five gives a change to the next server only. Both are cut off, and the others commit without it.
  lose_a_change:
    parameters: [a]
    steps:
      - cut: {from: [a, a + 1], to: [a + 2, a + 3, a + 4]}
      - ask_change: {server: a, voters: [a, a + 1, a + 2, a + 3]}
      - sleep: 400ms
      - disconnect: [a, a + 1]
      - heal
      - agree: {command: random, servers: 3, retry: true}

  all_five_again:
    steps:
      - connect: all
      - check_liveness
      - {use: commit, with: {times: 1}}
      - check_members: {voters: all}

  changes_and_commands:
    parameters: [most]
    steps:
      - repeat: 70
        steps:
          - ask_random_change
          - start: {server: each_alive, command: random, times: 0..most}
          - sleep: 20ms..200ms

  calm:
    steps:
      - heal
      - restart: crashed
      - check_liveness: 10s
      - change_members: {voters: all}
      - check_members: {voters: all}
      - check_liveness

  # No reply and no further command will make a single voter count again.
  commit_alone:
    parameters: [index, term, is_open]
    steps:
      - sleep: 300ms
      - if: is_open and majority == 1
        steps:
          - wait_committed: {index: index, servers: 1, start_term: term}
      - use: calm

tests:
  TestGrowAndShrinkMembers:
    title: one voter becomes three, all are replaced, and one is left
    source: thesis §4.1, §4.2.2
    servers: 5
    voters: [0]
    must_happen: [members_changed, applied_everywhere]
    steps:
      - {use: commit, with: {times: 1}}
      - restart: 0
      - {use: commit, with: {times: 1}}
      - for_each: [[0, 1, 2], [3, 4], [4], [0, 1, 2, 3, 4]]
        as: next
        steps:
          - change_members: {voters: next}
          - check_liveness
          - check_members: {voters: next}
          - restart: next
      - check_liveness

  TestChangeInNewTermMembers:
    title: a new leader is asked for a change before it has committed (the bug of 2015)
    source: thesis §4.1, with Ongaro's correction of 2015
    servers: 5
    voters: [0, 1, 2, 3]
    must_bite: any
    must_happen: [leader_replaced]
    steps:
      - {use: commit, with: {times: 1}}
      - check_one_leader: {save: first}
      - let: {a: first % 4}
      - let: {others: [(a + 1) % 4, (a + 2) % 4, (a + 3) % 4]}

      # A adds the spare server, and only that server gets the entry.
      - cut: {from: [a, 4], to: others}
      - drop: {rpc: append_entries, from: others}
      - ask_change: {server: a, voters: all}

      # B wins with the votes of C and D, which have no entry of its term yet.
      - attempts: 1000
        pause: 20ms
        or_fail: three of four voters elect no leader
        steps:
          - let: {b: current_leader}
          - next_attempt_if: not (b in others)
      - let: {rest: []}
      - for_each: others
        as: other
        steps:
          - {if: other != b, steps: [{append: {to: rest, value: other}}]}
      - pick_server: {from: rest, save: d}

      # B reaches only C. If it removes A now, the two are a majority, and commit.
      - cut: {from: d, to: others}
      - heal: drop
      - ask_change: {server: b, voters: others}
      - start: {server: b, command: random}
      - sleep: 400ms

      # A, D and the new server are a majority of A's configuration, and know nothing of B's entries.
      - heal
      - for_each: others
        as: other
        steps:
          - {if: other != d, steps: [{disconnect: other}]}
      - repeat: 6
        steps:
          - sleep: 500ms
          - start: {server: a, command: random}
      - connect: all
      - check_liveness: 10s
  TestOverwrittenChangeMembers:
    title: a change is overwritten, and the configuration before it holds again
    source: thesis §4.1
    servers: 5
    voters: [0, 1, 2, 3, 4]
    must_happen: [change_overwritten]
    ruled_out_by: [change_not_sent]
    steps:
      - {use: commit, with: {times: 1}}
      - check_one_leader: {save: a}
      - {use: lose_a_change, with: {a: a}}
      - use: all_five_again
  TestOverwrittenAfterRestartMembers:
    title: a server restarts with a change that is not committed, and then overwritten
    source: thesis §4.1
    servers: 5
    voters: [0, 1, 2, 3, 4]
    must_happen: [change_overwritten, restarted_with_state]
    ruled_out_by: [change_not_sent]
    steps:
      - {use: commit, with: {times: 1}}
      - check_one_leader: {save: a}
      - {use: lose_a_change, with: {a: a}}
      - restart: [a, a + 1]
      - use: all_five_again
  TestOverwrittenAfterSnapshotMembers:
    title: a server takes a snapshot while it has a change that is not committed
    source: thesis §4.1, §5.1
    servers: 5
    voters: [0, 1, 2, 3, 4]
    service: snapshotting
    must_bite: any
    must_happen: [change_overwritten, snapshot_taken, restarted_with_snapshot]
    ruled_out_by: [change_not_sent]
    steps:
      - {use: commit, with: {times: 8}}
      - check_one_leader: {save: a}
      # Services take a snapshot at the ninth command. It is committed only after the change was appended.
      - delay: {to: a, from: [a + 2, a + 3, a + 4], by: 250ms}
      - start: {server: a, command: random}
      - sleep: 160ms  # a Raft may send entries only with its heartbeats
      - drop: {from: a, to: [a + 2, a + 3, a + 4]}
      - ask_change: {server: a, voters: [a, a + 1, a + 2, a + 3]}
      - sleep: 500ms
      - disconnect: [a, a + 1]
      - heal
      - agree: {command: random, servers: 3, retry: true}
      - restart: a + 1
      - use: all_five_again

  TestSnapshotReplacesChangeMembers:
    title: a snapshot replaces a log with a change that was never committed
    source: thesis §4.1, §5.1
    servers: 5
    voters: [0, 1, 2, 3, 4]
    service: snapshotting
    must_happen: [members_changed, snapshot_installed]
    steps:
      - {use: commit, with: {times: 1}}
      - check_one_leader: {save: a}
      # A's change has a higher index than the one that the others commit.
      - disconnect: a
      - start: {server: a, command: random, times: 6}
      - ask_change: {server: a, voters: [a, a + 1, a + 2, a + 3]}
      - change_members: {voters: [a, a + 2, a + 3, a + 4]}
      - repeat: 30
        steps:
          - agree: {command: random, servers: 3, retry: true}
      - connect: a
      - check_liveness
      - {use: commit, with: {times: 1}}
      - check_members: {voters: [a, a + 2, a + 3, a + 4]}

  TestNewVoterVotesMembers:
    title: the vote of a server is needed that has not heard that it was added
    source: thesis §4.1
    servers: 4
    voters: [0, 1, 2]
    must_happen: [members_changed, leader_crashed]
    ruled_out_by: [change_refused, change_not_sent]
    steps:
      - {use: commit, with: {times: 1}}
      - disconnect: 3
      - check_one_leader: {save: a}
      # A Raft may wait until a new server has caught up (thesis §4.2.1). Then this situation cannot come about.
      - ask_change: {server: a, voters: all}
      - agree: {command: random, servers: 3, retry: true}
      - sleep: 1s
      - crash: a
      - connect: 3
      - check_majority: alive

  TestPromotedLearnerMembers:
    title: the vote of a learner is needed that has missed its promotion
    source: thesis §4.1, §4.2.1
    servers: 5
    voters: [0, 1, 2]
    must_happen: [members_changed, leader_crashed]
    steps:
      - change_members: {voters: [0, 1, 2], learners: [3, 4]}
      - change_members: {voters: [0, 1, 2, 3], learners: [4]}
      - {use: commit, with: {times: 1}}
      - disconnect: 4
      - change_members: {voters: all}
      - agree: {command: random, servers: 4, retry: true}
      - check_one_leader: {save: a}
      - crash: [a, (a % 4 + 1) % 4]
      - connect: 4
      - check_majority: alive

  TestRemovedLeaderMembers:
    title: a leader removes itself, and one of the two other voters is cut off
    source: thesis §4.2.2
    servers: 3
    voters: [0, 1, 2]
    must_bite: any
    must_happen: [members_changed]
    steps:
      - {use: commit, with: {times: 1}}
      - check_one_leader: {save: a}
      # The change and a command arrive together, so that a wrong commit shows in what is applied.
      - disconnect: a + 2
      - drop: {from: a}
      - ask_change: {server: a, voters: [a + 1, a + 2]}
      - start: {server: a, command: random}
      - sleep: 30ms
      - heal
      - sleep: 400ms
      - connect: all
      - change_members: {voters: [a + 1, a + 2]}
      - sleep: 2s
      - check_one_leader: {save: b}
      - check: {that: b != a, text: a removed server still leads}
      - check_liveness

  TestRemovedServerStandsMembers:
    title: only a server that has removed itself can win the election
    source: thesis §4.2.2, Figure 4.6
    servers: 2
    voters: [0, 1]
    must_happen: [leader_cut_off, restarted_with_state]
    steps:
      - {use: commit, with: {times: 1}}
      - check_one_leader: {save: a}
      - disconnect: a
      - ask_change: {server: a, voters: [a + 1]}
      - sleep: 100ms
      - restart: a
      - check_majority: all
  TestLastVoterMembers:
    title: a leader removes the only other voter, and must then commit an open command alone
    source: thesis §4.1
    servers: 2
    voters: [0, 1]
    must_bite: any
    must_happen: [members_changed]
    ruled_out_by: [change_not_sent]
    steps:
      # If a change is in force when it is appended, the command comes first.
      - {use: commit, with: {times: 1}}
      - check_one_leader: {save: a}
      - drop: {from: a}
      - start: {server: a, command: random, save_index: index, save_term: term, save_accepted: is_open}
      - sleep: 200ms
      - crash: a + 1
      - ask_change: {server: a, voters: [a]}
      - {use: commit_alone, with: {index: index, term: term, is_open: is_open}}

      # If it is in force when it is applied, the other voter acknowledges the change, but not the command after it.
      - check_one_leader: {save: b}
      - delay: {to: b, by: 200ms}
      - ask_change: {server: b, voters: [b]}
      - sleep: 10ms
      - drop: {from: b}
      - start: {server: b, command: random, save_index: index, save_term: term, save_accepted: is_open}
      - sleep: 300ms
      - crash: b + 1
      - {use: commit_alone, with: {index: index, term: term, is_open: is_open}}
  TestCutOffLeaderMembers:
    title: a leader that is cut off is asked to remove all others, one after the other
    source: thesis §4.1
    servers: 5
    voters: [0, 1, 2, 3, 4]
    must_happen: [leader_cut_off, change_overwritten]
    ruled_out_by: [change_not_sent]
    steps:
      - agree: {command: random, servers: all, retry: true, save: last}
      - check_one_leader: {save: a}
      - disconnect: a
      - for_each: [[a, a + 1, a + 2, a + 3], [a, a + 1, a + 2], [a, a + 1], [a]]
        as: fewer
        steps:
          - ask_change: {server: a, voters: fewer}
          - sleep: 120ms
      - start: {server: a, command: random}
      - sleep: 500ms
      - check_not_committed: last + 1
      - agree: {command: random, servers: 4, retry: true}
      - use: all_five_again

  TestSeveralAtOnceMembers:
    title: a leader is asked to replace two voters at once, and reaches only the new ones
    source: thesis §4.1, §4.3, Figure 4.2
    servers: 5
    voters: [0, 1, 2]
    must_bite: any
    must_happen: [members_changed]
    steps:
      - agree: {command: random, servers: all, retry: true, save: last}
      - check_one_leader: {save: first}
      - let: {a: first % 3}
      - cut: {from: [a, 3, 4], to: [(a + 1) % 3, (a + 2) % 3]}
      - ask_change: {server: a, voters: [a, 3, 4]}
      - start: {server: a, command: random}
      - sleep: 1s
      - check_not_committed: last + 1
      - heal
      - change_members: {voters: [0, 1, 2]}

      # Now a leader reaches only the old voters.
      - check_one_leader: {save: second}
      - disconnect: [3, 4]
      - ask_change: {server: second, voters: [second % 3, 3, 4]}
      - start: {server: second, command: random}
      - sleep: 1s
      - connect: all
      - change_members: {voters: [a, 3, 4]}
      - check_liveness

  TestLearnersDoNotCountMembers:
    title: a leader reaches its learners, and no other voter
    source: thesis §4.2.1
    servers: 5
    voters: [0, 1, 2]
    must_happen: [members_changed, restarted_with_state]
    steps:
      - change_members: {voters: [0, 1, 2], learners: [3, 4]}
      - agree: {command: random, servers: all, retry: true, save: last}
      - check_one_leader: {save: a}
      - crash: [(a % 3 + 1) % 3, (a % 3 + 2) % 3]
      - start: {server: a, command: random}
      - sleep: 3s
      - check_not_committed: last + 1
      - restart: crashed
      - check_liveness

  TestRemovedServerDisturbsMembers:
    title: a server that does not know of its removal keeps asking for votes
    source: thesis §4.2.3
    servers: 4
    voters: [0, 1, 2, 3]
    must_happen: [members_changed]
    steps:
      - {use: commit, with: {times: 1}}
      - check_one_leader: {save: a}
      - disconnect: a + 3
      - change_members: {voters: [a, a + 1, a + 2]}
      - {use: commit, with: {times: 1}}
      - connect: all
      # A leader may tell the server of its removal, and step down at the later term in the answer. That happens once,
      # perhaps between two rounds.
      - let: {is_stable: false}
      - repeat: 3
        steps:
          - if: not is_stable
            steps:
              - check_one_leader: {save: b}
              - start: {server: b, command: random, save_term: before}
              - sleep: 4s
              - start: {server: b, command: random, save_term: after, save_accepted: leads}
              - let: {is_stable: leads and after == before}
      - check:
          that: is_stable
          text: a removed server deposes the leader again and again
          unless: leadership_transferred

  TestRestartMembers:
    title: all servers restart after a change, with it in their logs and then in their snapshots
    source: thesis §4.1, §5.1
    servers: 5
    voters: [0, 1, 2]
    service: snapshotting
    must_happen: [members_changed, restarted_with_state, restarted_with_snapshot]
    steps:
      - change_members: {voters: [0, 1, 2, 3]}
      - {use: commit, with: {times: 1}}
      - restart: all
      - check_liveness
      - check_members: {voters: [0, 1, 2, 3]}
      - change_members: {voters: [2, 3, 4]}
      - {use: commit, with: {times: 21}}
      - crash: all
      - restart: [2, 3, 4]
      - check_majority: [2, 3, 4]
      - check_members: {voters: [2, 3, 4]}

  TestPartitionStormMembers:
    title: random changes while leaders are cut off, and messages are late
    source: thesis §4
    servers: 5
    voters: [0, 1, 2]
    must_bite: any
    must_happen: [leader_elected, members_changed]
    background:
      - {partition: {shape: minority, around: current_leader, for: 400ms..1100ms}, pause: 400ms..1200ms}
      - {delay: {chance: 15%, by: 1ms..300ms}}
      - {duplicate: {chance: 10%, after: 1ms..300ms}}
    steps:
      - {use: changes_and_commands, with: {most: 1}}
      - use: calm

  TestCrashStormMembers:
    title: random changes while servers crash
    source: thesis §4
    servers: 5
    voters: [0, 1, 2, 3]
    must_bite: any
    must_happen: [leader_elected, members_changed, restarted_with_state]
    background:
      - {crash: {servers: all, when: after_save, nth: 1..15, for: 100ms..600ms}, pause: 100ms..500ms}
      - {partition: {shape: isolate, for: 300ms..900ms}, pause: 400ms..900ms}
      - {delay: {chance: 10%, by: 1ms..200ms}}
    steps:
      - {use: changes_and_commands, with: {most: 1}}
      - use: calm

  TestSnapshotStormMembers:
    title: random changes while servers fall behind snapshots, and crash
    source: thesis §4, §5.1
    servers: 5
    voters: [0, 1, 2]
    service: staggered
    must_bite: any
    must_happen: [leader_elected, members_changed, snapshot_taken]
    background:
      - {crash: {servers: all, when: after_save, nth: 5..30, for: 100ms..600ms}, pause: 300ms..900ms}
      - {partition: {shape: isolate, for: 200ms..800ms}, pause: 300ms..900ms}
      - {delay: {chance: 10%, by: 1ms..200ms}}
    steps:
      - {use: changes_and_commands, with: {most: 5}}
      - use: calm
      - {use: commit, with: {times: 11}}
      - restart: all
      - check_liveness

  # The seed draws the dimensions: see swarm.yaml.
  TestSwarmMembers:
    title: random changes in a storm with random settings
    source: thesis §4, §5.1
    draw:
      servers: [4, 4, 5, 5, 5, 7]
      voters: {one: [0], two: [0, 1], three: [0, 1, 2]}
      snapshot_every: [never, never, 1, 3, 10, 25]
      faults_last: [20ms..300ms, 300ms..900ms, 600ms..1500ms]
      links:
        none: []
        leader cut off: {partition: {shape: isolate, around: current_leader, for: $faults_last}, pause: 400ms..1200ms}
        server cut off: {partition: {shape: isolate, for: $faults_last}, pause: 100ms..500ms}
        leader in minority: {partition: {shape: minority, around: current_leader, for: $faults_last}, pause: 400ms..1200ms}
        leader hears nothing: {partition: {shape: isolate, around: current_leader, lost: received, for: $faults_last}, pause: 400ms..1200ms}
        minority unheard: {partition: {shape: minority, lost: sent, for: $faults_last}, pause: 200ms..700ms}
      messages:
        late: {delay: {chance: 15%, by: 1ms..300ms}}
        lost: {drop: {chance: 10%}}
        twice: {duplicate: {chance: 15%, after: 1ms..600ms}}
      machines:
        none: []
        crashes at saves: {crash: {servers: all, when: after_save, nth: 1..15, for: $faults_last}, pause: 200ms..600ms}
        all restart: {down: {servers: all, for: 20ms..200ms}, pause: 1500ms..2500ms}
        leader pauses: {freeze: {servers: current_leader, for: $faults_last}, pause: 600ms..1200ms}
        saves fail: {disk_error: {servers: all, chance: 5%, for: $faults_last}, pause: 100ms..500ms}
        restarts: {down: {servers: 0..n - 1, for: $faults_last}, pause: 200ms..700ms}
      snapshots:
        none: []
        unreadable: {unreadable_snapshot: {servers: all, for: 200ms..600ms}, pause: 300ms..900ms}
      services:
        none: []
        stall: {stall: {servers: 0..n - 1, for: 300ms..3s}, pause: 10ms..300ms}
      calls:
        changes:
          - ask_random_change
          - start: {server: each_alive, command: random, times: 0..2}
          - sleep: 20ms..200ms
        all:
          - {if_offered: reads, steps: [{read: each_alive}]}
          - ask_random_change
          - start: {server: each_alive, command: random, times: 0..2}
          - {if_offered: transfer, steps: [{chance: 8%, steps: [{transfer_leadership: {server: current_leader, to: 0..n - 1}}]}]}
          - sleep: 20ms..200ms
      outage_lasts: [500ms, 1s, 2s, 4s, 10s, 1min]
      outage:
        server cut off: {partition: isolate}
        leader cut off: {partition: {shape: minority, around: leader}}
        server down: {down: 0..n - 1}
        leader paused: {freeze: leader}
        followers' services stalled: {stall: {servers: [leader + 1, leader + 2, leader + 3], for: length + 3s}}
        restart with stalled services: [{stall: {servers: [leader - 1, leader - 2, leader - 3], for: length + 3s}}, {restart: leader - 1}]
      before_it_ends:
        leader cut off: {partition: {shape: isolate, around: current_leader}}
        leader down: {down: current_leader}
        leader in minority: {partition: {shape: minority, around: current_leader}}
      ending:
        disk replaced:
          - {repeat: 2, steps: [{replace_disk: n - 1}, check_liveness]}  # the first time, the server may be the leader
        others leave:
          - change_members: {voters: [n - 2, n - 1]}
          - restart: [n - 2, n - 1]
          - check_liveness: 10s
    servers: $servers
    voters: $voters
    snapshot_every: $snapshot_every
    cost: 3
    must_bite: any
    must_happen: [leader_elected, members_changed]
    not_judged_by: [rpc_flood]
    background: [$links, $messages, $machines, $snapshots, $services]
    steps:
      - let: {end: now + 5250ms}
      - {repeat: 35, steps: [{if: now < end, steps: $calls}]}
      - heal
      - restart: crashed
      - connect: disconnected
      - check_liveness: 10s
      - check_one_leader: {save: leader}
      - let: {length: $outage_lasts, until: now + length}
      - $outage
      - let: {end: now + 1500ms}
      - {repeat: 10, steps: [{if: now < end, steps: $calls}]}
      - {if: now < until, steps: [{sleep: until - now}]}
      - $before_it_ends
      - let: {end: now + 2100ms}
      - {repeat: 14, steps: [{if: now < end, steps: $calls}]}
      - heal
      - restart: crashed
      - connect: disconnected
      - use: calm
      - {if_offered: reads, steps: [check_reads]}
      - $ending

  TestAimedMembers:
    title: random changes while faults begin at rare events
    source: thesis §4, §5.1
    draw:
      servers: [4, 5]
      snapshot_every: [never, 2, 3, 10]
      links:
        cut off: {partition: {shape: isolate, around: target, for: 200ms..900ms}, at: rare_event, pause: 0ms..600ms}
        in minority: {partition: {shape: minority, around: target, for: 500ms..1200ms}, at: rare_event, pause: 0ms..600ms}
      machines:
        restart: {down: {servers: target, for: 1ms..20ms}, at: rare_event, pause: 0ms..500ms}
        follower restarts: {down: {servers: target, for: 1ms..20ms}, at: rare_follower_event}
        all restart: {down: {servers: all, for: 1ms..20ms}, at: rare_event, pause: 1s..2s}
        stall and restart:
          - {stall: {servers: target, for: 200ms..1500ms}, at: rare_event}
          - {down: {servers: target, for: 1ms..300ms}, at: rare_event, pause: 0ms..1s}
    servers: $servers
    voters: [0, 1, 2]
    snapshot_every: $snapshot_every
    cost: 3
    must_bite: any
    must_happen: [leader_elected, members_changed]
    not_judged_by: [rpc_flood]
    background:
      - {delay: {around: target, by: 1ms..900ms, for: 2ms}, at: rare_event, pause: 0ms..600ms}
      - {duplicate: {around: target, after: 1ms..900ms, for: 2ms}, at: rare_event, pause: 0ms..200ms}
      - $links
      - $machines
    steps:
      - repeat: 120
        steps:
          - if: now < 15s
            steps:
              - {chance: 40%, steps: [ask_random_change]}
              - start: {server: each_alive, command: random, times: 0..2}
              - sleep: 20ms..200ms
      - heal
      - restart: crashed
      - connect: disconnected
      - use: calm
