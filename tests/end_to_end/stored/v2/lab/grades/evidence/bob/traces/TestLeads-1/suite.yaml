part: small
title: what the class has to do

tests:
  TestLeads:
    title: one server leads
    servers: 3
    steps:
      - check_one_leader: {save: leader}
      - sleep: 100ms..200ms
      - check_one_leader: {save: later}
      - check: {that: later == leader, text: another server leads now}
  TestAgrees:
    title: every server applies what the leader takes
    servers: 3
    steps:
      - repeat: 3
        steps:
          - agree: {command: random, servers: all}
