# What servers do while raftkit learns what their messages mean. Only a broken safety rule counts against them.
# Any two of three elect by one vote, so that it is known who gave it; whoever lacks entries is refused; terms, indexes
# and commit index go different ways.
part: learning
title: what messages mean

tests:
  TestMessages:
    title: elections, entries, and a log that catches up
    servers: 3
    steps:
      - agree: {command: 700001, servers: all, retry: true}
      - agree: {command: 700002, servers: all, retry: true}
      - check_one_leader: {save: first}
      # the leader and one follower go on; the other one misses that
      - disconnect: first + 1
      - agree: {command: 700003, servers: 2, retry: true}
      - agree: {command: 700004, servers: 2, retry: true}
      - agree: {command: 700005, servers: 2, retry: true}
      # the leader keeps entries for itself; the follower that has all must win against the one that lacks some
      - disconnect: first
      - start: {server: first, command: 700006}
      - connect: first + 1
      - agree: {command: 700007, servers: 2, retry: true}
      - agree: {command: 700008, servers: 2, retry: true}
      - connect: first
      - agree: {command: 700009, servers: all, retry: true}
      # and once more, by others
      - check_one_leader: {save: second}
      - disconnect: second
      - agree: {command: 700010, servers: 2, retry: true}
      - connect: second
      - agree: {command: 700011, servers: all, retry: true}
      # So far it was luck whether a vote was refused. Now only a server that lacks an entry can ask for one.
      - check_one_leader: {save: third}
      - disconnect: third + 1
      - agree: {command: 700012, servers: 2, retry: true}
      - disconnect: third
      - drop: {from: third + 2, reply: false}
      - connect: third + 1
      - sleep: 5s

  # These steps follow those above. An enum may have a value for each reason to refuse.
  TestConflicts:
    title: refusals because of a conflicting entry, and because of an old term
    servers: 3
    steps:
      - heal
      - connect: all
      - agree: {command: 700013, servers: all, retry: true}
      - check_one_leader: {save: stale}
      - disconnect: stale
      - start: {server: stale, command: 700014}
      - start: {server: stale, command: 700015}
      - agree: {command: 700016, servers: 2, retry: true}
      - check_one_leader: {save: old}
      - disconnect: old
      - connect: stale
      - agree: {command: 700017, servers: 2, retry: true}
      - drop: {to: old, reply: false, for: 500ms}
      - connect: old
      - sleep: 500ms

  TestSnapshots:
    title: snapshots for who has missed entries, in two terms
    servers: 3
    service: snapshotting
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 2
        steps:
          - check_one_leader: {save: leader}
          - disconnect: leader + 1
          - repeat: 11
            steps:
              - agree: {command: random, servers: 2, retry: true}
          - connect: leader + 1
          - agree: {command: random, servers: all, retry: true}
          # another leader, another term
          - disconnect: leader
          - agree: {command: random, servers: 2, retry: true}
          - connect: leader
          - agree: {command: random, servers: all, retry: true}
