# yaml-language-server: $schema=schema.json
# The workloads of `raftkit perf`. No step has a deadline that can fail a test, so only the oracles judge.
#
# `submit` gives up after 30 s. No command begins after that time, so a slow Raft stays within the limit of 120 s.

part: perf
title: workloads for measuring
shared:
  command:
    parameters: [appliers]
    steps:
      - if: now < 30s
        steps: [submit: {command: random, servers: appliers}]

tests:
  TestLatencyPerf:
    title: one command at a time, and then none
    servers: 3
    delays: false
    measures: [commit_latency, idle_rpcs]
    must_happen: [applied_everywhere]
    steps:
      - sleep: 1s
      # Without the random pause, each command would meet the heartbeats in the same phase.
      - repeat: 8
        steps:
          - {use: command, with: {appliers: n}}
          - sleep: 0ms..100ms
      - sleep: 1500ms..2500ms

  TestLoadPerf:
    title: ten clients, each with one command at a time
    servers: 3
    delays: false
    measures: [loaded_latency, throughput, rpcs_per_command, bytes_per_command, saved_bytes_per_command]
    must_happen: [applied_everywhere]
    steps:
      - {use: command, with: {appliers: n}}
      - sleep: 0ms..100ms
      - parallel: 10
        steps:
          - repeat: 4
            steps: [{use: command, with: {appliers: 1}}]

  TestFailoverPerf:
    title: the leader crashes
    source: Raft §9.3, Figure 16
    servers: 5
    delays: false
    measures: [failover]
    must_happen: [applied_everywhere]
    steps:
      - repeat: 3
        steps:
          - {use: command, with: {appliers: n}}
          - sleep: 0ms..100ms
          - let: {leader: current_leader}
          - if: leader != none and now < 30s
            steps:
              - crash: leader
              - submit: random
              # If that command was never applied, the old leader must not come back and end the failover.
              - if: now < 30s
                steps: [restart: leader]

  TestCatchUpPerf:
    title: a follower is cut off for eight commands and about a second
    servers: 3
    delays: false
    measures: [catch_up]
    must_happen: [applied_everywhere]
    steps:
      - {use: command, with: {appliers: n}}
      - let: {leader: current_leader}
      - if: leader != none and now < 30s
        steps:
          - disconnect: leader + 1
          - parallel: 4
            steps:
              - repeat: 2
                steps: [{use: command, with: {appliers: 1}}]
          - sleep: 1s..1200ms
          - connect: disconnected
          # The follower may cause an election, and a new leader commits old entries only with a new one.
          - submit: {command: random, servers: all}

other_sizes:
  TestLatencyPerf: {servers: [4, 5, 6, 7, 8, 9]}
  TestLoadPerf: {servers: [4, 5, 6, 7, 8, 9]}
  TestFailoverPerf: {servers: [3, 4, 6, 7, 8, 9]}
  TestCatchUpPerf: {servers: [4, 5, 6, 7, 8, 9]}
