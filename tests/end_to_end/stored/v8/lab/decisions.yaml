bob: {tests: {TestPersist12C: 15}, minus: 2, checked: copy, reason: looked at it}
