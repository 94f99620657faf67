# yaml-language-server: $schema=../../suites/schema.json
part: short
title: the shortest situations in which a wrong step leads to a failure

shared:
  commands:
    parameters: [count, among]
    steps:
      - repeat: count
        steps:
          - agree: {command: random, servers: among, retry: true}
  lagging_follower:
    steps:
      - {use: commands, with: {count: 2, among: n}}
      - check_one_leader: {save: leader}
      - disconnect: leader + 1
      - {use: commands, with: {count: 11, among: n - 1}}
      - connect: leader + 1
      - {use: commands, with: {count: 2, among: n}}
  restart_all:
    steps:
      - crash: all
      - restart: all
      - {use: commands, with: {count: 1, among: n}}

tests:
  TestAgree:
    servers: 3
    steps:
      - check_one_leader
      - {use: commands, with: {count: 3, among: n}}

  TestOneCommand:
    servers: 3
    steps:
      - check_one_leader
      - {use: commands, with: {count: 1, among: n}}

  TestRestart:
    servers: 3
    steps:
      - {use: commands, with: {count: 2, among: n}}
      - use: restart_all

  TestOldLeader:
    title: a leader that was cut off returns with entries that conflict
    servers: 3
    steps:
      - {use: commands, with: {count: 1, among: n}}
      - check_one_leader: {save: first}
      - disconnect: first
      - start: {server: first, command: random, times: 3}
      - {use: commands, with: {count: 2, among: n - 1}}
      - check_one_leader: {save: second}
      - disconnect: second
      - connect: first
      - {use: commands, with: {count: 1, among: n - 1}}
      - connect: second
      - {use: commands, with: {count: 1, among: n}}

  TestRepair:
    title: a new leader must go back for a follower; the delay keeps an endless exchange short
    servers: 3
    background:
      - delay: {by: 40ms}
    steps:
      - check_one_leader: {save: leader}
      - crash: leader + 1
      - {use: commands, with: {count: 2, among: n - 1}}
      - crash: [leader, leader + 2]
      - restart: all
      - {use: commands, with: {count: 1, among: n}}

  TestSnapshot:
    title: a follower needs a snapshot, and then all servers restart from theirs
    servers: 3
    service: snapshotting
    steps:
      - use: lagging_follower
      - use: restart_all

  TestShortStorm:
    servers: 3
    service: staggered
    must_bite: any
    background:
      - {partition: {shape: isolate, around: current_leader, for: 600ms..900ms}, pause: 400ms..700ms}
      - {delay: {chance: 15%, by: 1ms..400ms}}
      - {duplicate: {chance: 10%, after: 1ms..300ms}}
    steps:
      - repeat: 2
        steps:
          - repeat: 20
            steps:
              - start: {server: each_alive, command: random, times: 1..2}
              - sleep: 20ms..150ms
          - let: {victim: 0..2}
          - crash: victim
          - restart: victim
      - heal
      - check_liveness

  TestFarBehind:
    title: a new leader must go back over many entries
    servers: 3
    steps:
      - check_one_leader: {save: leader}
      - crash: leader + 1
      - start: {server: leader, command: random, times: 150}
      - {use: commands, with: {count: 1, among: n - 1}}
      - crash: [leader, leader + 2]
      - restart: all
      - {use: commands, with: {count: 1, among: n}}

  TestStaleTail:
    title: an old leader has more conflicting entries than the new one sends, and then asks for votes
    servers: 3
    steps:
      - check_one_leader: {save: first}
      - disconnect: first
      - start: {server: first, command: random, times: 6}
      - {use: commands, with: {count: 1, among: n - 1}}
      - check_one_leader: {save: second}
      - connect: first
      - {use: commands, with: {count: 1, among: n}}
      - let: {third: first + 1}
      - if: third == second
        steps: [{let: {third: first + 2}}]
      - disconnect: third
      - {use: commands, with: {count: 1, among: n - 1}}
      - crash: second
      - freeze: {servers: first, for: 1s}
      - connect: third
      - {use: commands, with: {count: 1, among: n - 1}}

  TestSlowFollower:
    title: server 2 needs a snapshot soon after its first command
    servers: 3
    service: snapshotting
    steps:
      - disconnect: 2
      - agree: {command: 77, servers: 2}
      - connect: 2
      - sleep: 1500ms
      - disconnect: 2
      - {use: commands, with: {count: 9, among: n - 1}}
      - connect: 2
      - sleep: 4s

  TestDeposedInStart:
    title: a leader is deposed while its start() of the command 7 may be held up
    servers: 3
    steps:
      - check_one_leader: {save: first}
      - parallel: 2
        as: task
        steps:
          - {if: task == 0, steps: [{start: {server: first, command: 7}}]}
          - {if: task == 1, steps: [{sleep: 100ms}, {disconnect: first}, {sleep: 1500ms}, {connect: first}]}
      - {use: commands, with: {count: 1, among: n}}

  TestRestartAtSnapshot:
    title: the last save of all servers is that of their first snapshot
    servers: 3
    service: snapshotting
    steps:
      - {use: commands, with: {count: 9, among: n}}
      - sleep: 300ms
      - use: restart_all

  TestInstallAndRestart:
    title: a follower restarts just after it has got a snapshot
    servers: 3
    service: snapshotting
    steps:
      - check_one_leader: {save: leader}
      - crash: leader + 1
      - {use: commands, with: {count: 9, among: n - 1}}
      - restart: leader + 1
      - sleep: 500ms
      - crash: leader + 1
      - restart: leader + 1
      - {use: commands, with: {count: 2, among: n}}

  TestTwoSnapshots:
    title: one server gets a snapshot of what it has, and later another one of what it lacks
    servers: 5
    service: snapshotting
    steps:
      - check_one_leader: {save: leader}
      - crash: [leader + 2, leader + 3]
      - drop: {rpc: append_entries, reply: true, from: leader + 1}
      - start: {server: leader, command: random, times: 12}
      - sleep: 300ms
      - restart: leader + 3
      - sleep: 600ms
      - heal: drop
      - sleep: 300ms
      - restart: leader + 2
      - sleep: 1s

  TestBusyService:
    title: a snapshot arrives while the service is about to make one
    servers: 3
    service: snapshotting
    steps:
      - check_one_leader: {save: leader}
      - start: {server: leader, command: random, times: 8}
      - sleep: 300ms
      - stall: {servers: leader + 1, for: 1s}
      - start: {server: leader, command: random}
      - sleep: 200ms
      - drop: {rpc: append_entries, to: leader + 1, for: 150ms}
      - start: {server: leader, command: random, times: 12}
      - sleep: 12s

  TestFourServers:
    title: a leader hears of only one of three followers for a while
    servers: 4
    steps:
      - check_one_leader: {save: leader}
      - delay: {from: [leader + 1, leader + 2], reply: true, by: 250ms}
      - agree: {command: 1, servers: all}

  TestOverwrittenRequest:
    title: a leader with a request under way is deposed, and its entry is overwritten
    servers: 3
    steps:
      - {use: commands, with: {count: 1, among: n}}
      - check_one_leader: {save: first}
      - disconnect: first
      - start: {server: first, command: 7}
      - {use: commands, with: {count: 1, among: n - 1}}
      - connect: first
      - sleep: 4s
