# yaml-language-server: $schema=../../../suites/schema.json
# Storms that end, for what is wrong only in the calm after them.

part: 2L
title: liveness
tests:
  TestCalm2L:
    title: after a storm there is a leader, and all go on
    source: Raft §5.2, §5.3, §7
    servers: 5
    network: unreliable
    service: snapshotting
    background:
      - {partition: {shape: isolate, around: current_leader, for: 100ms..900ms}, pause: 3s..6s}
      - {down: {servers: 0, for: 100ms..2s}, pause: 1s..2s}
      - {down: {servers: [1, 2], for: 100ms..500ms}, pause: 3s..6s}
    must_happen: [messages_lost, restarted_with_state]
    steps:
      - repeat: 50
        steps:
          - start: {server: all, command: random}
          - sleep: 200ms
      - heal
      - network: reliable
      - check_liveness

  TestAbsence2L:
    title: a follower is down for three seconds
    source: Raft §5.3
    servers: 3
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - down: {servers: leader + 1, for: 3s}
      - repeat: 10
        steps:
          - agree: {command: random, servers: 2, retry: true}
          - sleep: 300ms
      - heal
      - check_liveness
