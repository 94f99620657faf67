# yaml-language-server: $schema=../../../suites/schema.json
# Terms without entries, for what is wrong only where a log does not tell the term.

part: 2T
title: terms
tests:
  TestTermsOutlast2T:
    title: all servers crash after elections without any command
    source: Raft §5.1, §5.2
    servers: 3
    must_happen: [leader_replaced, restarted_with_state]
    steps:
      - repeat: 3
        steps:
          - check_one_leader: {save: leader}
          - disconnect: leader
          - check_one_leader
          - connect: leader
          - check_one_leader
      - crash: all
      - restart: all
      - check_one_leader
      - agree: {command: random, servers: all, retry: true}
