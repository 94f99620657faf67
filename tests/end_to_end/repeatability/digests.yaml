# Written by `make digests`.
simulator version: 10
digests:
  python:
    TestLateMessagesStorm-1: 4f10107053eaccbd
    TestRejoin2B-1: 3e289f8a73de37c1
    TestSnapshotCrashStorm-1: 2eb11fc3fbd6f389
    TestSwarm6-1: 6fcea57629e38c24
    TestUnreliableAgree2C-1: 982cac2c8a06c0a5
    TestUnreliableOneKey3A-1: bf4cdfe21e95f94d
  asyncio:
    TestRejoin2B-1: dfc2fbf65b9594ec
  failure:
    TestPersist22C-1: a03cd7c197e6842c
  chaos:
    TestChaos-1: c7e2af1e2c47d6b6
    TestChaos-2: 25c5d7ae61a6e64d
  harsh chaos:
    TestChaos-1: 31064e8dbbed3728
  grpc:
    TestLateMessagesStorm-1: 6479183b8e96c23b
    TestPersist12C-1: f9ab73e9d85b005a
    TestReElection2A-1: 9ee7c1f0ba5a0e42
  fastapi:
    TestLateMessagesStorm-1: 6a97f50d9d53e6a2
    TestPersist12C-1: d52a9dfd0fb7bf5d
    TestReElection2A-1: 77e98e86d283eda9
  tcp:
    TestLateMessagesStorm-1: 764d375798caefd5
    TestPersist12C-1: 3ab56950111365bf
    TestReElection2A-1: d82e64994a2b19e6
  go:
    TestCrashAfterEachSave-1: f52e0d73186bfc2f
    TestLateMessagesStorm-1: 6b252ecb07b9812b
    TestRejoin2B-1: 5252b2f4605384a1
    TestSnapshotCrashStorm-1: 4c7af40eb1257c1e
    TestSwarm6-1: 2535892517a8c9e8
    TestUnreliableAgree2C-1: 6b4523a6d8c784c7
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
