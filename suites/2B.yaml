# yaml-language-server: $schema=schema.json
part: 2B
title: log

tests:
  TestBasicAgree2B:
    title: basic agreement
    source: Raft §5.3
    servers: 3
    must_happen: [applied_everywhere]
    steps:
      - repeat: 3
        as: i
        from: 1
        steps:
          - check_not_committed: i        # nothing commits before somebody starts it
          - agree: {command: 100 * i, servers: all, index: i}

  TestRPCBytes2B:
    title: RPC byte count
    source: Raft §5.3
    servers: 3
    must_happen: [applied_everywhere]
    steps:
      - agree: {command: 99, servers: all}
      - let: {before: bytes_sent}
      - repeat: 10
        as: index
        from: 2
        steps:
          - agree: {command: random_string(5000), servers: all, index: index}
      # each command goes to each follower once; 50 000 bytes for everything else
      - check_bytes: {since: before, at_most: n * 50000 + 50000}

  TestFollowerFailure2B:
    title: progressive failure of followers
    source: Raft §5.3
    servers: 3
    must_happen: [server_cut_off, leader_cut_from_majority]
    steps:
      - agree: {command: 101, servers: all}

      # one follower is gone: the leader and the other one agree
      - check_one_leader: {save: leader}
      - disconnect: leader + 1
      - agree: {command: 102, servers: n - 1}
      - sleep: election_timeout
      - agree: {command: 103, servers: n - 1}

      # the other one is gone too: a command is accepted, and never commits
      - check_one_leader: {save: leader2}
      - disconnect: [leader2 + 1, leader2 + 2]
      - start: {server: leader2, command: 104, expect: {accepted: true, index: 4}}
      - sleep: 2 * election_timeout
      - check_not_committed: 4

  TestLeaderFailure2B:
    title: failure of leaders
    source: Raft §5.3
    servers: 3
    must_happen: [leader_cut_off, leader_cut_from_majority]
    steps:
      - agree: {command: 101, servers: all}

      # the first leader is gone: the others elect one, and agree
      - check_one_leader: {save: leader}
      - disconnect: leader
      - agree: {command: 102, servers: n - 1}
      - sleep: election_timeout
      - agree: {command: 103, servers: n - 1}

      # the second one is gone: nobody has a majority
      - check_one_leader: {save: leader2}
      - disconnect: leader2
      - start: {server: all, command: 104}
      - sleep: 2 * election_timeout
      - check_not_committed: 4

  TestFailAgree2B:
    title: agreement after follower reconnects
    source: Raft §5.3
    servers: 3
    must_happen: [server_cut_off, caught_up]
    steps:
      - agree: {command: 101, servers: all}

      # a follower is gone: two of three go on
      - check_one_leader: {save: leader}
      - disconnect: leader + 1
      - agree: {command: 102, servers: n - 1}
      - agree: {command: 103, servers: n - 1}
      - sleep: election_timeout
      - agree: {command: 104, servers: n - 1}
      - agree: {command: 105, servers: n - 1}

      # it comes back, and all three agree again
      - connect: leader + 1
      - agree: {command: 106, servers: all, retry: true}
      - sleep: election_timeout
      - agree: {command: 107, servers: all, retry: true}

  TestFailNoAgree2B:
    title: no agreement if too many followers disconnect
    source: Raft §5.3, §5.4
    servers: 5
    must_happen: [leader_cut_from_majority, applied_everywhere]
    steps:
      - agree: {command: 10, servers: all}

      # three of five are gone: a command is accepted, and does not commit
      - check_one_leader: {save: leader}
      - disconnect: [leader + 1, leader + 2, leader + 3]     # server numbers wrap around
      - start: {server: leader, command: 20, expect: {accepted: true, index: 2}}
      - sleep: 2 * election_timeout
      - check_not_committed: 2

      # they come back, and may have elected a leader of their own: index 2 is free for it
      - connect: [leader + 1, leader + 2, leader + 3]
      - check_one_leader: {save: leader2}
      - start: {server: leader2, command: 30, expect: {accepted: true, index: 2..3}}
      - agree: {command: 1000, servers: all, retry: true}

  TestConcurrentStarts2B:
    title: concurrent Start()s
    source: Raft §5.3
    servers: 3
    must_happen: [commands_in_flight, applied_everywhere]
    steps:
      - attempts: 5
        pause: 3s
        or_fail: term changed too often
        steps:
          - check_one_leader: {save: leader}
          - start: {server: leader, command: 1, save_term: term, save_accepted: leads}
          - next_attempt_if: not leads

          # five commands at once
          - let: {indexes: []}
          - parallel: 5
            as: i
            steps:
              - start: {server: leader, command: 100 + i, save_index: index, save_term: in_term, save_accepted: accepted}
              - {if: accepted and in_term == term, steps: [{append: {to: indexes, value: index}}]}
          - next_attempt_if: terms != [term]

          # every one of them is committed
          - let: {commands: []}
          - for_each: indexes
            as: index
            steps:
              - wait_committed: {index: index, servers: all, start_term: term, save: command}
              - next_attempt_if: command == none             # the term moved on meanwhile
              - append: {to: commands, value: command}
          - repeat: 5
            as: i
            from: 100
            steps:
              - check: {that: i in commands, text: a command that the leader accepted is missing from the log}

  TestRejoin2B:
    title: rejoin of partitioned leader
    source: Raft §5.3
    servers: 3
    must_happen: [leader_cut_off, entry_overwritten]
    steps:
      - agree: {command: 101, servers: all, retry: true}

      # the leader is cut off, and takes commands that cannot commit
      - check_one_leader: {save: leader}
      - disconnect: leader
      - start: {server: leader, command: 102}
      - start: {server: leader, command: 103}
      - start: {server: leader, command: 104}

      # the others commit another 103 at index 2
      - agree: {command: 103, servers: 2, retry: true}

      # the second leader is cut off, the first one comes back
      - check_one_leader: {save: leader2}
      - disconnect: leader2
      - connect: leader
      - agree: {command: 104, servers: 2, retry: true}

      # all together again
      - connect: leader2
      - agree: {command: 105, servers: all, retry: true}

  TestBackup2B:
    title: leader backs up quickly over incorrect follower logs
    source: Raft §5.3
    servers: 5
    cost: 6
    must_happen: [leader_cut_from_majority, entry_overwritten, caught_up]
    steps:
      - agree: {command: random, servers: all, retry: true}

      # the leader and one follower stand alone, and take 50 commands that cannot commit
      - check_one_leader: {save: leader}
      - disconnect: [leader + 2, leader + 3, leader + 4]
      - start: {server: leader, command: random, times: 50}
      - sleep: election_timeout / 2
      - disconnect: [leader, leader + 1]

      # the other three commit 50 commands of their own
      - connect: [leader + 2, leader + 3, leader + 4]
      - repeat: 50
        steps:
          - agree: {command: random, servers: 3, retry: true}

      # one of them is cut off; their leader takes 50 commands that cannot commit
      - check_one_leader: {save: leader2}
      - let: {other: leader + 2}
      - {if: leader2 == other, steps: [{let: {other: leader2 + 1}}]}
      - disconnect: other
      - start: {server: leader2, command: random, times: 50}
      - sleep: election_timeout / 2

      # the first two and the one cut off last: three logs that differ by many entries
      - disconnect: all
      - connect: [leader, leader + 1, other]
      - repeat: 50
        steps:
          - agree: {command: random, servers: 3, retry: true}

      # everybody
      - connect: all
      - agree: {command: random, servers: all, retry: true}

  TestCount2B:
    title: RPC counts aren't too high
    source: Raft §5.3
    servers: 3
    must_happen: [commands_in_flight, applied_everywhere]
    steps:
      - check_one_leader
      - check_rpcs: {at_least: 1, at_most: 30}               # the election

      - attempts: 5
        pause: 3s
        or_fail: term changed too often
        steps:
          - check_one_leader: {save: leader}
          - let: {before: rpcs}
          - start: {server: leader, command: 1, save_index: first, save_term: term, save_accepted: leads}
          - next_attempt_if: not leads

          # eleven more, at consecutive indexes
          - let: {commands: []}
          - repeat: 11
            as: i
            from: 1
            steps:
              - let: {command: random}
              - append: {to: commands, value: command}
              - start: {server: leader, command: command, save_index: index, save_term: in_term, save_accepted: accepted}
              - next_attempt_if: in_term != term or not accepted
              - check: {that: index == first + i, text: the leader left a gap between two commands}

          # the first ten of them commit, in their order
          - repeat: 10
            as: i
            from: 1
            steps:
              - wait_committed:
                  index: first + i
                  servers: all
                  start_term: term
                  command: commands[i - 1]
                  save: committed
              - next_attempt_if: committed == none           # the term moved on meanwhile
          - let: {after: rpcs}
          - next_attempt_if: terms != [term]
          - check_rpcs: {since: before, at_most: (10 + 1 + 3) * 3}

      # a second in which nobody starts anything: heartbeats alone
      - sleep: election_timeout
      - check_rpcs: {since: after, at_most: 3 * 20}

# For an app with a fixed number of servers. The limits of TestCount2B are for three.
other_sizes:
  TestBasicAgree2B: {servers: [4, 5, 6, 7]}
  TestRPCBytes2B: {servers: [4, 5, 6, 7]}
  TestConcurrentStarts2B: {servers: [4, 5, 6, 7]}

  TestFollowerFailure2B:
    servers: [4, 5, 6, 7]
    steps:
      - agree: {command: 101, servers: all}
      - check_one_leader: {save: leader}
      - disconnect: leader + 1
      - agree: {command: 102, servers: n - 1}
      - sleep: election_timeout
      - agree: {command: 103, servers: n - 1}

      # the leader keeps too few followers: a command is accepted, and never commits
      - check_one_leader: {save: leader2}
      - {repeat: n - majority + 1, as: i, from: 1, steps: [disconnect: leader2 + i]}
      - start: {server: leader2, command: 104, expect: {accepted: true, index: 4}}
      - sleep: 2 * election_timeout
      - check_not_committed: 4

  TestLeaderFailure2B:
    servers: [4, 5, 6, 7]
    steps:
      - agree: {command: 101, servers: all}
      - check_one_leader: {save: leader}
      - disconnect: leader
      - agree: {command: 102, servers: n - 1}
      - sleep: election_timeout
      - agree: {command: 103, servers: n - 1}

      # the second leader is gone, and so many followers that nobody has a majority
      - check_one_leader: {save: leader2}
      - {repeat: n - majority + 1, as: i, steps: [disconnect: leader2 + i]}
      - start: {server: all, command: 104}
      - sleep: 2 * election_timeout
      - check_not_committed: 4

  TestFailAgree2B:
    servers: [4, 5, 6, 7]
    steps:
      - agree: {command: 101, servers: all}
      - check_one_leader: {save: leader}
      - disconnect: leader + 1
      - agree: {command: 102, servers: n - 1}
      - agree: {command: 103, servers: n - 1}

      # only the smallest majority is left, so each copy counts, also the leader's
      - {repeat: n - majority, as: i, from: 1, steps: [disconnect: leader + i]}
      - sleep: election_timeout
      - agree: {command: 104, servers: majority, retry: true}
      - agree: {command: 105, servers: majority, retry: true}

      - connect: disconnected
      - agree: {command: 106, servers: all, retry: true}
      - sleep: election_timeout
      - agree: {command: 107, servers: all, retry: true}

  TestRejoin2B:
    servers: [4, 5, 6, 7]
    steps:
      - agree: {command: 101, servers: all, retry: true}

      # the leader is cut off, and takes commands that cannot commit
      - check_one_leader: {save: leader}
      - disconnect: leader
      - start: {server: leader, command: 102}
      - start: {server: leader, command: 103}
      - start: {server: leader, command: 104}
      - agree: {command: 103, servers: n - 1, retry: true}

      # the second leader is cut off, the first one comes back
      - check_one_leader: {save: leader2}
      - disconnect: leader2
      - connect: leader
      - agree: {command: 104, servers: n - 1, retry: true}

      - connect: leader2
      - agree: {command: 105, servers: all, retry: true}

# For the Go labs of these years.
editions:
  2016..2018:
    TestBasicAgree2B: {servers: 5}
