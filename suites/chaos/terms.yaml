# yaml-language-server: $schema=../schema.json
# Terms and votes: replies of earlier terms, and votes that a server must keep.
#
# `raftkit test` runs most of these without being asked, on every kind of Raft. So they follow some rules:
# - No `clock` and no `freeze`: the lab asks for neither, and a Go lab would need a process for each server.
# - At least one fault names no RPC, so that it has an effect even if raftkit cannot read the messages.
# - A leader's requests are delayed, not dropped: some leaders repeat a failed call at once.
# - If a step does not get the leader that it wants, the test goes on, and checks only what every Raft must do.

part: chaos
title: terms and votes
shared:
  wait_for_leader:
    parameters: [among]
    steps:
      - let: {found: false}
      - repeat: 150
        steps:
          - if: not found
            steps: [{sleep: 20ms}, {let: {found: current_leader in among}}]

  # The voters restart more often than their election timers end, so only the wanted server becomes a candidate.
  elect:
    parameters: [wanted, voters]
    steps:
      - let: {found: false}
      - repeat: 25
        steps:
          - if: not found
            steps: [{restart: voters}, {sleep: 120ms}, {let: {found: current_leader == wanted}}]

  wait_until:
    parameters: [moment]
    steps:
      - {if: now < moment, steps: [{sleep: moment - now}]}

tests:
  TestOldRepliesChaos:
    title: a leader is elected again, and gets replies from its earlier term
    source: Raft §5.1, §5.3
    servers: 5
    must_bite: any
    must_happen: [restarted_with_state]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: a}
      - let: {b: a + 1, others: [a + 2, a + 3, a + 4]}

      # B acknowledges one entry at once. It gets twenty more in one message, and its replies take ten seconds.
      - cut: {from: [a, b], to: others}
      - start: {server: a, command: random}
      - sleep: 20ms
      - drop: {from: a, to: b, reply: false, for: 20ms}
      - start: {server: a, command: random, times: 20}
      - delay: {from: b, to: a, reply: true, by: 10s}
      - let: {arrival: now + 10s}
      - sleep: 400ms
      - cut: {from: a, to: b, one_way: true}
      - delay: {from: b, reply: false, by: 11s}

      # The others elect a leader, and its entry replaces those of A. From now on, nothing reaches B.
      - {use: wait_for_leader, with: {among: others}}
      - start: {server: others, command: random}
      - sleep: 300ms
      - heal: partition
      - cut: {from: [a, a + 2, a + 3, a + 4], to: b, one_way: true}
      - agree: {command: random, servers: 4, retry: true}

      - crash: a + 4
      - {use: elect, with: {wanted: a, voters: [a + 2, a + 3]}}

      # Only one follower gets A's new entries. That is no majority, unless A counts the old replies of B.
      - {use: wait_until, with: {moment: arrival - 100ms}}
      - if: current_leader == a
        steps:
          - crash: a + 3
          - start: {server: a, command: random, save_accepted: accepted, save_index: index}
          - start: {server: a, command: random, times: 24}
          - sleep: 700ms
          - {if: accepted, steps: [{check_not_committed: index}]}
      - heal
      - restart: crashed
      - agree: {command: random, servers: majority, retry: true}

  TestOldVotesChaos:
    title: votes arrive when their candidate is in a later term
    source: Raft §5.1, §5.2
    servers: 3
    must_bite: any
    must_happen: [leader_elected]
    steps:
      - delay: {reply: true, by: 3s}
      - sleep: 2200ms

      # From now on, no request arrives in its own term.
      - delay: {reply: false, by: 3s}
      - sleep: 3s
      - heal
      - sleep: 3s
      - check_one_leader
      - agree: {command: random, servers: majority, retry: true}

  TestVoteKeptWithPreVoteChaos:
    title: a second candidate's request arrives after the voters have lost their leader
    source: Raft §5.2; Ongaro's thesis, §6.2, §9.6
    servers: 3
    must_bite: any
    must_happen: [restarted_with_state]
    steps:
      # The variant of TestLostQuorumChaos for PreVote, where a server stays in its term after a timeout.
      - repeat: 2
        as: round
        steps:
          - agree: {command: random, servers: all, retry: true}
          - check_one_leader: {save: v}
          - let: {p: v + 1, q: v + 2}

          # Only the first request of Q arrives in time: its PreVote. Its request for the vote itself takes six seconds.
          - crash: all
          - delay: {from: v, reply: false, by: 6s}
          - delay: {from: [p, q], to: [p, q], reply: false, by: 6s}
          - delay: {from: v, to: q, reply: true, by: 30ms}
          - drop: {from: p, to: v, reply: false}
          - restart: all
          - let: {before: rpcs}
          - repeat: 125
            steps:
              - {if: rpcs == before, steps: [{sleep: 20ms}]}
          - delay: {from: q, to: v, reply: false, by: 6s}
          - let: {arrival: now + 6s}

          # P wins the same term with the vote of V. In the first round, V never hears that.
          - heal: drop
          - {if: round == 0, steps: [{delay: {rpc: append_entries, from: p, to: v, reply: false, by: 6s}}]}
          - {use: wait_for_leader, with: {among: [p]}}
          - sleep: 20ms

          # V times out, and P may step down. Both must still refuse Q.
          - delay: {from: p, to: v, reply: false, by: 6s}
          - {use: wait_until, with: {moment: arrival + 200ms}}
          - heal
          - restart: all
      - agree: {command: random, servers: all, retry: true}

  TestCrashWhileVotingChaos:
    title: a server crashes while it saves a vote, and its earlier candidate returns with an old log
    source: Raft §5.2, §5.4.1, Figure 2
    servers: 3
    must_bite: any
    must_happen: [leader_crashed, restarted_with_state]
    steps:
      # A vote may take three saves, so V crashes after the first or the second. It votes for itself in two rounds, and
      # for B in the other two.
      - repeat: 4
        as: round
        steps:
          # V votes for A.
          - agree: {command: random, servers: all, retry: true}
          - check_one_leader: {save: b}
          - down: b
          - check_one_leader: {save: a}
          - let: {v: b + 1}
          - {if: a == b + 1, steps: [{let: {v: b + 2}}]}

          # B is elected without V, and commits an entry without A.
          - heal
          - agree: {command: random, servers: all, retry: true}
          - crash: v
          - {use: elect, with: {wanted: b, voters: [a]}}
          - crash: a
          - restart: v
          - agree: {command: random, servers: 2, retry: true}

          # V crashes during its vote in the next term.
          - crash: b
          - crash: {servers: v, when: after_save, nth: round % 2 + 1}
          - {if: round >= 2, steps: [{restart: b}]}
          - repeat: 18
            steps:
              - if: v in alive and current_leader == none
                steps:
                  - {if: round >= 2, steps: [{restart: v}]}
                  - sleep: 120ms
          - heal
          - crash: [b, v]

          # A asks for votes in that term, before V times out. It lacks the entry, so V must refuse.
          - restart: [a, v]
          - repeat: 18
            steps:
              - {if: terms > 1, steps: [{restart: v}, {sleep: 120ms}]}
          - agree: {command: random, servers: 2, retry: true}
          - restart: b
      - agree: {command: random, servers: all, retry: true}

  TestSnapshotOfOldTermChaos:
    title: a follower installs a snapshot that ends in an earlier term than its own
    source: Raft §5.1, §7, Figure 13
    servers: 3
    service: snapshotting
    must_bite: any
    must_happen: [snapshot_taken, leader_crashed]
    steps:
      - repeat: 2
        steps:
          - agree: {command: random, servers: all, retry: true}
          - check_one_leader: {save: leader}
          - let: {late: leader + 1, others: [leader, leader + 2]}
          - crash: late
          - repeat: 12
            steps:
              - agree: {command: random, servers: 2, retry: true}

          # The follower learns a new term, and is cut off before the snapshot arrives.
          - delay: {to: late, reply: false, by: 60ms}
          - restart: all
          - {use: wait_for_leader, with: {among: others}}
          - sleep: 70ms
          - disconnect: late
          - let: {seen: terms}
          - sleep: 1100ms

          # The next heartbeat would correct a wrong term, so the test reads the terms more often than heartbeats come.
          - connect: late
          - repeat: 100
            steps: [{sleep: 20ms}, {let: {seen: terms}}]
          - heal
      - agree: {command: random, servers: all, retry: true}

  TestFigure8WithOwnEntryChaos:
    title: a new leader's entries of an old term reach a majority before its own first entry
    source: Raft §5.4.2, Figure 8
    servers: 3
    must_bite: any
    must_happen: [leader_cut_off, restarted_with_state]
    steps:
      # The variant of TestFigure8Chaos for a leader that begins its term with an entry. Old entries arrive without that
      # entry only if a message holds a limited number of them. The oracle commit_safety judges each commit.
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - disconnect: leader
      - start: {server: leader, command: random, times: 120}
      - sleep: 20ms
      - restart: leader
      - delay: {reply: true, by: 5ms}
      - {use: elect, with: {wanted: leader, voters: [leader + 1, leader + 2]}}
      - sleep: 1s
      - heal
      - check_liveness

  TestNewTermInReplyChaos:
    title: an old leader can learn of the new term only from a reply
    source: Raft §5.1, Figure 2
    servers: 3
    must_bite: any
    must_happen: [leader_cut_off, leader_replaced]
    steps:
      # The variant of TestMuteServerChaos for PreVote, where a server that is alone stays in its term.
      # The old leader's clock is slow, so that it does not step down by itself.
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: old}
      - clock: {servers: old, slow: 90%}
      - disconnect: old
      - check_one_leader: {save: new}
      - crash: new
      - drop: {to: old, reply: false}
      - drop: {from: [old + 1, old + 2], reply: false}
      - connect: old
      - sleep: 12s
      - check:
          that: current_leader != old or terms == 1
          text: a leader stays in its term, though replies tell it of a later one
      - heal
      - restart: new
      - check_liveness

  TestOldRequestsChaos:
    title: requests for votes and snapshots arrive when their term is over
    source: Raft §5.1, rule 1 of Figures 2 and 13
    servers: 3
    service: snapshotting
    must_bite: any
    must_happen: [snapshot_taken]
    steps:
      # While all logs are empty, only its term speaks against an old candidate.
      - duplicate: {after: 3s, for: 2s}
      - check_one_leader: {save: leader}
      - disconnect: leader
      - check_one_leader
      - connect: leader
      - sleep: 3s

      - check_one_leader: {save: leader}
      - let: {late: leader + 1}
      - crash: late
      - repeat: 12
        steps:
          - agree: {command: random, servers: 2, retry: true}
      - duplicate: {rpc: install_snapshot, after: 3s, for: 1s}
      - restart: late
      - sleep: 500ms
      - disconnect: leader
      - check_one_leader
      - connect: leader
      - sleep: 3s
      - check_liveness
