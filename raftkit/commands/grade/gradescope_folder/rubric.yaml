title: Raft
seeds: 3
limits: {total: 600s, cpu: 30s}
parts: {2A: 20, 2B: 30, 2C: 30, 2D: 20}
