title: A small class
seeds: 1..6
parts: {TestBasicAgree2B: 20}
