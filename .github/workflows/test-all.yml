name: test-all
on:
  schedule:
    - cron: "17 3 * * *"
  push:
    tags: ["**"]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test-all:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false # a failure in one shard must not hide those of the others
      matrix:
        shard: [1/5, 2/5, 3/5, 4/5, 5/5]
    steps:
      - uses: actions/checkout@v6
      - uses: mamba-org/setup-micromamba@v2 # for the oldest and the newest Python, uv and Delve
      - name: Allow the namespaces of raftkit's sandbox, which Ubuntu restricts
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/test-all ${{ matrix.shard }}
