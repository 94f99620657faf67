# yaml-language-server: $schema=../schema.json
# Messages that are late, overtaken, repeated, or answered when nobody asks any more.

part: chaos
title: late messages
shared:
  # For three seconds at most: where there is PreVote, nobody replaces a leader whom the others hear.
  wait_for_leader:
    parameters: [among]
    steps:
      - repeat: 60
        steps:
          - {if: current_leader not in among, steps: [{sleep: 50ms}]}

tests:
  TestOvertakenEntriesChaos:
    title: entries overtake each other, and come twice
    source: Raft §5.3, Figure 2
    servers: 5
    must_happen: [commands_in_flight]
    background:
      - {delay: {rpc: append_entries, reply: false, chance: 30%, by: 20ms..400ms, for: 5s}}
      - {duplicate: {rpc: append_entries, chance: 30%, after: 20ms..400ms, for: 5s}}
    steps:
      - start_workload: {clients: 4, keys: 2}
      - repeat: 80
        steps:
          - start: {server: each_alive, command: random, times: 1..3}
          - sleep: 20ms..120ms
      - heal
      - check_liveness
      - check_linearizable

  TestLateAcknowledgementsChaos:
    title: acknowledgements of earlier terms arrive
    source: Raft §5.1, §5.3
    servers: 5
    must_happen: [leader_cut_from_majority, entry_overwritten]
    background:
      - {delay: {reply: true, chance: 50%, by: 100ms..2s, for: 5s}}
      - {partition: {shape: minority, around: current_leader, for: 700ms..1200ms}, pause: 300ms..900ms}
    steps:
      - repeat: 120
        steps:
          - start: {server: each_alive, command: random, times: 1..3}
          - sleep: 50ms..150ms
      - heal
      - check_liveness

      # with election timeouts above a second, only a longer partition replaces a leader
      - check_one_leader: {save: old}
      - let: {others: [old + 2, old + 3, old + 4]}
      - delay: {reply: true, from: old + 1, to: old, by: 1s..3s}
      - cut: {from: [old, old + 1], to: others}
      - start: {server: old, command: random, times: 3}
      - check_majority: others
      - heal
      - sleep: 3s
      - check_liveness

  TestSlowAnswersChaos:
    title: entries arrive at the leader while acknowledgements are on their way
    source: Raft §5.3
    servers: 5
    must_happen: [commands_in_flight]
    background:
      - {delay: {rpc: append_entries, reply: true, by: 20ms..200ms, for: 5s}}
      - {drop: {rpc: append_entries, reply: false, chance: 30%, for: 5s}}
      - {partition: {shape: minority, around: current_leader, for: 700ms..1s}, pause: 1s..2s}
    steps:
      - start_workload: {clients: 4, keys: 2}
      - repeat: 80
        steps:
          - start: {server: each_alive, command: random, times: 1..3}
          - sleep: 20ms..150ms
      - heal
      - check_liveness
      - check_linearizable

  TestFrozenLeaderChaos:
    title: a leader stands still, and goes on when another leads
    source: Raft §5.1, §8
    servers: 5
    must_happen: [leader_elected]
    background:
      - {freeze: {servers: current_leader, for: 800ms..2s}, pause: 500ms..1500ms}
    steps:
      - start_workload: {clients: 4, keys: 2}
      - sleep: 10s
      - heal
      - check_liveness
      - check_linearizable

  TestLongFreezeChaos:
    title: a process stands still for many seconds, and is still a server when it goes on
    source: Raft §5.1, §5.6
    servers: 3
    must_happen: [leader_elected, applied_everywhere]
    steps:
      # To the others it is a crash; to itself no time has passed, and all that it waits for is late.
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - for_each: [leader, leader + 1]
        as: server
        steps:
          - freeze: {servers: server, for: 6s..12s}
          - sleep: 2 * election_timeout
          - agree: {command: random, servers: 2, retry: true}
          - sleep: 12s
          - check_liveness

  TestTwoCandidatesAtOnceChaos:
    title: two candidates stand at one moment, and the others hear of both at once
    source: Raft §5.2
    servers: 5
    must_bite: any
    must_happen: [leader_elected]
    steps:
      - repeat: 20
        steps:
          - check_one_leader: {save: leader}
          - let: {candidates: [leader + 1, leader + 2], voters: [leader, leader + 3, leader + 4]}
          # two stand still for longer than they wait for a leader, and go on together while the voters stand still
          - cut: {from: leader, to: candidates}
          - freeze: {servers: candidates, for: 1200ms}
          - sleep: 1195ms
          - freeze: {servers: voters, for: 30ms}
          - sleep: 100ms
          - heal
      - check_liveness

  TestOldAcknowledgementChaos:
    title: a leader leads again, and an answer from its first term arrives
    source: Raft §5.1, §5.3
    servers: 5
    must_happen: [leader_cut_from_majority, entry_overwritten]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - let: {follower: leader + 1, others: [leader + 2, leader + 3, leader + 4]}

      # one follower gets twenty entries, and its answers take six seconds; nobody hears of it meanwhile
      - cut: {from: [leader, follower], to: others}
      - delay: {rpc: append_entries, reply: true, from: follower, to: leader, by: 6s}
      - start: {server: leader, command: random, times: 20}
      - sleep: 300ms
      - drop: {reply: false, around: follower}

      # the others elect a leader of their own, and an entry of its term replaces these twenty
      - {use: wait_for_leader, with: {among: others}}
      - start: {server: others, command: random}
      - sleep: 300ms
      - heal: partition
      - sleep: 300ms
      - agree: {command: random, servers: 4, retry: true, save: last}

      # the first one does not hear that leader, and is elected again by those who do
      - let: {second: current_leader}
      - cut: {from: second, to: leader}
      - {use: wait_for_leader, with: {among: [leader]}}

      # one server is left to follow it: that is no majority, unless the old answers count
      - {if: second == leader + 2, steps: [{crash: [second, leader + 3]}], else: [{crash: [second, leader + 2]}]}
      - start: {server: leader, command: random, times: 5}
      - sleep: 6s
      - check_not_committed: last + 1
      - heal
      - restart: crashed
      - check_liveness
