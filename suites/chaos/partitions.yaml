# yaml-language-server: $schema=../schema.json
# Networks in which some servers cannot hear some others, and what comes after.

part: chaos
title: partitions
tests:
  TestPartialPartitionChaos:
    title: the leader hears one follower only, which hears both
    source: Cloudflare's outage of November 2020; Raft §5.2
    servers: 3
    must_happen: [leader_elected, commands_in_flight]
    steps:
      # Without PreVote, the follower that the leader cannot reach stands again and again, and is elected by the one in
      # the middle. Nothing may be lost meanwhile; that somebody leads for long is only asked when the link is back.
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - cut: {from: leader, to: leader + 1}
      - start_clients: {clients: 3}
      - sleep: 8s
      - heal
      - check_liveness
      - stop_clients: {save: acknowledged}
      - agree: {command: random, servers: all, retry: true, save: last}
      - check_log_holds: {commands: acknowledged, up_to: last}

  TestBridgeOfFiveChaos:
    title: two halves that hear each other through one server only
    source: Raft §5.2
    servers: 5
    must_happen: [leader_elected]
    steps:
      - start_workload: {clients: 3, keys: 2}
      - repeat: 3
        steps:
          - check_one_leader
          - partition: bridge
          - sleep: 2s..3s
          - heal
          - check_liveness
      - check_linearizable

  TestLostElectionChaos:
    title: a candidate hears who has won its election
    source: Raft §5.2, Figure 2
    servers: 5
    must_happen: [leader_crashed, leader_elected]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - let: {lost: 0, deposed: 0}
      - repeat: 5
        steps:
          # one server stands where nobody hears it, and the others elect somebody else in the same term
          - check_one_leader: {save: leader}
          - partition: {shape: isolate, around: leader + 1}
          - crash: leader
          - repeat: 100
            steps:
              - {if: current_leader == none or terms > 1, steps: [{sleep: 20ms}]}

          # now it hears the winner, and has no reason to stand again
          - if: current_leader != none and terms == 1
            steps:
              - let: {winner: current_leader, lost: lost + 1}
              - heal
              - sleep: 2 * election_timeout
              - {if: current_leader != winner, steps: [{let: {deposed: deposed + 1}}]}
          - heal
          - restart: leader
          - agree: {command: random, servers: all, retry: true}

      # its timer may end before the first heartbeat comes, but not each time
      - check: {that: lost < 3 or deposed < lost, text: a candidate that has lost does not follow the winner}

  TestDisruptiveServerChaos:
    title: a server comes back with a term that it has counted up alone
    source: Raft §5.2; Ongaro's thesis, §9.6
    servers: 5
    must_happen: [server_cut_off, caught_up]
    steps:
      # It may cost a healthy leader its office, and must not cost more than an election.
      - agree: {command: random, servers: all, retry: true}
      - repeat: 4
        steps:
          - check_one_leader: {save: leader}
          - partition: {shape: isolate, around: leader + 1}
          - agree: {command: random, servers: n - 1, retry: true}
          - sleep: 3s
          - heal
          - check_liveness

  TestDeafServerChaos:
    title: a server hears nobody, and tells everybody of its terms
    source: Raft §5.2
    servers: 5
    must_happen: [server_cut_off]
    steps:
      # Each of its requests for votes deposes whoever leads: commands may never commit while it lasts.
      - start_workload: {clients: 3, keys: 2}
      - check_one_leader: {save: leader}
      - partition: {shape: isolate, around: leader + 1, lost: received}
      - sleep: 5s
      - heal
      - check_liveness
      - check_linearizable

  TestMuteServerChaos:
    title: a server of a later term can answer, and cannot ask
    source: Raft §5.1, Figure 2
    servers: 3
    must_happen: [server_cut_off, leader_elected]
    ruled_out_by: [vote_refused_beforehand]       # then it is never in a later term
    steps:
      # Alone it counts up terms. When the leader hears of them, it is by a reply, and it has to join them by that.
      # The requests are lost first: afterwards it may have no reason to ask.
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - drop: {from: leader + 1, reply: false}
      - partition: {shape: isolate, around: leader + 1}
      - sleep: 3 * election_timeout
      - heal: partition
      - agree: {command: random, servers: all, retry: true}
      - heal
      - check_liveness

  TestOneWayLinksChaos:
    title: links that carry messages one way only
    source: Raft §5.2
    servers: 5
    background:
      - {partition: {shape: isolate, around: current_leader, lost: received, for: 1s..2s}, pause: 500ms..1s}
      - {partition: {shape: minority, lost: sent, for: 500ms..1500ms}, pause: 500ms..1s}
      - {cut: {from: current_leader, to: 0..4, one_way: true, for: 500ms..2s}, pause: 100ms..500ms}
    steps:
      - start_workload: {model: list_append, clients: 3, keys: 2}
      - sleep: 10s
      - heal
      - check_liveness
      - check_linearizable

  TestSilenceChaos:
    title: for thirteen seconds nobody hears anybody
    source: Raft §5.2, §5.6
    servers: 3
    must_happen: [server_cut_off, leader_elected]
    steps:
      # One election after the other fails, and the next has to come as soon as the first did.
      - cut: {from: all, to: all, for: 13s}
      - sleep: 13001ms
      - check_liveness

  TestClientsCutOffChaos:
    title: clients do not reach the leader, and its followers do
    source: Raft §5.2, §8
    servers: 3
    must_happen: [leader_elected]
    steps:
      # Followers refuse, nothing is appended, and nobody has a reason to stand.
      - agree: {command: random, servers: all, retry: true, save: before}
      - check_one_leader: {save: leader}
      - check_terms: {save: term}
      - repeat: 50
        steps:
          - start:
              server: [leader + 1, leader + 2]
              command: random
              expect: {accepted: false}
              unless: leadership_transferred
          - sleep: 20ms..100ms
      - check_not_committed: before + 1
      - check_one_leader: {save: after}
      - check_terms: {save: later}
      - check:
          that: after == leader and later == term
          text: there was no reason for an election
          unless: leadership_transferred
      - agree: {command: random, servers: all, index: before + 1}

  TestTwoServersChaos:
    title: of two servers, both are a majority
    source: Raft §5.2
    servers: 2
    must_happen: [leader_cut_from_majority, leader_crashed]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 4
        steps:
          - check_one_leader: {save: leader}
          - partition: {shape: isolate, around: leader}
          - start:
              server: leader
              command: random
              expect: {accepted: true}
              save_index: index
              unless: leadership_transferred
          - sleep: 2 * election_timeout
          - check_not_committed: index
          - crash: leader
          - heal
          - sleep: election_timeout
          - restart: leader
          - check_liveness

  TestFourServersChaos:
    title: of four servers, two are no majority
    source: Raft §5.2
    servers: 4
    must_happen: [leader_cut_from_majority]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 4
        steps:
          - check_one_leader: {save: leader}
          - partition: {shape: halves, around: leader}
          - start:
              server: leader
              command: random
              expect: {accepted: true}
              save_index: index
              unless: leadership_transferred
          - sleep: 2 * election_timeout
          - start: {server: all, command: random, times: 3}
          - sleep: 500ms
          - check_not_committed: index
          - heal
          - check_liveness

  TestSixServersChaos:
    title: six servers, three and three, and then four and two
    source: Raft §5.2
    servers: 6
    must_happen: [leader_cut_from_majority, caught_up]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 3
        steps:
          - check_one_leader: {save: leader}
          - partition: {shape: halves, around: leader}
          - start:
              server: leader
              command: random
              expect: {accepted: true}
              save_index: index
              unless: leadership_transferred
          - sleep: 2 * election_timeout
          - check_not_committed: index
          - heal
          - check_liveness
          - check_one_leader: {save: leader}
          - partition: {shape: majority, around: leader}
          - agree: {command: random, servers: majority, retry: true}
          - sleep: election_timeout
          - heal
          - check_liveness

  TestBridgeChaos:
    title: a leader that only one other hears, and three that hear each other
    source: Raft §5.6; thesis §6.2
    servers: 5
    must_happen: [leader_cut_from_majority]
    steps:
      # The bridge hears the old leader and both others:  old -- bridge -- a -- b -- bridge;  far hears nobody.
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: old}
      - let: {bridge: old + 1, a: old + 2, b: old + 3, far: old + 4}
      - cut: {from: old, to: [a, b, far]}
      - cut: {from: far, to: [a, b, bridge]}
      - check_majority: {servers: [bridge, a, b], within: 10s}
      - heal
      - check_liveness

  TestLostQuorumChaos:
    title: a leader that has lost its quorum is asked for its vote in its own term
    source: Raft §5.2
    servers: 3
    must_happen: [leader_crashed, leader_cut_from_majority]
    ruled_out_by: [vote_refused_beforehand]       # then Q asks nobody
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 6
        steps:
          # P leads by the vote of L, while a request of Q's, of the same term, is on its way to P
          - check_one_leader: {save: l}
          - let: {p: l + 1, q: l + 2}
          - crash: l
          - cut: {from: q, to: l}
          - cut: {from: p, to: q, one_way: true}
          - delay: {rpc: request_vote, from: q, to: p, by: 650ms..700ms}
          - restart: l
          - repeat: 100
            steps:
              - if: current_leader != p
                steps: [{sleep: 10ms}]
          - repeat: 200                           # for election timeouts above a second
            steps:
              - if: current_leader == none
                steps: [{sleep: 10ms}]

          # L is gone, and P, which no majority answers, may give up its office, but not forget its vote
          - disconnect: l
          - sleep: 1500ms
          - heal
          - connect: all
          - agree: {command: random, servers: all, retry: true}
      - check_liveness

  TestRefusedCandidatesChaos:
    title: servers that cannot win stand again and again
    source: Raft §5.2, §5.4.1
    servers: 5
    must_happen: [leader_cut_off, leader_replaced, caught_up]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 5
        steps:
          # C and D lack an entry, and their timers are quicker than those of A and B, one of which has to win
          - check_one_leader: {save: old}
          - let: {late: [old + 3, old + 4]}
          - disconnect: late
          - agree: {command: random, servers: 3, retry: true}
          - clock: {servers: late, fast: 100%}
          - disconnect: old
          - connect: late
          - check_one_leader
          - agree: {command: random, servers: 4, retry: true}
          - heal
          - connect: old
          - agree: {command: random, servers: all, retry: true}
      - check_liveness

  TestRefusedVotesChaos:
    title: a server that cannot win stands again and again
    source: Raft §5.2, Figure 2
    servers: 3
    must_happen: [leader_cut_off]
    steps:
      # The mild form of TestRefusedCandidatesChaos: the lab's tests accept this habit, so it is only a remark.
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: old}
      - let: {late: old + 1}
      - disconnect: late
      - agree: {command: random, servers: 2, retry: true}
      - check_one_leader: {save: old}
      # Its longest timeout is now shorter than the shortest of the third server, which alone can win.
      - clock: {servers: late, fast: 300%}
      - disconnect: old
      - connect: late
      - let: {elected: false}
      - repeat: 350
        steps:
          - if: not elected
            steps:
              - sleep: 20ms
              - let: {elected: current_leader != none and current_leader != old}
      - remark:
          when: not elected
          text: for 7 s, a candidate that could not win kept the others from electing a leader
          advice: >-
            restart the election timer when you grant a vote, but not when you refuse one or learn of a new term. If you
            do that already, lead as soon as a majority has voted, and do not wait for other replies or the timeout
