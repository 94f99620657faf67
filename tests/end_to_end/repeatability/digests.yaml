# Written by `make digests`.
simulator version: 10
digests:
  python:
    TestLateMessagesStorm-1: dfd799fe703a6e03
    TestRejoin2B-1: e811eb5163e5ad3f
    TestSnapshotCrashStorm-1: 9c2e3df5609d2ea9
    TestSwarm6-1: ef884aaa460d871b
    TestUnreliableAgree2C-1: f8b44d1489e5faa8
    TestUnreliableOneKey3A-1: 5d7df6b4b214630e
  asyncio:
    TestRejoin2B-1: fe319d08f30a803f
  failure:
    TestPersist22C-1: 2ce641c1cc746199
  chaos:
    TestChaos-1: d834d8e804f75d6a
    TestChaos-2: ab15cd6f29e5863b
  harsh chaos:
    TestChaos-1: 0b5255d5db64360f
  grpc:
    TestLateMessagesStorm-1: cd80aa8e9f7281a7
    TestPersist12C-1: 4b623cfadf6fa412
    TestReElection2A-1: 9ee7c1f0ba5a0e42
  fastapi:
    TestLateMessagesStorm-1: 719604e35cf6dead
    TestPersist12C-1: b3789c8614d9c12c
    TestReElection2A-1: 7c27b6c94a0b3b21
  tcp:
    TestLateMessagesStorm-1: 1ba5c5af422f0118
    TestPersist12C-1: 411b76eb0f2869bc
    TestReElection2A-1: e990b7e21b63e145
  go:
    TestCrashAfterEachSave-1: b21980e5e68b48fb
    TestLateMessagesStorm-1: 670187c52146e591
    TestRejoin2B-1: 95aae451269eca2f
    TestSnapshotCrashStorm-1: 770ef35b8f69f332
    TestSwarm6-1: d9f9bd20455d4cf1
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
