part: calls
title: a short test of a key/value service

tests:
  TestAppends:
    title: one clerk appends, and replies are lost
    servers: 3
    clerks: 1
    network: unreliable
    steps:
      - repeat: 4
        steps:
          - call: append
      - network: reliable
      - call: get
      - check_service
