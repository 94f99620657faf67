# Written by `make digests`.
simulator version: 10
digests:
  python:
    TestLateMessagesStorm-1: 0a506ed39611a013
    TestRejoin2B-1: 16ad8dd771733d24
    TestSnapshotCrashStorm-1: 57e656180ab7863e
    TestSwarm6-1: 0706b1e7556ddca0
    TestUnreliableAgree2C-1: 4104420901a9995c
    TestUnreliableOneKey3A-1: c88778c68e3f10aa
  asyncio:
    TestRejoin2B-1: 5dffeeed5214ff83
  failure:
    TestPersist22C-1: 1fb9483e10fce041
  chaos:
    TestChaos-1: d9a74e42cef7ce7e
    TestChaos-2: e5a02defc6b51f3e
  harsh chaos:
    TestChaos-1: 42e4c550f7125120
  grpc:
    TestLateMessagesStorm-1: 26edc634ed15d133
    TestPersist12C-1: b1892b3377bb75e9
    TestReElection2A-1: 29491cd4367c4ef6
  fastapi:
    TestLateMessagesStorm-1: 3da9b03a2dd6df17
    TestPersist12C-1: dcd3fc8c1b25d559
    TestReElection2A-1: 047e53b290dcea68
  tcp:
    TestLateMessagesStorm-1: fe5542c7ff6fd3a8
    TestPersist12C-1: 0d77f4ab9cad3aa7
    TestReElection2A-1: 0c63f6b5330d3cb8
  go:
    TestCrashAfterEachSave-1: 6390b9ce4495fa23
    TestLateMessagesStorm-1: 6a4d1924d03fe9dc
    TestRejoin2B-1: cab8e49e240bfec7
    TestSnapshotCrashStorm-1: 702efbfccc5f60be
    TestSwarm6-1: fe79dabb6772df49
    TestUnreliableAgree2C-1: 23a740322cbf3f28
  gotest:
    TestPersist12C-1: e4a5d835fca2fcfa
    TestReElection2A-1: d7355a3b792cd244
  gotest with pauses:
    TestManyElections2A-1: 1807869c4e2a75d5
  gotest with crashes:
    TestPersist12C-1: 3e85bc583ed4aed5
  gotest with delayed RPCs:
    TestPersist12C-1: 62247af7f0647c3d
  gotest with slow messages:
    TestPersist12C-1: 5cc571b3163ef464
