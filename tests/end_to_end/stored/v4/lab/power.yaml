part: power
title: a short test of files, for a short trace

tests:
  TestBlackout:
    title: two commands, with a power loss between them
    servers: 3
    steps:
      - agree: {command: 11, servers: all}
      - crash: all
      - restart: crashed
      - agree: {command: 12, servers: all}
