# yaml-language-server: $schema=../schema.json
# Where little happens: what a server must do though nobody asks for anything, and what it must not do meanwhile.

part: chaos
title: quiet
tests:
  TestIdleRepairChaos:
    title: a follower is repaired while nobody starts anything
    source: Raft §5.3
    servers: 3
    must_happen: [leader_cut_off, caught_up]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - disconnect: leader + 1
      - agree: {command: random, servers: 2, save: index}
      - sleep: 500ms

      # whoever leads next has that entry, and nothing else to send
      - disconnect: leader
      - connect: leader + 1
      - wait_committed: {index: index, servers: all, unless: leadership_transferred}

  TestPaceChaos:
    title: a command does not wait for a heartbeat
    source: the speed test of the lab's key/value server
    servers: 3
    must_happen: [applied_everywhere]
    steps:
      # with a heartbeat every 100 ms, commands that wait for one would take a second
      - check_one_leader: {save: leader}
      - let: {began: now}
      - repeat: 10
        steps:
          - start:
              server: leader
              command: random
              expect: {accepted: true}
              save_index: index
              unless: leadership_transferred
          - wait_committed: {index: index, servers: 1, unless: leadership_transferred}
      - let: {needed: (now - began) / 1ms * 1ms}  # in whole milliseconds, for the message
      - remark:
          when: needed >= 600ms
          text: commands wait for the next heartbeat, which is correct, but too slow for the lab's key/value server

  TestOldLeaderChaos:
    title: a leader that nobody can tell of the new term goes on sending
    source: Raft §5.2
    servers: 3
    must_happen: [leader_cut_from_majority]
    must_bite: any
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - let: {behind: leader + 1, quiet: leader + 2, second: none}
      - disconnect: behind
      - agree: {command: random, servers: 2}
      - sleep: 300ms

      # one is behind and cannot win; the other could, and hears the old leader all the time
      - cut: {from: [behind, quiet], to: leader, one_way: true}
      - cut: {from: leader, to: behind}
      - connect: behind
      - repeat: 100
        steps:
          - if: second == none
            steps:
              - sleep: 100ms
              # One that steps down by itself may stand again and again, and get votes that it never hears of.
              - if: current_leader != leader
                steps:
                  - disconnect: leader
              - start: {server: [behind, quiet], command: random, save_accepted_by: second}
      - check:
          that: second != none
          text: an old leader keeps the others from electing a new one
          unless: vote_refused_beforehand    # with PreVote, a leader must step down by itself: see TestBridgeChaos

  TestSlowRepairChaos:
    title: a follower that lacks entries is far away
    source: Raft §5.2, Figure 2
    servers: 3
    must_happen: [restarted_with_state]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - let: {behind: leader + 1}
      - crash: behind
      - repeat: 5
        steps:
          - agree: {command: random, servers: 2}

      # it takes more than an election timeout to tell it what it lacks, and it hears its leader all the time
      # only its replies are slow: a late first request would let a correct follower time out
      - delay: {from: behind, to: leader, by: 900ms}
      - check_terms: {save: term}
      - restart: behind
      - sleep: 5s
      - check_terms: {save: later}
      - check: {that: later == term, text: a follower that is being repaired stands for election, unless: election_had_reason}

  TestUnheardFollowerChaos:
    title: a follower hears nothing, and the leader soon knows that
    source: the lab, part 2A
    servers: 3
    must_happen: [applied_everywhere]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - let: {usual: 0, unheard: 0}
      - repeat: 10
        steps:
          - check_one_leader: {save: leader}
          - let: {before: bytes_sent}
          - sleep: 400ms
          - let: {usual: usual + bytes_sent - before, before: bytes_sent}

          # there is nothing to send but heartbeats, and these fail within milliseconds
          - drop: {around: leader + 1, for: 400ms}
          - sleep: 400ms
          - let: {unheard: unheard + bytes_sent - before}
      - check: {that: unheard < 4 * usual, text: a leader that is not heard sends without pause}
      - agree: {command: random, servers: all, retry: true}

  TestTimeOfDayChaos:
    title: clocks on the wall are an hour ahead, and are set right
    source: Raft §5.6
    servers: 3
    must_happen: [leader_crashed, leader_elected]
    steps:
      - clock: {servers: all, ahead: 60min}
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - heal: clock
      - crash: leader
      - agree: {command: random, servers: 2, retry: true}

  TestBurstChaos:
    title: a burst of commands, one more at its heels, and then none
    source: Raft §5.3, Figure 2
    servers: 3
    must_happen: [commands_in_flight]
    steps:
      - repeat: 20
        steps:
          - check_one_leader: {save: leader}
          - start: {server: leader, command: random, times: 40}
          - sleep: 100us..900us
          - start: {server: leader, command: random, save_accepted_by: taker, save_index: index, save_term: term}
          - sleep: 300ms
          - if: taker == current_leader       # a new one commits what it found with its first command
            steps:
              - wait_committed: {index: index, servers: all, start_term: term}

  TestLostHeartbeatChaos:
    title: one heartbeat is lost now and then
    source: Raft §5.6
    servers: 3
    must_happen: [applied_everywhere]
    must_bite: any
    steps:
      - agree: {command: random, servers: all, retry: true}
      - let: {elections: 0}
      - repeat: 20
        steps:
          - check_one_leader: {save: leader}
          - drop: {from: leader, to: leader + 1, reply: false, count: 1}
          - drop: {from: leader, to: leader + 2, reply: false, count: 1}
          - sleep: 400ms
          - if: current_leader != leader
            steps:
              - let: {elections: elections + 1}
          - heal
      - remark:
          when: elections >= 7
          text: followers start an election after only one lost heartbeat; make the election timeout longer
      - check_liveness

  TestSlowRepairAfterTransferChaos:
    title: a follower that lacks entries is far away, and the preferred server leads
    source: Raft §5.2, Figure 2
    servers: 3
    must_happen: [restarted_with_state]
    steps:
      # The variant of TestSlowRepairChaos for leadership transfer: it begins when the transfers have ended.
      - agree: {command: random, servers: all, retry: true}
      - sleep: 10s
      - check_one_leader: {save: leader}
      - let: {behind: leader + 1}
      - crash: behind
      - repeat: 5
        steps:
          - agree: {command: random, servers: 2, retry: true}
      - delay: {from: behind, to: leader, by: 900ms}
      - check_terms: {save: term}
      - restart: behind
      - sleep: 5s
      - check_terms: {save: later}
      - check: {that: later == term, text: a follower that is being repaired stands for election, unless: election_had_reason}

  TestDeposedLeaderChaos:
    title: a majority has lost its leader, and still gets the heartbeats of the one before
    source: Raft §5.2, Figure 2
    servers: 5
    must_happen: [leader_cut_off, leader_replaced]
    must_bite: any
    not_judged_by: [rpc_flood]
    steps:
      # Unlike in TestOldLeaderChaos, each of the three servers can win, and all know the later term. So only the requests
      # of the old term can keep them from electing a leader, with or without PreVote.
      - check_one_leader: {save: old}
      - disconnect: old
      - agree: {command: random, servers: 4, retry: true}
      - check_one_leader: {save: second}
      - disconnect: second
      - let: {three: connected}
      # A leader that has stepped down by itself would only disturb them with elections.
      - start: {server: old, command: random, save_accepted: still_leads}
      - if: still_leads
        steps:
          - cut: {from: three, to: old, one_way: true}
          - connect: old
      - check_majority: {servers: three, within: 20s}
