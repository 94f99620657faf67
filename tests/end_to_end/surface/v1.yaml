# What raftkit offered to its users at commit 519616b, format version 1. tests/end_to_end/surface/test_surface.py holds today's to it.
#
# A word in braces is an option, a key, a value, a field or a name; what belongs to it stands behind it. "flag" takes
# no value, "-j: {--jobs}" is a short form, <string> a type of YAML, x a name that is data.
#
# It was made with that commit's own Python environment, and is never made anew; a later release gets a file of its own:
#     PYTHON/OF/519616b/bin/python tests/end_to_end/surface/surface.py

commands:
  raftkit: {--version: {flag}}
  raftkit test: {arguments: {1, 2, more}, --impl: {value}, --seed: {value}, --seeds: {value}, --jobs: {value}, -j:
    {--jobs}, --test-limit: {value}, --total-limit: {value}, --cpu-limit: {value}, --memory-limit: {value}, --trace:
    {value}, --json: {value}, --junit: {value}, -k: {value}, --fail-fast: {flag}, -x: {--fail-fast}, --isolate:
    {flag}, --apart: {flag}, --oracles: {value, all, lab}, --preempt: {flag}, --race: {flag}, --clock: {value,
    virtual, real}, --check-determinism: {flag}, -s: {flag}, --quiet: {flag}, -q: {--quiet}, --verbose: {flag}, -v:
    {--verbose}}
  raftkit gotest: {arguments: {1, 2, more}, --impl: {value}, --runs: {value}, -n: {--runs}, --until-fail: {flag},
    -x: {--until-fail}, --jobs: {value}, -j: {--jobs}, -p: {--jobs}, --seed: {value}, -k: {value}, --real: {flag},
    --race: {flag}, --test-limit: {value}, --total-limit: {value}, --cpu-limit: {value}, --memory-limit: {value},
    --json: {value}, --verbose: {flag}, -v: {--verbose}}
  raftkit stress: {arguments: {1, 2, more}, --impl: {value}, --runs: {value}, -n: {--runs}, --jobs: {value}, -j:
    {--jobs}, -p: {--jobs}, --dask: {value}, --seeds: {value}, --for: {value}, --until-fail: {flag}, -x:
    {--until-fail}, --loop: {flag}, -l: {--loop}, --sequential: {flag}, -s: {--sequential}, -k: {value}, --resume:
    {flag}, --output: {value}, -o: {--output}, --keep: {value}, --archive: {flag}, -a: {--archive}, --json: {value},
    --verbose: {flag}, -v: {--verbose}, --isolate: {flag}, --apart: {flag}, --oracles: {value, all, lab}, --preempt:
    {flag}, --race: {flag}, --test-limit: {value}, --cpu-limit: {value}, --memory-limit: {value}}
  raftkit chaos: {arguments: {1}, --impl: {value}, --servers: {value}, --workload: {value}, --service: {value},
    --nemesis: {value}, --runs: {value}, -n: {--runs}, --jobs: {value}, -j: {--jobs}, -p: {--jobs}, --dask: {value},
    --seeds: {value}, --for: {value}, --until-fail: {flag}, -x: {--until-fail}, --loop: {flag}, -l: {--loop},
    --resume: {flag}, --output: {value}, -o: {--output}, --keep: {value}, --archive: {flag}, -a: {--archive},
    --json: {value}, --verbose: {flag}, -v: {--verbose}, --isolate: {flag}, --apart: {flag}, --oracles: {value, all,
    lab}, --preempt: {flag}, --race: {flag}, --test-limit: {value}, --cpu-limit: {value}, --memory-limit: {value}}
  raftkit chaos show: {arguments: {1}, --servers: {value}, --workload: {value}, --service: {value}, --nemesis:
    {value}}
  raftkit bisect: {arguments: {1, 2, more}, --runs: {value}, -n: {--runs}, --seeds: {value}, --neighbourhood:
    {value}, --jobs: {value}, -j: {--jobs}, -p: {--jobs}, --dask: {value}, -k: {value}, --isolate: {flag}, --apart:
    {flag}, --oracles: {value, all, lab}, --preempt: {flag}, --race: {flag}, --output: {value}, -o: {--output},
    --json: {value}}
  raftkit zoo: {arguments: {1, 2, more}, --seeds: {value}, --columns: {value}, --mutants: {value}, --jobs: {value},
    -j: {--jobs}, -p: {--jobs}, --out: {value}, --json: {value}, --update: {value}, --headers: {flag}, --resume:
    {flag}, --output: {value}, -o: {--output}}
  raftkit grade: {arguments: {1}, --rubric: {value}, --out: {value}, -o: {--out}, --jobs: {value}, -j: {--jobs},
    --dask: {value}, --resume: {flag}, --again: {flag}, --trust: {flag}, --trust-go: {flag}, --quiet: {flag},
    -q: {--quiet}}
  raftkit grade init-gradescope: {arguments: {1}, --rubric: {value}}
  raftkit grade autograder: {arguments: {1}, --rubric: {value}, --results: {value}, --deadline: {value}, --trust:
    {flag}}
  raftkit replay: {arguments: {1}, --impl: {value}, --no-isolate: {flag}, --break-at: {value}, --break-on: {value},
    --break-before-failure: {flag}, --server: {value}}
  raftkit shrink: {arguments: {1}, --test: {value}, --impl: {value}, --seed: {value}, --for: {value}, --jobs:
    {value}, -j: {--jobs}, --output: {value}, -o: {--output}}
  raftkit diff: {arguments: {1, 2}}
  raftkit logs: {arguments: {1}, --columns: {value}, -c: {--columns}, --ignore: {value}, -i: {--ignore}, --just:
    {value}, -j: {--just}, --server: {value}, --term: {value}, --from: {value}, --to: {value}, --around-failure:
    {value}, --grep: {value}, --follow: {flag}, -f: {--follow}, --color: {flag}, --no-color: {flag}, --pager:
    {flag}, --no-pager: {flag}, --width: {value}}
  raftkit timeline: {arguments: {1}, --output: {value}, -o: {--output}, --open: {flag}}
  raftkit export: {arguments: {1}, --shiviz: {flag}, --chrome-trace: {flag}, --output: {value}, -o: {--output},
    --from: {value}, --to: {value}}
  raftkit new: {arguments: {1}}
  raftkit doctor: {}
  raftkit runs: {}
  raftkit runs list: {}
  raftkit runs show: {arguments: {1}}
  raftkit runs prune: {--keep: {value}}
  raftkit suites: {}
  raftkit suites list: {}
  raftkit suites check: {arguments: {1, 2, more}}
  raftkit suites show: {arguments: {1}}

exit codes:
  0: {passed}
  1: {failed}
  2: {interrupted}
  3: {fault}
  4: {usage}
  5: {nothing}

pytest options:
  --impl: {value}
  --seed: {value}
  --seeds: {value}
  --test-limit: {value}
  --total-limit: {value}
  --cpu-limit: {value}
  --memory-limit: {value}
  --trace-dir: {value}
  --result-json: {value}
  --live-logs: {flag}
  --isolate: {flag}
  --apart: {flag}
  --oracles: {value, all, lab}
  --preempt: {flag}
  --race: {flag}
  --clock: {value, virtual, real}
  --check-determinism: {flag}

suites:
  suite: {<object>, part, title, shared, tests}
  part: {<string>}
  title: {<string>}
  shared: {<object>, parameters, steps}
  parameters: {<array>, <string>}
  steps: {<array>, check_one_leader, check_no_leader, check_terms, check_liveness, network, heal, drop, duplicate,
    wait_for_background, stop_clients, start_workload, check_linearizable, check_rpcs, check_bytes, <object>, agree,
    start, wait_committed, check_not_committed, check_committed, check, warn, disconnect, connect, crash, restart,
    pick_server, partition, cut, delay, down, freeze, disk_error, clock, let, append, sleep, repeat, as, from,
    steps, for_each, attempts, pause, or_fail, next_attempt_if, if, else, chance, choose, use, with, parallel,
    background, start_clients, check_log_holds, check_saved_state}
  agree: {<object>, command, servers, retry, index, save}
  command: {<integer>, <string>}
  servers: {<integer>, <string>, <array>}
  retry: {<boolean>, <string>}
  index: {<integer>, <string>, <array>}
  save: {<string>}
  start: {<object>, server, command, times, expect, only_among, save_index, save_term, save_accepted,
    save_accepted_by}
  server: {<integer>, <string>, <array>}
  times: {<integer>, <string>}
  expect: {<object>, accepted, index}
  accepted: {<boolean>, <string>}
  only_among: {<integer>, <string>, <array>}
  save_index: {<string>}
  save_term: {<string>}
  save_accepted: {<string>}
  save_accepted_by: {<string>}
  wait_committed: {<object>, index, servers, start_term, command, save}
  start_term: {<integer>, <string>}
  check_one_leader: {<object>, save}
  check_no_leader: {<object>}
  check_terms: {<object>, at_least, save}
  at_least: {<integer>, <string>}
  check_not_committed: {<integer>, <string>, <object>, index}
  check_committed: {<object>, index, servers, command}
  check_liveness: {<string>, <object>, within, command}
  within: {<string>}
  check: {<boolean>, <string>, <object>, that, text}
  that: {<boolean>, <string>}
  text: {<string>}
  warn: {<object>, when, text}
  when: {<boolean>, <string>, before_save, after_save, before_reply, during_apply}
  disconnect: {<integer>, <string>, <array>, <object>, servers}
  connect: {<integer>, <string>, <array>, <object>, servers, <boolean>}
  crash: {<integer>, <string>, <array>, <object>, for, servers, when, nth}
  for: {<string>}
  nth: {<integer>, <string>}
  restart: {<integer>, <string>, <array>, <object>, servers, connect}
  network: {reliable, unreliable, <object>, condition, long_reordering, steady}
  condition: {reliable, unreliable, <boolean>, <string>}
  long_reordering: {<boolean>, <string>}
  pick_server: {<object>, save, from}
  from: {<integer>, <string>, <array>}
  partition: {isolate, minority, majority, halves, bridge, ring, <object>, for, shape, around, lost}
  shape: {isolate, minority, majority, halves, bridge, ring}
  around: {<integer>, <string>, <array>}
  lost: {both, sent, received}
  cut: {<object>, for, from, to, one_way}
  to: {<integer>, <string>, <array>}
  one_way: {<boolean>, <string>}
  heal: {partition, drop, delay, duplicate, down, crash, freeze, clock, disk_error, <object>, faults}
  faults: {partition, drop, delay, duplicate, down, crash, freeze, clock, disk_error}
  drop: {<object>, for, rpc, reply, from, to, around, term, chance, count}
  rpc: {request_vote, append_entries, install_snapshot}
  reply: {<boolean>, <string>}
  term: {<integer>, <string>}
  chance: {<string>}
  count: {<integer>, <string>}
  delay: {<object>, for, rpc, reply, from, to, around, term, chance, count, by, spread}
  by: {<string>}
  spread: {even, long_tail}
  duplicate: {<object>, for, rpc, reply, from, to, around, term, chance, count, after}
  after: {<string>}
  down: {<integer>, <string>, <array>, <object>, for, servers}
  freeze: {<integer>, <string>, <array>, <object>, for, servers}
  disk_error: {<object>, for, servers, nth, chance}
  clock: {<object>, for, servers, ahead, behind, fast, slow}
  ahead: {<string>}
  behind: {<string>}
  fast: {<string>}
  slow: {<string>}
  let: {<object>, <integer>, <number>, <string>, <boolean>, <array>}
  append: {<object>, to, value}
  value: {<integer>, <number>, <string>, <boolean>, <array>}
  sleep: {<string>, <object>, duration}
  duration: {<string>}
  repeat: {<integer>, <string>}
  as: {<string>}
  for_each: {<string>, <array>}
  attempts: {<integer>, <string>}
  pause: {<string>}
  or_fail: {<string>}
  next_attempt_if: {<boolean>, <string>, <object>, condition}
  if: {<boolean>, <string>}
  else: {<array>, check_one_leader, check_no_leader, check_terms, check_liveness, network, heal, drop, duplicate,
    wait_for_background, stop_clients, start_workload, check_linearizable, check_rpcs, check_bytes, <object>, agree,
    start, wait_committed, check_not_committed, check_committed, check, warn, disconnect, connect, crash, restart,
    pick_server, partition, cut, delay, down, freeze, disk_error, clock, let, append, sleep, repeat, as, from,
    steps, for_each, attempts, pause, or_fail, next_attempt_if, if, else, chance, choose, use, with, parallel,
    background, start_clients, check_log_holds, check_saved_state}
  choose: {<array>, <object>, chance, steps, options}
  options: {<array>, <object>, chance, steps}
  use: {<string>}
  with: {<object>, <integer>, <number>, <string>, <boolean>, <array>}
  parallel: {<integer>, <string>}
  background: {<integer>, <string>, <array>, <object>, crash, pause, partition, cut, drop, delay, duplicate, down,
    freeze, disk_error, clock}
  wait_for_background: {<object>}
  start_clients: {<object>, clients}
  clients: {<integer>, <string>}
  stop_clients: {<object>, save}
  check_log_holds: {<object>, commands, up_to, servers}
  commands: {<string>, <array>}
  up_to: {<integer>, <string>}
  start_workload: {<object>, model, clients, keys}
  model: {register, list_append}
  keys: {<integer>, <string>}
  check_linearizable: {<object>}
  check_rpcs: {<object>, since, at_least, at_most}
  since: {<integer>, <string>}
  at_most: {<integer>, <string>}
  check_bytes: {<object>, since, at_least, at_most}
  check_saved_state: {<object>, bytes_below}
  bytes_below: {<integer>, <string>}
  tests: {<object>, title, source, servers, network, service, cost, deviations, background, must_bite, must_happen,
    not_judged_by, steps}
  source: {<string>}
  service: {plain, snapshotting, staggered}
  cost: {<number>}
  deviations: {<integer>}
  must_bite: {each, any}
  must_happen: {<array>, leader_elected, leader_replaced, leader_cut_off, leader_cut_from_majority, leader_crashed,
    server_cut_off, applied_everywhere, caught_up, commands_in_flight, entry_overwritten, messages_lost,
    replies_reordered, restarted_with_state, restarted_with_snapshot, snapshot_taken, snapshot_installed}
  not_judged_by: {<array>, election_safety, elected, terms_never_go_back, one_vote, log_matching, promises_kept,
    leader_completeness, commit_safety, saved_first, saved_term, compaction_frees, heartbeats, rpc_flood,
    nothing_runs_after_kill, lock_over_call}

rubrics:
  rubric: {<object>, title, seeds, points_for, students_see, limits, apart, parts}
  title: {<string>}
  seeds: {<integer>, <string>, <array>}
  points_for: {rate, all, <object>, <string>}
  students_see: {all, verdict, points, nothing}
  limits: {<object>, test, cpu, memory}
  test: {<string>}
  cpu: {<string>}
  memory: {<string>}
  apart: {<boolean>}
  parts: {<object>, <number>, points, suite, seeds, points_for, students_see, tests}
  points: {<number>}
  suite: {<string>}
  tests: {<object>, <number>, points, seeds, points_for, students_see}

names:
  in expressions: {n, majority, all, alive, each_alive, crashed, connected, each_connected, disconnected,
    election_timeout, rpcs, bytes_sent, current_leader, terms, random, random_string}
  in rpc_names: {request_vote, append_entries, install_snapshot, term, candidate_id, last_log_index, last_log_term,
    vote_granted, prev_log_index, prev_log_term, entries, leader_commit, success, last_included_index,
    last_included_term, command}
  log topics: {VOTE, LEAD, TERM, LOG1, LOG2, CMIT, PERS, SNAP, DROP, TIMR, CLNT, TEST, INFO, WARN, ERRO, TRCE}
  nemeses: {partition, partial, one_way, flapping, cable, lossy, reorder, slow, duplicate, crash, midway, disk,
    storm, power, freeze, clock}
  workloads: {kv, append, plain}
  services: {plain, snapshotting, staggered}
  columns: {lab, oracles, chaos, race}

tests:
  2A: {TestInitialElection2A, TestReElection2A, TestManyElections2A}
  2B: {TestBasicAgree2B, TestRPCBytes2B, TestFollowerFailure2B, TestLeaderFailure2B, TestFailAgree2B,
    TestFailNoAgree2B, TestConcurrentStarts2B, TestRejoin2B, TestBackup2B, TestCount2B}
  2C: {TestPersist12C, TestPersist22C, TestPersist32C, TestFigure82C, TestUnreliableAgree2C,
    TestFigure8Unreliable2C, TestReliableChurn2C, TestUnreliableChurn2C}
  2D: {TestSnapshotBasic2D, TestSnapshotInstall2D, TestSnapshotInstallUnreliable2D, TestSnapshotInstallCrash2D,
    TestSnapshotInstallUnCrash2D, TestSnapshotAllCrash2D, TestSnapshotInit2D}
  chaos/crashes: {TestSplitVotesChaos, TestManyCandidatesChaos, TestCrashAroundSavesChaos,
    TestCrashBetweenTwoSavesChaos, TestCrashAfterInstallChaos, TestBadDisksChaos, TestRestartStormChaos}
  chaos/figures: {TestFigure7Chaos, TestFigure8Chaos, TestFigure8CommittedChaos}
  chaos/late: {TestOvertakenEntriesChaos, TestLateAcknowledgementsChaos, TestSlowAnswersChaos,
    TestFrozenLeaderChaos, TestLongFreezeChaos, TestOldAcknowledgementChaos}
  chaos/partitions: {TestPartialPartitionChaos, TestBridgeOfFiveChaos, TestLostElectionChaos,
    TestDisruptiveServerChaos, TestDeafServerChaos, TestMuteServerChaos, TestOneWayLinksChaos, TestSilenceChaos,
    TestClientsCutOffChaos, TestTwoServersChaos, TestFourServersChaos, TestSixServersChaos}
  chaos/quiet: {TestIdleRepairChaos, TestPaceChaos, TestOldLeaderChaos, TestSlowRepairChaos,
    TestUnheardFollowerChaos, TestBurstChaos}
  chaos/snapshots: {TestEmptyLogChaos, TestSlowFollowerChaos, TestLateSnapshotsChaos, TestTwoSnapshotsChaos,
    TestEntriesBelowSnapshotChaos, TestEntriesBehindSnapshotChaos, TestDivergentLogAndSnapshotChaos,
    TestCrashesAmongSnapshotsChaos}

json:
  test --json: {schema_version, implementation, seed, seeds, verdict, passed, failed, inconclusive, lab_seconds,
    wall_seconds, cpu_seconds, tests: {id, part, title, verdict, reason, seed, lab_seconds, wall_seconds,
    cpu_seconds, servers, rpcs, bytes, commits, trace_digest, trace_file, repeat, warnings, clock, not_judged:
    {what, instead, oracles}, folder, failure: {kind, summary, where: {suite, line, test, step, at_ns}, expected,
    observed, advice, details, explanation: {source, rule, broken_by, moments: {text, at_ns, line}, evidence,
    look}}}}
  test result.json: {schema_version, id, part, title, verdict, reason, seed, lab_seconds, wall_seconds, cpu_seconds,
    servers, rpcs, bytes, commits, trace_digest, trace_file, repeat, warnings, clock, not_judged: {what, instead,
    oracles}, folder, failure: {kind, summary, where: {suite, line, test, step, at_ns}, expected, observed, advice,
    details, explanation: {source, rule, broken_by, moments: {text, at_ns, line}, evidence, look}}, recipe:
    {raftkit, python, suite, suite_digest, implementation: {named, spec, files}, implementation_digest, seed,
    limits: {test_ns, total_ns, cpu_seconds, idle_seconds, memory_bytes}, mode: {isolate, apart, oracles, preempt,
    race, clock}}}
  stress --json: {schema_version, implementation, seeds, verdict, confidence, wall_seconds, folder, all: {runs,
    passed, failed, vacuous, errors, mean_lab_seconds, slowest_lab_seconds, slowest_seed, cpu_seconds, failure_rate:
    {rate, low, high, failed, of}}, tests: {test, runs, passed, failed, vacuous, errors, mean_lab_seconds,
    slowest_lab_seconds, slowest_seed, cpu_seconds, failure_rate: {rate, low, high, failed, of}}, groups: {kind,
    place, summary, verdict, count, tests: {x}, seeds: {test, seed}, repeat, folders}, not_judged: {seen, wanted,
    oracles, runs}}
  stress run.json: {schema_version, implementation, seeds, verdict, passed, failed, inconclusive, lab_seconds,
    wall_seconds, tests: {id, part, title, verdict, reason, seed, lab_seconds, folder}}
  stress stress.json: {versions: {named, spec, files}, tests: {name, id, command, suite, part, title, servers, cost,
    chaos: {servers, workload, service, nemeses}}, seeds: {listed, first, count}, limits: {test_ns, total_ns,
    cpu_seconds, idle_seconds, memory_bytes}, keep, in_turn, mode: {isolate, apart, oracles, preempt, race, clock}}
  stress journal.jsonl: {test, seed, verdict, version, salt, lab_ns, wall_seconds, cpu_seconds, memory_mb, broke:
    {kind, place, shape, summary, moment_ns}, folder, not_judged: {what, instead, oracles}}
  bisect --json: {schema_version, old, new, seeds, verdict, folder, all: {fixed: {test, seed}, broke: {test, seed},
    still: {test, seed}, passed, inconclusive, old: {rate, low, high, failed, of}, new: {rate, low, high, failed,
    of}, change, chance}, tests: {test, fixed: {test, seed}, broke: {test, seed}, still: {test, seed}, passed,
    inconclusive, old: {rate, low, high, failed, of}, new: {rate, low, high, failed, of}, change, chance}, kinds:
    {kind, place, summary, old, new}, neighbourhood: {test, outcome, old: {rate, low, high, failed, of}, new: {rate,
    low, high, failed, of}, change, chance}}
  zoo --json: {schema_version, is_complete, columns: {name, title, killed, killed_first}, survivors, false_alarms,
    mutants: {name, digest, is_control, wrong, harm, rule, cells: {lab: {killed, seeds, runs, cpu_seconds,
    lab_seconds, test, verdict, kind, summary}}}}
  zoo zoo.jsonl: {mutant, column, mutant_digest, judge_digest, seed, test, verdict, kind, summary, cpu_seconds,
    lab_ns}
  grade grades.json: {title, max_points, parts, students: {student, key, points, max_points, parts: {name, points,
    max_points}, tests: {name, part, title, points, max_points, points_for, sees, passed, judged, runs: {seed,
    verdict, unjudged, broke: {kind, place, shape, summary, moment_ns}, repeat, failure: {kind, summary, where:
    {suite, line, test, step, at_ns}, expected, observed, advice, details, explanation: {source, rule, broken_by,
    moments: {text, at_ns, line}, evidence, look}}, trace, lab_seconds, cpu_seconds, tries}}, implementation,
    refused, unreadable, notes, digest}, is_complete, isolation, rubric_digest, raftkit, python, warnings,
    schema_version}
  grade results.json: {score, output, output_format, visibility, stdout_visibility, tests: {name, max_score, output,
    output_format, visibility, score, status}}
  grade asked.json: {raftkit, python, limits, suites}
  grade journal.jsonl: {student, submission, test, seed, verdict, refused, unjudged, broke: {kind, place, shape,
    summary, moment_ns}, lab_ns, cpu_seconds, tries}

events:
  test_began: {at_ns, schema_version, test, part, seed, servers, network, service, deviations}
  step_began: {at_ns, step, line, text}
  warned: {at_ns, text}
  server_created: {at_ns, server, incarnation, state_bytes, snapshot_bytes}
  server_crashed: {at_ns, server, incarnation}
  connected: {at_ns, server}
  disconnected: {at_ns, server}
  network_changed: {at_ns, unreliable, long_reordering}
  fault_began: {at_ns, fault, kind, text, line, servers, links}
  fault_bit: {at_ns, fault, text}
  fault_ended: {at_ns, fault, bites}
  rpc_sent: {at_ns, call, source, target, method, bytes, args}
  rpc_delivered: {at_ns, call, source, target, method, copy}
  rpc_replied: {at_ns, call, source, target, method, bytes, reply, copy}
  rpc_delayed: {at_ns, call, until_ns, held, why}
  rpc_duplicated: {at_ns, call, source, target, method, until_ns}
  rpc_dropped: {at_ns, call, source, target, method, lost, why}
  rpc_answered: {at_ns, call, source, target, method}
  rpc_failed: {at_ns, call, source, target, method, why}
  persisted: {at_ns, server, state_bytes, snapshot_bytes}
  save_failed: {at_ns, server}
  started: {at_ns, server, command, index, term, accepted}
  state_read: {at_ns, server, term, leader}
  applied: {at_ns, server, incarnation, index, command}
  snapshot_applied: {at_ns, server, incarnation, index, term, bytes}
  snapshot_taken: {at_ns, server, index, bytes}
  restored: {at_ns, server, incarnation, index}
  operation_called: {at_ns, client, operation, kind, key, value, expected}
  operation_returned: {at_ns, client, operation, outcome, result}
  logged: {at_ns, server, topic, text, fields}
  lock_over_call: {at_ns, server, lock, holder, over, waiter, waited_ns, holder_stack, waiter_stack}
  raised: {at_ns, server, kind, summary}
  ran_on: {at_ns, server, thread, waits_for, stack}
  test_ended: {at_ns, verdict, reason}

python:
  raftkit.contract.ApplyChannel: {put, put_async}
  raftkit.contract.ApplyMsg: {command, command_index, command_valid, snapshot, snapshot_index, snapshot_term,
    snapshot_valid}
  raftkit.contract.Peer: {call, call_async}
  raftkit.contract.Persister: {raft_state_size, read_raft_state, read_snapshot, save_raft_state,
    save_state_and_snapshot, snapshot_size}
  raftkit.contract.Raft: {get_state, kill, start}
  raftkit.contract.SnapshottingRaft: {get_state, kill, snapshot, start}
  raftkit.contract.log: {clnt, cmit, drop, erro, error, info, lead, log, log1, log2, new, pers, snap, term, test,
    timr, trce, vote, warn}
  raftkit.contract.rpc_names: {}
  raftkit.linearizability.Action: {expected, key, kind, value}
  raftkit.linearizability.Judgement: {counterexample, finding, steps, unknown}
  raftkit.linearizability.Kind: {GET, PUT}
  raftkit.linearizability.ListAppend: {found, initial, name, step}
  raftkit.linearizability.Operation: {action, called_ns, client, outcome, result, returned_ns}
  raftkit.linearizability.Register: {found, initial, name, step}
  raftkit.linearizability.check: {}
  raftkit.linearizability.lanes: {}
  raftkit.linearizability.tell: {}
  raftkit.report.timeline.write_report: {}
  raftkit.trace.Event: {at_ns}
  raftkit.trace.TraceError: {}
