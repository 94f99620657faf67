# yaml-language-server: $schema=../../../suites/schema.json
# One test for each nemesis: it bites, a sound implementation comes through, and somebody does not.

part: 2N
title: nemeses

shared:
  settle:
    steps:
      - heal
      - sleep: 3 * election_timeout
      - agree: {command: random, servers: all, retry: true}

tests:
  TestIsolatedLeader2N:
    title: a leader that nobody hears, and that hears nobody
    source: Raft §5.2
    servers: 5
    must_happen: [entry_overwritten]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - partition: {shape: isolate, around: leader}
      - start: {server: leader, command: random, times: 3, expect: {accepted: true}}
      - sleep: 2 * election_timeout
      - start: {server: all, command: random, times: 5}
      - sleep: 500ms
      - use: settle

  TestMinority2N:
    title: a leader in a minority
    source: Raft §5.3
    servers: 5
    must_happen: [entry_overwritten]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 4
        steps:
          - check_one_leader: {save: leader}
          - partition: {shape: minority, around: leader}
          - start: {server: leader, command: random, times: 3}
          - sleep: 2 * election_timeout
          - start: {server: all, command: random, times: 5}
          - sleep: 500ms
          - heal: partition
      - use: settle

  TestMajority2N:
    title: servers that a majority has left behind
    source: Raft §5.2
    servers: 5
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 4
        steps:
          - check_one_leader: {save: leader}
          - partition: {shape: majority, around: leader}
          - sleep: 2 * election_timeout
          - agree: {command: random, servers: majority, retry: true}
          - heal: partition
      - use: settle

  TestHalves2N:
    title: four servers, two and two
    source: Raft §5.2
    servers: 4
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 4
        steps:
          - check_one_leader: {save: leader}
          - partition: {shape: halves, around: leader}
          - start: {server: leader, command: random, times: 2, save_index: index}
          - sleep: 3 * election_timeout
          - start: {server: all, command: random, times: 2}
          - sleep: 500ms
          - heal: partition
      - use: settle

  TestBridge2N:
    title: one server hears both halves
    source: Raft §5.2
    servers: 5
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 5
        steps:
          - partition: bridge
          - repeat: 8
            steps:
              - start: {server: all, command: random, times: 2}
              - sleep: 300ms
          - heal: partition
      - use: settle

  TestRing2N:
    title: everybody hears a majority, and no two the same
    source: Raft §5.2
    servers: 5
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 5
        steps:
          - partition: ring
          - repeat: 8
            steps:
              - start: {server: all, command: random, times: 2}
              - sleep: 300ms
          - heal: partition
      - use: settle

  TestDeafLeader2N:
    title: a leader that is heard, and hears nothing
    source: Raft §5.3
    servers: 5
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - partition: {shape: isolate, around: leader, lost: received}
      - start: {server: leader, command: random, expect: {accepted: true}, save_index: index}
      - sleep: 2 * election_timeout
      - check_not_committed: {index: index}
      - use: settle

  TestMuteServer2N:
    title: a server with a later term can answer, and cannot ask
    source: Raft §5.1
    servers: 3
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - partition: {shape: isolate, around: leader + 1}
      - drop: {from: leader + 1, reply: false}
      - sleep: 3 * election_timeout
      - heal: partition
      - agree: {command: random, servers: all, retry: true}
      - use: settle

  TestOneCable2N:
    title: a single link fails
    source: Raft §5.2
    servers: 3
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 5
        steps:
          - check_one_leader: {save: leader}
          - cut: {from: leader, to: leader + 1}
          - repeat: 10
            steps:
              - start: {server: all, command: random}
              - sleep: 200ms
          - heal: partition
      - use: settle

  TestFlapping2N:
    title: a partition that comes and goes ten times a second
    source: Raft §5.2
    servers: 5
    background:
      - {partition: {shape: minority, around: current_leader, for: 20ms..200ms}, pause: 20ms..100ms}
    steps:
      - repeat: 40
        steps:
          - start: {server: all, command: random}
          - sleep: 250ms
      - use: settle

  TestLoss2N:
    title: a third of all messages is lost
    source: Raft §5.3
    servers: 5
    background:
      - drop: {chance: 33%}
    steps:
      - repeat: 40
        steps:
          - start: {server: all, command: random}
          - sleep: 100ms
      - use: settle

  TestLostAnswer2N:
    title: one reply to one request is lost
    source: Raft §5.3
    servers: 3
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - check_terms: {save: term}
      - drop: {rpc: append_entries, reply: true, from: leader + 1, term: term, count: 1}
      - drop: {rpc: append_entries, reply: false, to: leader + 2, term: term, count: 1}
      - agree: {command: random, servers: all}
      - use: settle

  TestDelays2N:
    title: messages take up to 300 ms
    source: Raft §5.5
    servers: 5
    background:
      - delay: {by: 0ms..300ms, spread: long_tail}
      - {partition: {shape: minority, for: 1s..2s}, pause: 1s..2s}
    steps:
      - repeat: 60
        steps:
          - start: {server: all, command: random}
          - sleep: 0ms..200ms
      - use: settle

  TestReordering2N:
    title: one message in three is overtaken by many
    source: Raft §5.3
    servers: 5
    background:
      - delay: {by: 20ms..600ms, chance: 33%}
      - {partition: {shape: isolate, around: current_leader, for: 600ms..1s}, pause: 1s..2s}
    steps:
      - repeat: 120
        steps:
          - start: {server: all, command: random, times: 1..3}
          - sleep: 0ms..200ms
      - use: settle

  TestDuplicates2N:
    title: requests arrive twice
    source: Raft §5.5
    servers: 3
    background:
      - duplicate: {after: 0ms..300ms, chance: 50%}
    steps:
      - repeat: 80
        steps:
          - start: {server: all, command: random, times: 1..3}
          - sleep: 0ms..100ms
      - use: settle

  TestSlowLink2N:
    title: one link is slow
    source: Raft §5.6
    servers: 3
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - delay: {from: leader, to: leader + 1, by: 0ms..200ms}
      - repeat: 20
        steps:
          - agree: {command: random, servers: majority, retry: true}
      - check_one_leader: {save: leader2}
      - check: {that: leader2 == leader, text: a slow link has cost the leader its office}
      - use: settle

  TestSlowServer2N:
    title: a leader whose every message takes its time
    source: Raft §5.6
    servers: 5
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 3
        steps:
          - check_one_leader: {save: leader}
          - delay: {around: leader, by: 100ms..900ms, for: 4s}
          - repeat: 15
            steps:
              - start: {server: all, command: random, times: 1..3}
              - sleep: 300ms
      - use: settle

  TestFreeze2N:
    title: a leader stands still for a while, and goes on as if nothing had been
    source: Raft §5.1
    servers: 3
    must_happen: [leader_elected]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 4
        steps:
          - check_one_leader: {save: leader}
          - start: {server: leader, command: random, times: 3}
          - freeze: {servers: leader, for: 20s}
          - sleep: 2 * election_timeout
          - start: {server: all, command: random, times: 3}
          - sleep: 18500ms
          - agree: {command: random, servers: all, retry: true}
      - use: settle

  TestRestartStorm2N:
    title: somebody is always down
    source: Raft §5.6
    servers: 5
    background:
      - {down: {servers: 0..4, for: 20ms..500ms}, pause: 20ms..200ms}
      - {down: {servers: 0..4, for: 20ms..500ms}, pause: 20ms..200ms}
    steps:
      - repeat: 60
        steps:
          - start: {server: all, command: random, times: 1..3}
          - sleep: 100ms..300ms
      - use: settle

  TestCrashBeforeSave2N:
    title: a disk loses what was being saved
    source: Raft §5.1, Figure 2
    servers: 3
    steps:
      - repeat: 20
        steps:
          - crash: {servers: all, when: before_save, nth: 1..6}
          - repeat: 6
            steps:
              - start: {server: all, command: random, times: 1..3}
              - sleep: 100ms..400ms
          - heal: crash
          - restart: crashed
      - use: settle

  TestCrashAfterSave2N:
    title: a server saves, and gets no further
    source: Raft §5.1, Figure 2
    servers: 3
    service: snapshotting
    steps:
      - repeat: 20
        steps:
          - crash: {servers: all, when: after_save, nth: 1..6}
          - repeat: 6
            steps:
              - start: {server: all, command: random, times: 1..3}
              - sleep: 100ms..400ms
          - heal: crash
          - restart: crashed
      - use: settle

  TestCrashBeforeReply2N:
    title: what was saved is never told
    source: Raft §5.1, Figure 2
    servers: 3
    steps:
      - repeat: 20
        steps:
          - crash: {servers: all, when: before_reply, nth: 1..6}
          - repeat: 6
            steps:
              - start: {server: all, command: random, times: 1..3}
              - sleep: 100ms..400ms
          - heal: crash
          - restart: crashed
      - use: settle

  TestCrashDuringApply2N:
    title: a service never takes what it is given
    source: Raft §5.1, Figure 2
    servers: 3
    steps:
      - repeat: 20
        steps:
          - crash: {servers: all, when: during_apply, nth: 1..6}
          - repeat: 6
            steps:
              - start: {server: all, command: random, times: 1..3}
              - sleep: 100ms..400ms
          - heal: crash
          - restart: crashed
      - use: settle

  TestTimeOfDay2N:
    title: the time of day jumps back by an hour
    source: Raft §5.6
    servers: 3
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 3
        steps:
          - check_one_leader: {save: leader}
          - clock: {servers: all, behind: 60min, for: 16s}
          - disconnect: leader
          - sleep: 5s
          - agree: {command: random, servers: majority, retry: true}
          - connect: leader
      - use: settle

  TestDrift2N:
    title: a leader's clock is slow, and those of the others are fast
    source: Raft §5.6
    servers: 3
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - clock: {servers: leader, slow: 40%}
      - clock: {servers: [leader + 1, leader + 2], fast: 30%}
      - repeat: 20
        steps:
          - agree: {command: random, servers: all, retry: true}
          - sleep: 200ms
      - check_one_leader: {save: leader2}
      - check: {that: leader2 == leader, text: a slow clock has cost the leader its office}
      - use: settle

  TestDiskErrors2N:
    title: disks refuse to save
    source: Raft §5.1, Figure 2
    servers: 3
    background:
      - {disk_error: {servers: 0..2, chance: 20%, for: 500ms..2s}, pause: 100ms..500ms}
      - {down: {servers: 0..2, for: 100ms..500ms}, pause: 500ms..2s}
    steps:
      - repeat: 100
        steps:
          - start: {server: all, command: random, times: 1..3}
          - sleep: 100ms..300ms
      - use: settle

  TestThirdSave2N:
    title: every server's third save fails, and no other
    source: Raft §5.1, Figure 2
    servers: 3
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 5
        steps:
          - disk_error: {servers: all, nth: 3, for: 2s}
          - start: {server: all, command: random, times: 5}
          - sleep: 2500ms
      - use: settle

  TestCrashesInBackground2N:
    title: somebody crashes right after a save, again and again
    source: Raft §5.1, Figure 2
    servers: 5
    service: snapshotting
    background:
      - {crash: {servers: all, when: after_save, nth: 1..20, for: 300ms..1s}, pause: 100ms..500ms}
      - {crash: {servers: current_leader, when: before_save, nth: 1..10, for: 300ms..1s}, pause: 1s..3s}
    steps:
      - repeat: 100
        steps:
          - start: {server: all, command: random, times: 1..3}
          - sleep: 50ms..200ms
      - use: settle
