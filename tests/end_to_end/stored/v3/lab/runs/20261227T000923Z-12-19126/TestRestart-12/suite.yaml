part: small
title: short tests, for short traces

tests:
  TestRestart:
    title: two commands, with a restart between them
    servers: 3
    steps:
      - agree: {command: 11, servers: all}
      - restart: all
      - agree: {command: 12, servers: all}
