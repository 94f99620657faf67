# The pages and sections that `raftkit docs` has accepted in the releases up to 1.7.0. Never remove one.
apps: [apps-with-sockets, drafts, edit-the-adapter, sockets, the-procfile, what-is-simulated, which-tests-an-app-gets]
bench: [a-save-in-go, apps-with-sockets, bugs-found, compare-two-versions, compared-with-go-test, correct-rafts-pass,
  go-labs, grading, growth, how-fast-it-is, hunts, method, options, published-labs, python-labs, rare-failures,
  reports, runs-that-fail, short-runs, what-the-caches-of-gob-save, what-the-checks-cost, what-they-find]
commands: [commands, raftkit-bisect-old-new-names, raftkit-chaos-run, raftkit-chaos-show-seed, raftkit-debug-run,
  raftkit-diff-run-other, raftkit-docs-page, raftkit-doctor, raftkit-explore-name, raftkit-export-runfile-, raftkit-gotest-names,
  raftkit-grade-init-gradescope-dir, raftkit-grade-submissions, raftkit-linearizable-file-, raftkit-logs-runfile-,
  raftkit-new-dir, raftkit-replay-run, raftkit-runs, raftkit-runs-list, raftkit-runs-prune, raftkit-runs-show-run,
  raftkit-shrink-run, raftkit-stress-names, raftkit-suites, raftkit-suites-check-file, raftkit-suites-list-names,
  raftkit-suites-schema, raftkit-suites-show-test, raftkit-test-names, raftkit-timeline-runfile, raftkit-why-run,
  raftkit-zoo-mutants, shared-options]
contract: [an-example, names-of-messages-and-fields, optional-parts, other-rpcs, plain-pytest, rules, the-labs-names-in-python,
  the-python-interface, which-raft-and-which-tests, write-an-implementation]
debugging: [a-check-that-went-stale, a-stale-check, change-the-code-and-run-it-again, deadlocks-and-hangs, find-the-bug,
  find-when-the-failure-was-decided, follow-a-field, follow-a-field-of-a-service, from-vs-code-or-goland, get-delve,
  if-a-run-cannot-be-repeated, limits-of-the-debugger, look-at-a-test-that-has-passed, look-at-the-run, make-the-test-smaller,
  mistakes-with-asyncio, one-bug-one-defect, read-the-last-screen, reports-and-debugging, run-again-after-each-save,
  run-the-failed-tests-again, the-cause, the-line, the-rows-cause-code-and-also, use-the-debugger, what-is-recorded,
  which-files-count, who-waits-for-whom]
design: [a-batch-of-runs, a-hunt, a-run, an-app, causes-and-hints, how-raftkit-gotest-runs, how-raftkit-test-runs,
  how-raftkit-works, names-in-the-code, reading-a-trace, second-runs, the-way-of-raftkit-debug, the-way-of-raftkit-gotest,
  the-way-of-raftkit-test, time-and-random-numbers, to-change-something, where-things-are, words]
engineer: [connect-a-library, connect-an-app, keep-a-failure, run-it-in-ci, run-the-tests, test-harder, test-your-own-raft-or-a-library,
  what-a-pass-means]
events: [events]
findings: [crashes-at-bad-moments, evidence, figures-2-and-13, findings, gotest-with-many-seeds, how-much-was-checked,
  hunts, show-that-it-is-fixed, the-rules, what-the-rules-miss, where-a-rule-is-silent, which-runs-are-checked,
  witnesses]
found: [found-in-real-libraries, hashicorpraft-elects-no-leader-after-a-removal, hashicorpraft-refuses-the-entries-after-a-snapshot,
  hashicorpraft-verifies-an-old-leader, known-bugs-of-etcds-raft, pysyncobj-counts-an-old-answer, pysyncobj-forgets-its-vote,
  pysyncobj-uses-wrong-members, pysyncobjs-snapshots-lose-entries, too-slow-for-a-test, what-was-run]
glossary: [glossary]
go: [a-test-of-the-course-fails, builds-and-the-cache, editions, find-a-bug, findings, forks-with-other-names, go-labs,
  gos-settings, install, macos, many-runs, run-a-part, start-without-the-courses-code, test-harder, the-caches-of-gob,
  the-cause, the-labs-after-raft, the-labs-own-tests, tinykv, virtual-time-and-real-time, what-is-different-from-python,
  what-raftkit-looks-for, when-go-test-may-still-fail]
go-adapters: [a-library-that-you-drive, a-library-with-its-own-goroutines, go-adapters, reads-and-membership-changes,
  the-included-adapters]
go-student: [a-test-of-the-course-fails, before-you-submit, look-it-up, many-runs, run-the-courses-tests, start-without-the-courses-code,
  test-harder, test-your-go-lab, the-next-labs]
go-tutorial: [1-get-the-lab, 2-run-many-seeds, 3-read-the-report, 4-look-at-the-timeline, 5-ask-for-a-fields-history,
  6-stop-in-the-debugger, 7-fix-the-bug, 8-show-that-it-is-fixed, tutorial-fix-a-flaky-go-test, your-own-lab]
grading: [copies, decide, download, failures-only-with-separate-processes, grade-a-class, grade-faster-with-an-audit,
  grades-that-the-course-system-already-has, gradescope-and-github, how-raftkit-reads-a-submission, if-a-student-submits-again,
  late-work, preview, rare-cases-with-the-courses-tests, return-the-results, rubrics-and-grading, run, several-people-many-machines,
  the-courses-tests, the-rubric, the-total-limit, update-raftkit-during-a-course, what-a-cheat-can-do, what-a-student-gets,
  which-runs-count, write-a-rubric, your-own-decisions, your-own-suites, zeros]
install: [during-a-course, install, install-and-upgrade, other-packages-and-pytest, seeds-that-you-must-search-for-again,
  uninstall, upgrade-raftkit]
isolation: [go-labs, how-safe-is-my-machine, isolation, run-code-that-you-do-not-trust, secret-seeds, the-folder-of-a-go-lab,
  what-is-not-prevented]
json: [counts, defects, failures-in-json, fields-of-json, findings, grades, json-fields, problems-in-vs-code]
kv: [a-keyvalue-service, a-lost-or-doubled-write, raft-or-service, what-is-not-checked, what-is-not-judged, what-runs,
  what-you-write]
library: [a-go-library, a-library-that-you-drive, a-library-with-its-own-goroutines, a-python-library, adapters,
  apps, files, late-and-repeated-messages, limits-of-the-simulated-files, missing-parts, python-adapters, reads-and-changes-of-members,
  reads-and-membership-changes, say-what-messages-mean, slow-timers, sockets, test-your-own-raft-or-a-library, the-first-adapter,
  the-included-adapters, the-procfile, the-profile-library, what-a-pass-means, what-an-apps-adapter-can-say, what-is-simulated,
  which-tests-an-app-gets]
linearizability: [formats, from-python, in-a-suite, limits, linearizability]
logging: [choose-lines, log-levels, log-lines, records, what-changes-a-run]
protocol: [a-raft-in-any-language, events-on-stdin, lines-on-stdout, rules]
python-student: [a-test-fails, add-log-lines, check-your-fix, go-further, start-from-the-skeleton, test-harder,
  write-a-raft-in-python, write-it-part-by-part]
questions: [all-tests-pass-but-there-is-a-finding-must-i-fix-it, can-i-stop-a-long-run-and-continue-it, common-questions,
  does-it-run-on-macos-or-windows, failures, go-test-passes-but-raftkit-fails-who-is-right, grading, how-do-i-regrade-one-student,
  how-do-i-repeat-a-failure, how-do-i-see-the-logs-of-a-test-that-has-passed, how-do-i-test-a-scenario-of-my-own,
  how-do-i-upgrade-or-uninstall-raftkit, how-does-raftkit-compare-with-jepsen-and-maelstrom, how-many-seeds-do-i-need,
  installation, is-it-safe-to-run-other-peoples-code, is-the-bug-in-my-keyvalue-service-or-in-my-raft, my-election-timeouts-are-several-seconds-long-must-i-change-them,
  raftkit-passes-but-go-test-fails-why, testing, the-failing-seed-passes-now-is-the-bug-fixed, what-do-vacuous-not-applicable-and-inconclusive-mean,
  where-are-my-dprintf-lines, where-does-raftkit-keep-its-files, which-command-runs-which-tests, why-does-the-same-seed-give-a-different-run,
  why-does-the-same-seed-give-another-run]
race: [data-races, go-labs, python]
readme: [a-failure, a-flaky-go-test, figures, find-a-bug, go-labs, gotest-or-test, how-it-compares, limits, look-at-a-failure,
  pages, raftkit, start-here, stress-and-grade, suites-and-logs, test-stress-and-grade, the-labs-after-raft, the-manual,
  the-repository, who-else-it-is-for]
results: [a-follower-that-commits-by-itself, a-run-that-ends-early, a-session-that-ends-early, during-a-course,
  exit-codes, failures-in-json, faults-of-the-machine, files, floods, how-a-test-can-end, in-ci, instrumented-runs,
  limits, limits-on-explaining, results, results-and-exit-codes, results-exit-codes-and-ci, seeds-that-you-must-search-for-again,
  skipped-checks, system-errors, the-line-in-json, upgrade-raftkit, watched-runs]
seeds: [aimed-faults, drawn-storms, find-a-flaky-failure-with-many-seeds, injected-pauses, many-machines, many-seeds,
  named-scenarios, options-of-many-runs, raftkit-bisect, raftkit-chaos, raftkit-explore, raftkit-stress, seeds-and-many-runs,
  seeds-from-an-earlier-release, slow-places, swarm-tests, targeted-faults, what-a-defect-needs, what-triggers-a-defect,
  with-the-steps-of-a-test]
steps: [agree, append, ask_change, ask_random_change, attempts, background, call, chance, change_members, check,
  check_bytes, check_committed, check_linearizable, check_liveness, check_log_holds, check_majority, check_members,
  check_no_leader, check_not_committed, check_one_leader, check_reads, check_rpcs, check_saved_state, check_service,
  check_terms, choose, clock, common-fields, connect, crash, crash_at_each_operation, cut, delay, disconnect, disk_error,
  down, drop, duplicate, every-fact, every-known-name, every-oracle, every-step, fields-of-a-test, for_each, freeze,
  heal, if, if_offered, let, limit_clerk, network, next_attempt_if, parallel, partition, pick_server, read, remark,
  repeat, replace_disk, restart, sleep, stall, start, start_clerks, start_clients, start_workload, steps-names-facts-and-oracles,
  steps-of-a-suite, stop_clients, transfer_leadership, unreadable_snapshot, use, wait_committed, wait_for_background,
  warn, wipe]
suites: [a-crash-during-a-snapshot, a-first-test, a-one-way-partition, faults, find-the-right-step, limits, logs-that-diverge,
  other-numbers-of-servers, reads, shared-steps-and-parallel-steps, steps-and-values, tests-of-a-keyvalue-service,
  three-examples, try-it-on-correct-rafts, when-a-check-fails, write-a-suite]
teacher: [before-the-deadline, decide, download-the-submissions, grade-a-class, preview-then-grade, regrade-one-student,
  upload-the-results, write-a-rubric]
tutorial: [1-get-the-lab, 1-run-the-tests, 2-find-a-seed-that-fails, 2-hunt-for-the-mistake, 2-understand-the-report,
  3-read-the-logs, 3-read-the-report, 4-look-at-the-timeline, 4-open-the-timeline, 5-ask-for-a-fields-history, 5-try-many-seeds,
  6-fix-the-bug, 6-stop-in-the-debugger, 7-check-the-fix, 7-fix-the-bug, 8-show-that-it-is-fixed, next, tutorial-fix-a-flaky-test,
  tutorial-fix-a-raft-in-python, your-own-lab]
upgrade: [during-a-course, seeds-that-you-must-search-for-again, upgrade]
