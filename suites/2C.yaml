# yaml-language-server: $schema=schema.json
part: 2C
title: persistence

shared:
  # Three clients offer commands while servers come and go; nothing that was committed may be lost.
  churn:
    steps:
      - start_clients: {clients: 3}
      - repeat: 20
        steps:
          - chance: 20%
            steps:
              - pick_server: {save: server}
              - disconnect: server
          - chance: 50%
            steps:
              - pick_server: {save: server}
              - {if: server in crashed, steps: [{restart: {servers: server, connect: false}}]}
              - connect: server
          - chance: 20%
            steps:
              - pick_server: {save: server}
              - {if: server in alive, steps: [{crash: server}]}
          # rare enough that the servers can often keep up, too often for everything to settle down
          - sleep: 0.7 * election_timeout

      - sleep: election_timeout
      - network: reliable
      - restart: {servers: crashed, connect: false}
      - connect: all
      - stop_clients: {save: acknowledged}

      - sleep: election_timeout
      - agree: {command: random, servers: all, retry: true, save: last}
      - check_log_holds: {commands: acknowledged, up_to: last, only_numbers: true}

tests:
  TestPersist12C:
    title: basic persistence
    source: Raft §5.2, Figure 2
    servers: 3
    cost: 2
    must_happen: [leader_cut_off, restarted_with_state]
    steps:
      - agree: {command: 11, servers: all, retry: true}

      # all crash and come back
      - restart: {servers: all, connect: false}
      - for_each: all
        as: server
        steps:
          - disconnect: server
          - connect: server
      - agree: {command: 12, servers: all, retry: true}

      # the leader crashes and comes back
      - check_one_leader: {save: leader}
      - disconnect: leader
      - restart: leader
      - agree: {command: 13, servers: all, retry: true}

      # the leader misses a command, crashes and comes back
      - check_one_leader: {save: leader2}
      - disconnect: leader2
      - agree: {command: 14, servers: n - 1, retry: true}
      - restart: leader2
      - wait_committed: {index: 4, servers: all}             # before a leader or a follower goes again

      # a follower misses a command, crashes and comes back
      - check_one_leader: {save: leader3}
      - let: {follower: leader3 + 1}
      - disconnect: follower
      - agree: {command: 15, servers: n - 1, retry: true}
      - restart: follower
      - agree: {command: 16, servers: all, retry: true}

  TestPersist22C:
    title: more persistence
    source: Raft §5.2, §5.4
    servers: 5
    cost: 7
    must_happen: [server_cut_off, restarted_with_state]
    steps:
      - repeat: 5
        as: round
        steps:
          - agree: {command: 11 + 3 * round, servers: all, retry: true}

          # two followers miss a command
          - check_one_leader: {save: leader}
          - disconnect: [leader + 1, leader + 2]
          - agree: {command: 12 + 3 * round, servers: n - 2, retry: true}

          # the three that have it go, the two that miss it crash and come back: no majority has all
          - disconnect: [leader, leader + 3, leader + 4]
          - restart: {servers: [leader + 1, leader + 2], connect: false}
          - connect: [leader + 1, leader + 2]
          - sleep: election_timeout

          # one that has it comes back, and must lead
          - restart: leader + 3
          - agree: {command: 13 + 3 * round, servers: n - 2, retry: true}

          - connect: [leader + 4, leader]
      - agree: {command: 1000, servers: all, retry: true}

  TestPersist32C:
    title: partitioned leader and one follower crash, leader restarts
    source: Raft §5.2, §5.4
    servers: 3
    must_happen: [leader_crashed, restarted_with_state]
    steps:
      - agree: {command: 101, servers: 3, retry: true}

      - check_one_leader: {save: leader}
      - disconnect: leader + 2
      - agree: {command: 102, servers: 2, retry: true}

      # of the two that have 102 one comes back, beside the one that misses it
      - crash: [leader, leader + 1]
      - connect: leader + 2
      - restart: leader
      - agree: {command: 103, servers: 2, retry: true}

      - restart: leader + 1
      - agree: {command: 104, servers: all, retry: true}

  TestFigure82C:
    title: Figure 8
    source: Raft §5.4.2
    servers: 5
    cost: 20
    must_happen: [leader_crashed, restarted_with_state]
    steps:
      - agree: {command: random, servers: 1, retry: true}
      - repeat: 1000
        steps:
          - start: {server: each_alive, command: random, save_accepted_by: leader}

          # most leaders crash before their command can commit, some after
          - chance: 10%
            steps: [{sleep: 0ms..499ms}]
            else: [{sleep: 0ms..12ms}]
          - {if: leader != none, steps: [{crash: leader}]}

          # enough stay for a majority, most of the time
          - if: alive < 3
            steps:
              - pick_server: {save: lucky}
              - {if: lucky in crashed, steps: [{restart: lucky}]}

      - restart: crashed
      - agree: {command: random, servers: all, retry: true}

  TestUnreliableAgree2C:
    title: unreliable agreement
    source: Raft §5.3
    servers: 5
    network: unreliable
    cost: 5
    must_happen: [messages_lost, commands_in_flight]
    steps:
      - repeat: 49
        as: i
        from: 1
        steps:
          - background: 4
            as: j
            steps:
              - agree: {command: 100 * i + j, servers: 1, retry: true}
          - agree: {command: i, servers: 1, retry: true}
      - network: reliable
      - wait_for_background
      - agree: {command: 100, servers: all, retry: true}

  TestFigure8Unreliable2C:
    title: Figure 8 (unreliable)
    source: Raft §5.4.2
    servers: 5
    network: unreliable
    cost: 22
    must_happen: [messages_lost, replies_reordered, leader_cut_off]
    steps:
      - agree: {command: 0..9999, servers: 1, retry: true}
      - repeat: 1000
        as: round
        steps:
          - {if: round == 200, steps: [{network: {long_reordering: true}}]}
          - start: {server: all, command: 0..9999, only_among: connected, save_accepted_by: leader}

          - chance: 10%
            steps: [{sleep: 0ms..499ms}]
            else: [{sleep: 0ms..12ms}]
          - if: leader != none
            steps:
              - {chance: 50%, steps: [{disconnect: leader}]}

          - if: connected < 3
            steps:
              - pick_server: {save: lucky}
              - {if: lucky in disconnected, steps: [{connect: lucky}]}

      # the network stays unreliable
      - connect: all
      - agree: {command: 0..9999, servers: all, retry: true}

  TestReliableChurn2C:
    title: churn
    source: Raft §5
    servers: 5
    cost: 90
    must_happen: [server_cut_off, applied_everywhere]
    steps:
      - use: churn

  TestUnreliableChurn2C:
    title: unreliable churn
    source: Raft §5
    servers: 5
    network: unreliable
    cost: 16
    must_happen: [server_cut_off, applied_everywhere, messages_lost]
    steps:
      - use: churn

# For an app with a fixed number of servers.
other_sizes:
  TestPersist12C: {servers: [4, 5, 6, 7]}
  TestUnreliableAgree2C: {servers: [3, 4, 6, 7]}
  TestPersist32C:
    servers: [4, 5, 6, 7]
    steps:
      - agree: {command: 101, servers: all, retry: true}

      # the smallest majority gets 102, and crashes
      - check_one_leader: {save: leader}
      - {repeat: n - majority, as: i, from: 1, steps: [disconnect: leader - i]}
      - agree: {command: 102, servers: majority, retry: true}
      - crash: connected

      # just enough of them come back to make a majority with those that miss it
      - connect: alive
      - {repeat: 2 * majority - n, as: i, steps: [restart: leader + i]}
      - agree: {command: 103, servers: majority, retry: true}

      - restart: crashed
      - agree: {command: 104, servers: all, retry: true}

# For the Go labs of these years: servers crash where older tests only cut them off.
editions:
  2025..2026:
    TestPersist12C:
      must_happen: [leader_crashed, restarted_with_state]
      steps:
        - agree: {command: 11, servers: all, retry: true}
        - crash: all
        - restart: all
        - agree: {command: 12, servers: all, retry: true}

        - check_one_leader: {save: leader}
        - restart: leader
        - agree: {command: 13, servers: all, retry: true}

        - check_one_leader: {save: leader2}
        - crash: leader2
        - agree: {command: 14, servers: n - 1, retry: true}
        - restart: leader2
        - wait_committed: {index: 4, servers: all}

        - check_one_leader: {save: leader3}
        - crash: leader3 + 1
        - agree: {command: 15, servers: n - 1, retry: true}
        - restart: leader3 + 1
        - agree: {command: 16, servers: all, retry: true}

    TestPersist22C:
      must_happen: [restarted_with_state]
      steps:
        - repeat: 5
          as: round
          steps:
            - agree: {command: 11 + 3 * round, servers: all, retry: true}
            - check_one_leader: {save: leader}
            - crash: [leader + 1, leader + 2]
            - agree: {command: 12 + 3 * round, servers: n - 2, retry: true}

            - crash: [leader, leader + 3, leader + 4]
            - restart: [leader + 1, leader + 2]
            - sleep: election_timeout
            - restart: leader + 3
            - agree: {command: 13 + 3 * round, servers: n - 2, retry: true}
            - restart: [leader + 4, leader]
        - agree: {command: 1000, servers: all, retry: true}
