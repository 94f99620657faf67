# yaml-language-server: $schema=../schema.json
# Followers whose logs end in something that no other leader has.

part: chaos
title: tails
shared:
  # Let one server win the next election: the others have slow clocks, and do not hear each other (see figures.yaml).
  elect:
    parameters: [wanted, others]
    steps:
      - {repeat: 1, steps: [{clock: {servers: others, slow: 80%}}, {cut: {from: others, to: others}}]}
      - let: {leader: current_leader}
      - repeat: 500
        steps:
          - if: leader != wanted      # then ask no more: a leader that no majority answers may step down soon
            steps: [{sleep: 20ms}, {let: {leader: current_leader}}]
      - check:
          that: leader == wanted
          text: the only server that has a reason to stand does not win
          unless: term_opened

tests:
  TestAgreeingPartChaos:
    title: a follower whose last entry is wrong keeps what it has acknowledged before it
    source: Raft §5.3
    servers: 3
    must_happen: [leader_crashed, restarted_with_state]
    steps:
      - agree: {command: random, servers: all, retry: true, save: last}
      - check_one_leader: {save: a}
      - let: {b: a + 1, c: a + 2}
      - sleep: 300ms

      # A commits an entry with B, and has another that nobody gets. After its restart, B does not know what is committed.
      - disconnect: c
      - start:
          server: a
          command: random
          expect: {accepted: true, index: last + 1}
          unless: leadership_transferred
      - wait_committed: {index: last + 1, servers: 1, unless: leadership_transferred}
      - disconnect: a
      - start:
          server: a
          command: random
          expect: {accepted: true, index: last + 2}
          unless: leadership_transferred
      - sleep: 50ms
      - crash: a
      - restart: b

      # B leads by the vote of C, and puts an entry of its own where A has that last one
      - drop: {rpc: append_entries, from: b, to: c}
      - connect: c
      - {use: elect, with: {wanted: b, others: [c]}}
      - start:
          server: b
          command: random
          expect: {accepted: true, index: last + 2}
          unless: leadership_transferred
      - sleep: 150ms
      - disconnect: b
      - heal

      # A leads by the vote of C, and B learns that its last entry is wrong; the one before it is right
      - drop: {rpc: append_entries, from: a, to: c}
      - restart: a
      - {use: elect, with: {wanted: a, others: [c]}}
      - cut: {from: b, to: a, one_way: true}
      - connect: b
      - sleep: 300ms
      - crash: a

      # what A and B had is still committed by those two, whoever leads
      - heal
      - agree: {command: random, servers: 2, retry: true}
      - restart: a
      - agree: {command: random, servers: all, retry: true}
      - check_liveness

  TestHalfReplacedTailChaos:
    title: a server crashes between two saves while its wrong entries are replaced
    source: Raft §5.3, Figure 2
    servers: 5
    must_happen: [leader_crashed, restarted_with_state]
    steps:
      # How many saves come before the one that matters is the implementation's business: the first one to the third.
      - repeat: 3
        as: round
        from: 1
        steps:
          # S1 gives three entries to S2 alone
          - agree: {command: random, servers: all, retry: true, save: last}
          - check_one_leader: {save: s1}
          - let: {s2: s1 + 1, s3: s1 + 2, s4: s1 + 3, s5: s1 + 4}
          - sleep: 300ms
          - cut: {from: [s1, s2], to: [s3, s4, s5]}
          - start:
              server: s1
              command: random
              times: 3
              expect: {accepted: true}
              unless: leadership_transferred
          - sleep: 100ms
          - crash: s1

          # S3 leads, and gives another entry to S4; S2 crashes while it takes that one in place of its three
          - drop: {rpc: append_entries, from: s3, to: s5}
          - {use: elect, with: {wanted: s3, others: [s2, s4, s5]}}
          - start:
              server: s3
              command: random
              expect: {accepted: true, index: last + 1}
              unless: leadership_transferred
          - sleep: 100ms
          - crash: {servers: s2, when: after_save, nth: round, for: 500ms}
          - heal: partition
          - sleep: 600ms
          - crash: s3

          # S1 stands. S2 may vote for it only if it still has all three entries
          - restart: s1
          - sleep: 1500ms
          - start: {server: all, command: random}
          - sleep: 300ms
          - heal
          - restart: crashed
          - agree: {command: random, servers: all, retry: true}
      - check_liveness

  TestLongTailChaos:
    title: an old leader returns with a long tail of its own, and the others have compacted their logs
    source: Raft §5.3, §7
    servers: 3
    service: snapshotting
    must_happen: [leader_cut_off, snapshot_taken, entry_overwritten, caught_up]
    steps:
      - repeat: 2
        steps:
          - agree: {command: random, servers: all, retry: true}
          - check_one_leader: {save: old}
          - disconnect: old
          - start:
              server: old
              command: random
              times: 60
              expect: {accepted: true}
              unless: leadership_transferred
          - check_one_leader: {save: leader}
          - start:
              server: leader
              command: random
              times: 27
              expect: {accepted: true}
              save_index: last
              unless: leadership_transferred
          - wait_committed: {index: last, servers: 2, unless: leadership_transferred}

          # Whoever leads now knows nothing of the old one's log, and begins with the end of its own. Even one step back
          # a heartbeat is enough: behind ten of them there is a snapshot.
          - restart: leader
          - agree: {command: random, servers: 2, retry: true}
          - connect: old
          - check_liveness: {within: 3s}
