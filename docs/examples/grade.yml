# Grades what is pushed, by the course's rubric: feedback for a student. Copy to .github/workflows/grade.yml in the
# repository that students start from, and put your names in place of those in capitals.
name: grade
on: [push, workflow_dispatch]
permissions:
  contents: read
jobs:
  grade:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - name: what was handed in
        uses: actions/checkout@v6
        with: {path: handed-in/raft}
      # The job's own token opens no other private repository. If COURSE/RAFTKIT is private, save a token that can read
      # it as a secret, and add `token: "${{ secrets.COURSE_TOKEN }}"` to `with`. Students can then use that token.
      - name: the course's raftkit, with rubric.yaml
        uses: actions/checkout@v6
        with: {repository: COURSE/RAFTKIT, path: raftkit, ref: main}
      - uses: actions/setup-python@v6
        with: {python-version: "3.12", cache: pip, cache-dependency-path: raftkit/pyproject.toml}
      - run: pip install ./raftkit
      - name: grade
        run: raftkit grade handed-in --rubric raftkit/rubric.yaml --out grades
      - name: show what broke
        if: always()
        run: cat grades/grades.csv >> "$GITHUB_STEP_SUMMARY"
      - name: keep the report
        if: always()
        uses: actions/upload-artifact@v6
        with: {name: report, path: grades/students/}
      - name: all points?
        run: jq --exit-status '.tests | all(.status == "passed")' grades/students/raft/results.json
