# Gives a student feedback on each push, using the course's rubric. Copy this file to .github/workflows/grade.yml in
# the students' starter repository. Replace COURSE/RAFTKIT with the repository that has raftkit and your rubric.yaml.
name: grade
on: [push, workflow_dispatch]
permissions:
  contents: read
jobs:
  grade:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - name: check out the submission
        uses: actions/checkout@v6
        with: {path: handed-in/raft}
      # If COURSE/RAFTKIT is private, the job needs a token that can read it. Store the token as a secret, and add
      # `token: "${{ secrets.COURSE_TOKEN }}"` to `with`. Note that students can then use that token.
      - name: check out raftkit and rubric.yaml
        uses: actions/checkout@v6
        with: {repository: COURSE/RAFTKIT, path: raftkit, ref: main}
      - uses: actions/setup-python@v6
        with: {python-version: "3.12", cache: pip, cache-dependency-path: raftkit/pyproject.toml}
      - run: pip install ./raftkit
      - name: grade
        run: raftkit grade handed-in --rubric raftkit/rubric.yaml --out grades
      - name: show the points
        if: always()
        run: cat grades/grades.csv >> "$GITHUB_STEP_SUMMARY"
      - name: upload the report
        if: always()
        uses: actions/upload-artifact@v6
        with: {name: report, path: grades/students/}
      - name: fail unless all tests passed
        run: jq --exit-status '.tests | all(.status == "passed")' grades/students/raft/results.json
