# yaml-language-server: $schema=schema.json
part: 2A
title: leader election

tests:
  TestInitialElection2A:
    title: initial election
    source: Raft §5.2
    servers: 3
    must_happen: [leader_elected]
    steps:
      - check_one_leader
      - sleep: 50ms                   # followers learn of the election
      - check_terms: {at_least: 1, save: term}
      - sleep: 2 * election_timeout
      - check_terms: {save: later_term}
      - warn: {when: later_term != term, text: the term changed even though nothing failed}
      - check_one_leader

  TestReElection2A:
    title: election after network failure
    source: Raft §5.2
    servers: 3
    must_happen: [leader_cut_off, leader_replaced]
    steps:
      - check_one_leader: {save: leader}

      # if the leader is cut off, another one is elected
      - disconnect: leader
      - check_one_leader

      # if the old leader comes back, it does not disturb the new one
      - connect: leader
      - check_one_leader: {save: leader2}

      # without a majority nobody is elected
      - disconnect: [leader2, leader2 + 1]
      - sleep: 2 * election_timeout
      - check_no_leader

      # a majority comes together, and elects
      - connect: leader2 + 1
      - check_one_leader

      # the last one comes back, and the leader stays
      - connect: leader2
      - check_one_leader

  TestManyElections2A:
    title: multiple elections
    source: Raft §5.2
    servers: 7
    cost: 3
    must_happen: [server_cut_off, leader_elected]
    steps:
      - check_one_leader
      - repeat: 9
        steps:
          # three of seven are gone, or fewer, since they may coincide: a majority remains
          - pick_server: {save: first}
          - pick_server: {save: second}
          - pick_server: {save: third}
          - disconnect: [first, second, third]
          - check_one_leader
          - connect: [first, second, third]
      - check_one_leader

# For an app with a fixed number of servers. The point of TestManyElections2A is that it has seven.
other_sizes:
  TestInitialElection2A: {servers: [4, 5, 6, 7]}
  TestReElection2A:
    servers: [4, 5, 6, 7]
    steps:
      - check_one_leader: {save: leader}
      - disconnect: leader
      - check_one_leader
      - connect: leader
      - check_one_leader: {save: leader2}

      # one server is missing for a majority, and then it comes back
      - {repeat: n - majority + 1, as: i, steps: [disconnect: leader2 + i]}
      - sleep: 2 * election_timeout
      - check_no_leader
      - connect: leader2 + 1
      - check_one_leader

      - connect: disconnected
      - check_one_leader
