part: weather
title: elections on a slow network

tests:
  TestDelays:
    title: replies come late, or after those to a later request
    servers: 5
    background:
      - delay: {by: 0ms..300ms}
      - duplicate: {chance: 20%, after: 0ms..50ms}
    steps:
      - repeat: 30
        steps:
          - start: {server: all, command: random}
          - sleep: 50ms
