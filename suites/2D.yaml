# yaml-language-server: $schema=schema.json
part: 2D
title: log compaction

shared:
  # A server misses so much that the leader has cut its log meanwhile, and must send its snapshot.
  snapshots:
    parameters: [disconnects, crashes]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - repeat: 30
        as: round
        steps:
          # in one round out of three the leader is the victim, and a follower takes the commands
          - let: {victim: leader + 1, sender: leader}
          - {if: round % 3 == 1, steps: [{let: {victim: leader, sender: leader + 1}}]}

          - {if: disconnects, steps: [{disconnect: victim}]}
          - {if: crashes, steps: [{crash: victim}]}
          - {if: disconnects or crashes, steps: [{agree: {command: random, servers: n - 1, retry: true}}]}

          # enough commands for a snapshot
          - start: {server: sender, command: random, times: 5..14}
          - if: disconnects or crashes
            steps: [{agree: {command: random, servers: n - 1, retry: true}}]
            else: [{agree: {command: random, servers: all, retry: true}}]

          - check_saved_state: {bytes_below: 2000}

          # the victim comes back, and must get the snapshot
          - {if: disconnects, steps: [{connect: victim}]}
          - {if: crashes, steps: [{restart: victim}]}
          - if: disconnects or crashes
            steps:
              - agree: {command: random, servers: all, retry: true}
              - check_one_leader: {save: leader}

  # In 2021, each round has eleven commands, and never waits for the third server.
  snapshots_2021:
    parameters: [disconnects, crashes]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - check_one_leader: {save: leader}
      - repeat: 30
        as: round
        steps:
          - let: {victim: leader + 1, sender: leader}
          - {if: round % 3 == 1, steps: [{let: {victim: leader, sender: leader + 1}}]}
          - {if: disconnects, steps: [{disconnect: victim}]}
          - {if: crashes, steps: [{crash: victim}]}
          - {if: disconnects or crashes, steps: [{agree: {command: random, servers: n - 1, retry: true}}]}

          - start: {server: sender, command: random, times: 11}
          - agree: {command: random, servers: n - 1, retry: true}
          - check_saved_state: {bytes_below: 2000}

          - {if: disconnects, steps: [{connect: victim}]}
          - {if: crashes, steps: [{restart: victim}]}
          - if: disconnects or crashes
            steps:
              - agree: {command: random, servers: all, retry: true}
              - check_one_leader: {save: leader}

  crash_and_restart_all:
    steps:
      - crash: all
      - restart: all

tests:
  TestSnapshotBasic2D:
    title: snapshots basic
    source: Raft §7
    servers: 3
    service: snapshotting
    cost: 3
    must_happen: [snapshot_taken]
    steps:
      - use: snapshots
        with: {disconnects: false, crashes: false}

  TestSnapshotInstall2D:
    title: install snapshots (disconnect)
    source: Raft §7
    servers: 3
    service: snapshotting
    cost: 7
    must_happen: [snapshot_taken, snapshot_installed]
    steps:
      - use: snapshots
        with: {disconnects: true, crashes: false}

  TestSnapshotInstallUnreliable2D:
    title: install snapshots (disconnect+unreliable)
    source: Raft §7
    servers: 3
    network: unreliable
    service: snapshotting
    cost: 7
    must_happen: [snapshot_installed, messages_lost]
    steps:
      - use: snapshots
        with: {disconnects: true, crashes: false}

  TestSnapshotInstallCrash2D:
    title: install snapshots (crash)
    source: Raft §7
    servers: 3
    service: snapshotting
    cost: 11
    must_happen: [snapshot_installed, restarted_with_snapshot]
    steps:
      - use: snapshots
        with: {disconnects: false, crashes: true}

  TestSnapshotInstallUnCrash2D:
    title: install snapshots (unreliable+crash)
    source: Raft §7
    servers: 3
    network: unreliable
    service: snapshotting
    cost: 12
    must_happen: [snapshot_installed, restarted_with_snapshot, messages_lost]
    steps:
      - use: snapshots
        with: {disconnects: false, crashes: true}

  TestSnapshotAllCrash2D:
    title: crash and restart all servers
    source: Raft §7
    servers: 3
    service: snapshotting
    cost: 5
    must_happen: [snapshot_taken, restarted_with_snapshot]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 5
        steps:
          - repeat: 5..14
            steps:
              - agree: {command: random, servers: all, retry: true}
          - agree: {command: random, servers: all, retry: true, save: before}
          - use: crash_and_restart_all
          - agree: {command: random, servers: all, retry: true, save: after}
          - check: {that: after > before, text: the log index went back over a crash}

  TestSnapshotInit2D:
    title: snapshot initialization after crash
    source: Raft §7
    servers: 3
    service: snapshotting
    cost: 2
    must_happen: [snapshot_taken, restarted_with_snapshot]
    steps:
      - agree: {command: random, servers: all, retry: true}
      - repeat: 11                        # enough for a snapshot
        steps:
          - agree: {command: random, servers: all, retry: true}
      - use: crash_and_restart_all

      # one command makes every server save: one that forgot its snapshot saves none
      - agree: {command: random, servers: all, retry: true}
      - use: crash_and_restart_all

      # and would miss it now
      - agree: {command: random, servers: all, retry: true}

# For the Go labs of these years.
editions:
  2021:
    TestSnapshotBasic2D: {steps: [{use: snapshots_2021, with: {disconnects: false, crashes: false}}]}
    TestSnapshotInstall2D: {steps: [{use: snapshots_2021, with: {disconnects: true, crashes: false}}]}
    TestSnapshotInstallUnreliable2D: {steps: [{use: snapshots_2021, with: {disconnects: true, crashes: false}}]}
    TestSnapshotInstallCrash2D: {steps: [{use: snapshots_2021, with: {disconnects: false, crashes: true}}]}
    TestSnapshotInstallUnCrash2D: {steps: [{use: snapshots_2021, with: {disconnects: false, crashes: true}}]}
  2025..2026:
    TestSnapshotAllCrash2D: {network: unreliable}
    TestSnapshotInit2D: {network: unreliable}
