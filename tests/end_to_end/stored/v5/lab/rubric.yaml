title: A small class
tests_from: go
solution: go
seeds: 1..3
parts: {TestInitialElection2A: 10, TestPersist12C: 20}
