# yaml-language-server: $schema=../../../suites/schema.json
# Long runs of a service that makes snapshots, without a check of sizes among the steps.

part: 2S
title: snapshots
tests:
  TestLongLife2S:
    title: five hundred commands
    source: Raft §7
    servers: 3
    service: snapshotting
    must_happen: [snapshot_taken]
    steps:
      - repeat: 50
        steps:
          - start: {server: all, command: random, times: 10}
          - agree: {command: random, servers: all, retry: true}
          - sleep: 100ms
