# Tests a Raft in Go on each push, and with many seeds each night. GitHub shows a failure on its line of code.
name: test
on:
  push:
  workflow_dispatch:
  schedule:
    - cron: "17 3 * * *" # 03:17 UTC
permissions:
  contents: read
env:
  # FILL IN: the public Git repository of raftkit, and a release's tag or a commit, so that the tests do not change.
  # For example: https://github.com/OWNER/raftkit@TAG
  RAFTKIT_URL: ""
jobs:
  raft:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - name: Install raftkit
        run: |
          if [ -z "$RAFTKIT_URL" ]; then
            echo "::error::RAFTKIT_URL is empty. Fill it in at the top of .github/workflows/test.yml."
            exit 1
          fi
          pipx install "raftkit-lab[go] @ git+$RAFTKIT_URL"
      - name: Download the modules that the Raft imports
        run: find . -name go.mod -not -path '*/vendor/*' -exec sh -c 'cd "${1%/*}" && go mod download' sh {} ';'
      - if: github.event_name != 'schedule'
        run: raftkit test
      - if: github.event_name == 'schedule'
        run: raftkit stress --for 5m
