# yaml-language-server: $schema=../schema.json
# The situations that the paper draws.

part: chaos
title: figures
shared:
  # Let one server win the next election: the others have clocks that are so slow that they do not stand. Where they refuse
  # their votes until they have missed the old leader for as long, they do stand: then they do not hear each other, and lose.
  # Both faults are in one line, for the second may have no effect.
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
          unless: term_opened         # then no entry of an old term is ever left alone

tests:
  TestFigure7Chaos:
    title: followers that miss entries, have too many, or both
    source: Raft §5.3, Figure 7
    servers: 7
    must_happen: [leader_replaced, entry_overwritten, caught_up]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: first}

      # a and b: servers that miss entries
      - let: {late: first + 1, later: first + 2}
      - disconnect: late
      - agree: {command: random, servers: n - 1, retry: true}
      - agree: {command: random, servers: n - 1, retry: true}

      # d and e: a leader that accepts what nobody else gets, and misses what the others commit
      - disconnect: first
      - start:
          server: first
          command: random
          times: 4
          expect: {accepted: true}
          unless: leadership_transferred
      - check_one_leader: {save: second}
      - agree: {command: random, servers: 5, retry: true}
      - agree: {command: random, servers: 5, retry: true}

      # c: a leader that has what is committed, and more
      - disconnect: second
      - start:
          server: second
          command: random
          times: 2
          expect: {accepted: true}
          unless: leadership_transferred
      - check_one_leader: {save: third}

      - connect: all
      - agree: {command: random, servers: all, retry: true}
      - check_liveness

  TestFigure8Chaos:
    title: an entry of an old term is on a majority, and not committed
    source: Raft §5.4.2, Figure 8
    servers: 5
    must_happen: [leader_crashed, restarted_with_state, entry_overwritten]
    steps:
      - agree: {command: random, servers: all, retry: true, save: last}
      - check_one_leader: {save: s1}
      - let: {s2: s1 + 1, s3: s1 + 2, s4: s1 + 3, s5: s1 + 4}

      # (a) S1 leads, and gives an entry to S2 only
      - cut: {from: [s1, s2], to: [s3, s4, s5]}
      - start:
          server: s1
          command: random
          expect: {accepted: true, index: last + 1}
          unless: leadership_transferred
      - sleep: 300ms
      - crash: s1

      # (b) S5 leads a later term by the votes of S3 and S4, and has another entry there; nobody gets it
      - {use: elect, with: {wanted: s5, others: [s3, s4]}}
      - cut: {from: s5, to: [s3, s4]}
      - start:
          server: s5
          command: random
          expect: {accepted: true, index: last + 1}
          unless: leadership_transferred
      - sleep: 150ms
      - crash: s5
      - heal

      # (c) S1 leads again, and its old entry comes to a majority; but it has not been committed by that
      - restart: s1
      - cut: {from: s1, to: s4}
      - {use: elect, with: {wanted: s1, others: [s2, s3, s4]}}
      - sleep: 700ms
      - check_not_committed: {index: last + 1, unless: term_opened}     # an entry of S1's new term commits it
      - crash: s1

      # (d) S5 leads by the votes of S2, S3 and S4, whose entry is of an earlier term than its own
      - heal
      - restart: s5
      - {use: elect, with: {wanted: s5, others: [s2, s3, s4]}}
      - start:
          server: s5
          command: random
          expect: {accepted: true, index: last + 2}
          unless: leadership_transferred
      - wait_committed: {index: last + 2, servers: 4, unless: leadership_transferred}
      - heal
      - restart: s1
      - agree: {command: random, servers: all, retry: true}
      - check_liveness

  TestFigure8CommittedChaos:
    title: an entry of an old term is committed by one of the new term
    source: Raft §5.4.2, Figure 8 (e)
    servers: 5
    must_happen: [leader_crashed, restarted_with_state, caught_up]
    steps:
      - agree: {command: random, servers: all, retry: true, save: last}
      - check_one_leader: {save: s1}
      - let: {s2: s1 + 1, s3: s1 + 2, s4: s1 + 3, s5: s1 + 4}
      - cut: {from: [s1, s2], to: [s3, s4, s5]}
      - start:
          server: s1
          command: random
          expect: {accepted: true, index: last + 1}
          unless: leadership_transferred
      - sleep: 300ms
      - crash: s1
      - {use: elect, with: {wanted: s5, others: [s3, s4]}}
      - cut: {from: s5, to: [s3, s4]}
      - start:
          server: s5
          command: random
          expect: {accepted: true, index: last + 1}
          unless: leadership_transferred
      - sleep: 150ms
      - crash: s5
      - heal
      - restart: s1
      - {use: elect, with: {wanted: s1, others: [s2, s3, s4]}}

      # (e) an entry of its own term commits both; S5 cannot win any more, and takes what it is given
      - start:
          server: s1
          command: random
          expect: {accepted: true, index: last + 2}
          unless: leadership_transferred
      - wait_committed: {index: last + 2, servers: 4, unless: leadership_transferred}
      - crash: s1
      - heal
      - restart: [s5, s1]
      - agree: {command: random, servers: all, retry: true}
      - check_liveness
