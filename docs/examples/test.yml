on: push
jobs:
  raft:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v6
      - run: pipx install "raftkit-lab[go] @ git+$RAFTKIT"
        env: {RAFTKIT: "the address from which you cloned raftkit"}
      - run: raftkit test --impl .
      - {if: failure(), run: raftkit why}
