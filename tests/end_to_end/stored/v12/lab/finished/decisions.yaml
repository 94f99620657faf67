bob: {tests: {TestInitialElection2A: 7}, reason: a slow election}
