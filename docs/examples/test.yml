# Tests a Raft lab in Python or Go after each push, with many seeds. A failure appears on its line of code.
# A repository with .go files gets the steps for Go, and any other gets those for Python.
# Copy this file to .github/workflows/test.yml in your lab's repository, and fill in RAFTKIT below.
name: test
on: [push, workflow_dispatch]
permissions:
  contents: read
jobs:
  raft:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6

      - name: Install raftkit
        run: pipx install "raftkit-lab[go] @ git+$RAFTKIT"
        env:
          RAFTKIT: https://github.com/OWNER/raftkit # the address from which you cloned raftkit

      - name: Install the packages that a Python lab imports
        if: ${{ hashFiles('**/*.go') == '' && hashFiles('requirements.txt') != '' }}
        run: pipx runpip raftkit-lab install -r requirements.txt

      # Each push gets new seeds. While the lab is unfinished, name only the parts that should pass.
      - name: Test a Python lab 100 times, or for 15 minutes
        if: ${{ hashFiles('**/*.go') == '' }}
        run: raftkit stress 2A 2B 2C 2D --impl . -n 100 --for 15m -o raftkit-results --junit junit.xml

      # Without the cache, each push would first compile Go's library for a minute.
      - name: Restore raftkit's cache
        if: ${{ hashFiles('**/*.go') != '' }}
        uses: actions/cache/restore@v4
        with:
          path: ~/.cache/raftkit
          key: raftkit-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: raftkit-

      # raftkit downloads nothing, and the tests of 2025 and later need Porcupine. The runner has a Go of its own.
      - name: Download a Go lab's modules
        if: ${{ hashFiles('**/*.go') != '' }}
        run: find . -name go.mod -not -path '*/vendor/*' -exec sh -c 'cd "${1%/*}" && go mod download' sh {} ';'

      # While the lab is unfinished, name the parts that should pass: raftkit gotest 3A 3B ...
      - name: Run the course's tests on a Go lab 100 times, or for 15 minutes
        if: ${{ hashFiles('**/*.go') != '' }}
        run: raftkit gotest -n 100 --for 15m -o raftkit-results --junit junit.xml
        env:
          RAFTKIT_CACHE_SIZE: 500MiB # each run uploads it

      - name: Save raftkit's cache, also if a test has failed
        if: ${{ !cancelled() && hashFiles('**/*.go') != '' }}
        uses: actions/cache/save@v4
        with:
          path: ~/.cache/raftkit
          key: raftkit-${{ github.run_id }}-${{ github.run_attempt }}

      # To see a timeline, download the artifact and open report.html in the folder of the reported test.
      - name: Keep the failures and their timelines
        if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: raftkit-results
          path: |
            raftkit-results
            junit.xml
