# Written by `make digests`.
simulator version: 10
digests:
  python:
    TestLateMessagesStorm-1: d804d303ccc4b6a9
    TestRejoin2B-1: f8b3cfcece3efb38
    TestSnapshotCrashStorm-1: cdda76062bb27fff
    TestSwarm6-1: 619db4ec6e8c5c7c
    TestUnreliableAgree2C-1: 3b5383e288ee69cc
    TestUnreliableOneKey3A-1: bf4cdfe21e95f94d
  asyncio:
    TestRejoin2B-1: ec4ee6c18b7aabd4
  failure:
    TestPersist22C-1: 87ded1415b7fc1f7
  chaos:
    TestChaos-1: 7d3e00d27b32b102
    TestChaos-2: bd5d08d4a09a0ddf
  harsh chaos:
    TestChaos-1: eb9c6440d3bab880
  grpc:
    TestLateMessagesStorm-1: cd80aa8e9f7281a7
    TestPersist12C-1: 45435a3814f34e1d
    TestReElection2A-1: 9ee7c1f0ba5a0e42
  fastapi:
    TestLateMessagesStorm-1: 974c50f6351fc5ab
    TestPersist12C-1: '5315163632644993'
    TestReElection2A-1: 77e98e86d283eda9
  tcp:
    TestLateMessagesStorm-1: 95ae6214476df4de
    TestPersist12C-1: 57d33375543d28d1
    TestReElection2A-1: d82e64994a2b19e6
  go:
    TestCrashAfterEachSave-1: 41909d6bd908986e
    TestLateMessagesStorm-1: 670187c52146e591
    TestRejoin2B-1: 95aae451269eca2f
    TestSnapshotCrashStorm-1: c80bc90c8ce3fce8
    TestSwarm6-1: 0de6fd6a24e8629b
    TestUnreliableAgree2C-1: acb508c63fccf4dc
  gotest:
    TestPersist12C-1: 092300f7d1852dc1
    TestReElection2A-1: 330b2098858fcfbf
  gotest with pauses:
    TestManyElections2A-1: 28fecf2c1c832d53
  gotest with crashes:
    TestPersist12C-1: f94b000261f460a9
  gotest with delayed RPCs:
    TestPersist12C-1: a6532ee57b55f5a5
  gotest with slow messages:
    TestPersist12C-1: 12e09a9f0323af3f
