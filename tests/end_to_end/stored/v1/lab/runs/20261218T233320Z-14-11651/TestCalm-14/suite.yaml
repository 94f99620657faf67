part: weather
title: two commands, with a restart between them

tests:
  TestCalm:
    title: in calm weather
    servers: 3
    steps:
      - agree: {command: 11, servers: all}
      - restart: all
      - agree: {command: 12, servers: all}

  TestRain:
    title: in the rain, and without a restart
    servers: 3
    network: unreliable
    steps:
      - agree: {command: 11, servers: all, retry: true}
      - agree: {command: 12, servers: all, retry: true}

  TestStorm:
    title: in a storm
    servers: 3
    network: unreliable
    background:
      - {partition: {shape: isolate, around: current_leader, for: 20ms..90ms}, pause: 50ms..150ms}
      - {freeze: {servers: current_leader, for: 5ms..20ms}, pause: 30ms..150ms}
      - {disk_error: {servers: 1, chance: 30%, for: 50ms..100ms}, pause: 50ms..200ms}
      - delay: {by: 0ms..20ms, spread: long_tail}
      - duplicate: {chance: 30%, after: 1ms..30ms}
      - clock: {servers: 2, slow: 20%}
    steps:
      - network: {long_reordering: true}
      - agree: {command: 11, servers: 2}
      - restart: all
      - agree: {command: 12, servers: 2}
