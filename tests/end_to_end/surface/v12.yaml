
commands:
  raftkit: {--version: {flag}, --install-completion: {flag}, --show-completion: {flag}}
  raftkit new: {arguments: {1}, --go: {flag}, --python: {flag}, --adapter: {flag}, --kv: {flag}, --tutorial: {flag}}
  raftkit test: {arguments: {1, 2, more}, --runs: {value}, -n: {--runs}, --seed: {value}, --seeds: {value},
    --fail-fast: {flag}, --until-fail: {flag}, -x: {--fail-fast, --until-fail}, --jobs: {value}, -j: {--jobs}, -p:
    {--jobs}, --isolate: {flag}, --fail-on-warnings: {flag}, --fail-on-remarks: {flag}, --schedule: {value},
    --test-limit: {value}, --cpu-limit: {value}, --memory-limit: {value}, --json: {value}, --junit: {value},
    --quiet: {flag}, -q: {--quiet}, --verbose: {flag}, -v: {--verbose}, --impl: {value}, --apart: {flag}, --oracles:
    {value, all, lab}, --preempt: {flag}, --no-held-calls: {flag}, --race: {flag}, --clock-factor: {value}, --disk:
    {value, kill, power, posix}, --log-level: {value}, --clock: {value, virtual, real}, --real: {flag},
    --last-failed: {flag}, --lf: {flag}, --total-limit: {value}, --trace: {value}, -k: {value}, -run: {value},
    --profile: {value, lab, library}, --collect-only: {flag}, --co: {flag}, --maxfail: {value}, --durations:
    {value}, --watch: {flag}, --color: {value, yes, no, auto}, --no-storm: {flag}, --check-determinism: {flag}, -s:
    {flag}}
  raftkit gotest: {arguments: {1, 2, more}, --runs: {value}, -n: {--runs}, --seed: {value}, --seeds: {value},
    --fail-fast: {flag}, --until-fail: {flag}, -x: {--fail-fast, --until-fail}, --jobs: {value}, -j: {--jobs}, -p:
    {--jobs}, --isolate: {flag}, --fail-on-warnings: {flag}, --fail-on-remarks: {flag}, --schedule: {value},
    --test-limit: {value}, --cpu-limit: {value}, --memory-limit: {value}, --json: {value}, --junit: {value},
    --quiet: {flag}, -q: {--quiet}, --verbose: {flag}, -v: {--verbose}, --for: {value}, --loop: {flag}, -l:
    {--loop}, --resume: {flag}, --dask: {value}, --output: {value}, --out: {value}, -o: {--output, --out}, --keep:
    {value}, --archive: {flag}, -a: {--archive}, --page: {flag}, --clock: {value, virtual, real}, --real: {flag},
    --impl: {value}, --last-failed: {flag}, --lf: {flag}, --watch: {flag}, --sequential: {flag}, -s: {--sequential},
    -k: {value}, -run: {value}, --race: {flag}, --calm: {flag}, --harsh: {flag}, --condition: {value}, --oracles:
    {value}, --total-limit: {value}}
  raftkit docs: {arguments: {1}}
  raftkit doctor: {}
  raftkit why: {arguments: {1}, --field: {value}, --server: {value}}
  raftkit debug: {arguments: {1}, --impl: {value}, --no-isolate: {flag}, --break-at: {value}, --break-on: {value},
    --break-before-failure: {flag}, --server: {value}, --listen: {flag}, --port: {value}}
  raftkit logs: {arguments: {1}, --columns: {value}, -c: {--columns}, --ignore: {value}, -i: {--ignore}, --just:
    {value}, -j: {--just}, --log-level: {value}, --server: {value}, --term: {value}, --from: {value}, --to: {value},
    --around-failure: {value}, --grep: {value}, --follow: {flag}, -f: {--follow}, --color: {flag}, --no-color:
    {flag}, --pager: {flag}, --no-pager: {flag}, --width: {value}, --json: {flag}}
  raftkit timeline: {arguments: {1}, --output: {value}, --out: {value}, -o: {--output, --out}, --open: {flag}}
  raftkit replay: {arguments: {1}, --impl: {value}, --no-isolate: {flag}, --break-at: {value}, --break-on: {value},
    --break-before-failure: {flag}, --server: {value}, --when-decided: {flag}, --jobs: {value}, -j: {--jobs}, -p:
    {--jobs}}
  raftkit shrink: {arguments: {1}, --test: {value}, --impl: {value}, --seed: {value}, --for: {value}, --jobs:
    {value}, -j: {--jobs}, -p: {--jobs}, --output: {value}, --out: {value}, -o: {--output, --out}}
  raftkit stress: {arguments: {1, 2, more}, --runs: {value}, -n: {--runs}, --seed: {value}, --seeds: {value},
    --fail-fast: {flag}, --until-fail: {flag}, -x: {--fail-fast, --until-fail}, --jobs: {value}, -j: {--jobs}, -p:
    {--jobs}, --isolate: {flag}, --fail-on-warnings: {flag}, --fail-on-remarks: {flag}, --schedule: {value},
    --test-limit: {value}, --cpu-limit: {value}, --memory-limit: {value}, --json: {value}, --junit: {value},
    --quiet: {flag}, -q: {--quiet}, --verbose: {flag}, -v: {--verbose}, --for: {value}, --loop: {flag}, -l:
    {--loop}, --resume: {flag}, --dask: {value}, --output: {value}, --out: {value}, -o: {--output, --out}, --keep:
    {value}, --archive: {flag}, -a: {--archive}, --page: {flag}, --impl: {value}, --apart: {flag}, --oracles:
    {value, all, lab}, --preempt: {flag}, --no-held-calls: {flag}, --race: {flag}, --clock-factor: {value}, --disk:
    {value, kill, power, posix}, --log-level: {value}, -k: {value}, -run: {value}, --sequential: {flag}, -s:
    {--sequential}, --total-limit: {value}}
  raftkit chaos: {arguments: {1}, --runs: {value}, -n: {--runs}, --seed: {value}, --seeds: {value}, --fail-fast:
    {flag}, --until-fail: {flag}, -x: {--fail-fast, --until-fail}, --jobs: {value}, -j: {--jobs}, -p: {--jobs},
    --isolate: {flag}, --fail-on-warnings: {flag}, --fail-on-remarks: {flag}, --schedule: {value}, --test-limit:
    {value}, --cpu-limit: {value}, --memory-limit: {value}, --json: {value}, --junit: {value}, --quiet: {flag}, -q:
    {--quiet}, --verbose: {flag}, -v: {--verbose}, --for: {value}, --loop: {flag}, -l: {--loop}, --resume: {flag},
    --dask: {value}, --output: {value}, --out: {value}, -o: {--output, --out}, --keep: {value}, --archive: {flag},
    -a: {--archive}, --page: {flag}, --impl: {value}, --apart: {flag}, --oracles: {value, all, lab}, --preempt:
    {flag}, --no-held-calls: {flag}, --race: {flag}, --clock-factor: {value}, --disk: {value, kill, power, posix},
    --log-level: {value}, --servers: {value}, --workload: {value}, --service: {value}, --nemesis: {value},
    --without: {value}, --parts: {value}, --harsh: {flag}, --no-harsh: {flag}}
  raftkit explore: {arguments: {1}, --impl: {value}, --servers: {value}, --commands: {value}, --faults: {value},
    --only: {value}, --all-timeouts: {flag}, --later-timeouts: {value}, --jobs: {value}, -j: {--jobs}, -p: {--jobs},
    --resume: {flag}, --output: {value}, --out: {value}, -o: {--output, --out}}
  raftkit grade: {arguments: {1}, --rubric: {value}, --out: {value}, --output: {value}, -o: {--out, --output},
    --jobs: {value}, -j: {--jobs}, -p: {--jobs}, --dask: {value}, --share: {value}, --join: {value}, --roster:
    {value}, --resume: {flag}, --again: {flag}, --trust: {flag}, --trust-go: {flag}, --audit: {value},
    --fail-on-warnings: {flag}, --fail-on-remarks: {flag}, --quiet: {flag}, -q: {--quiet}, --page: {flag},
    --dry-run: {flag}}
  raftkit grade init-gradescope: {arguments: {1}, --rubric: {value}}
  raftkit grade autograder: {arguments: {1}, --rubric: {value}, --results: {value}, --deadline: {value}, --trust:
    {flag}}
  raftkit zoo: {arguments: {1, 2, more}, --runs: {value}, -n: {--runs}, --seeds: {value}, --columns: {value},
    --mutants: {value}, --jobs: {value}, -j: {--jobs}, -p: {--jobs}, --out: {value}, --json: {value}, --update:
    {value}, --headers: {flag}, --resume: {flag}, --output: {value}, -o: {--output}}
  raftkit bisect: {arguments: {1, 2, more}, --runs: {value}, -n: {--runs}, --seeds: {value}, --neighbourhood:
    {value}, --jobs: {value}, -j: {--jobs}, -p: {--jobs}, --dask: {value}, -k: {value}, -run: {value}, --isolate:
    {flag}, --apart: {flag}, --oracles: {value, all, lab}, --preempt: {flag}, --race: {flag}, --clock-factor:
    {value}, --disk: {value, kill, power, posix}, --output: {value}, --out: {value}, -o: {--output, --out}, --json:
    {value}}
  raftkit chaos show: {arguments: {1}, --servers: {value}, --workload: {value}, --service: {value}, --nemesis:
    {value}, --without: {value}, --parts: {value}, --harsh: {flag}}
  raftkit diff: {arguments: {1, 2}}
  raftkit export: {arguments: {1}, --shiviz: {flag}, --chrome-trace: {flag}, --output: {value}, --out: {value}, -o:
    {--output, --out}, --from: {value}, --to: {value}}
  raftkit linearizable: {arguments: {1}, --initial: {value}}
  raftkit runs: {}
  raftkit runs list: {}
  raftkit runs show: {arguments: {1}}
  raftkit runs prune: {--keep: {value}}
  raftkit suites: {}
  raftkit suites list: {arguments: {1, 2, more}}
  raftkit suites check: {arguments: {1, 2, more}}
  raftkit suites schema: {}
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
  --isolate: {flag}
  --apart: {flag}
  --preempt: {flag}
  --no-held-calls: {flag}
  --race: {flag}
  --fail-on-warnings: {flag}
  --fail-on-remarks: {flag}
  --check-determinism: {flag}
  --live-logs: {flag}
  --storms-last: {flag}
  --watch-later: {flag}
  --oracles: {value, all, lab}
  --clock: {value, virtual, real}
  --disk: {value, kill, power, posix}
  --clock-factor: {value}
  --schedule: {value, 1, 2, 3, 4, 5, 6, 7, 8, 9}

suites:
  suite: {<object>, part, title, shared, tests, slow_places, other_sizes}
  part: {<string>}
  title: {<string>}
  shared: {<object>, parameters, steps}
  parameters: {<array>, <string>}
  steps: {<array>, check_one_leader, check_no_leader, check_terms, check_liveness, check_reads, network,
    ask_random_change, heal, drop, duplicate, wait_for_background, stop_clients, start_workload, check_linearizable,
    start_clerks, check_service, check_rpcs, check_bytes, <object>, agree, start, wait_committed,
    check_not_committed, check_committed, check_majority, check, warn, remark, read, transfer_leadership,
    disconnect, connect, crash, wipe, restart, pick_server, change_members, ask_change, replace_disk, check_members,
    partition, cut, delay, down, freeze, stall, unreadable_snapshot, disk_error, clock, let, append, sleep, repeat,
    as, from, steps, for_each, attempts, pause, or_fail, next_attempt_if, crash_at_each_operation, servers, again,
    after, if, else, if_offered, chance, choose, use, with, parallel, background, start_clients, check_log_holds,
    call, limit_clerk, check_saved_state}
  agree: {<object>, command, servers, retry, index, save}
  command: {<integer>, <string>}
  servers: {<integer>, <string>, <array>}
  retry: {<boolean>, <string>}
  index: {<integer>, <string>, <array>}
  save: {<string>}
  start: {<object>, server, command, times, expect, only_among, save_index, save_term, save_accepted,
    save_accepted_by, unless}
  server: {<integer>, <string>, <array>}
  times: {<integer>, <string>}
  expect: {<object>, accepted, index}
  accepted: {<boolean>, <string>}
  only_among: {<integer>, <string>, <array>}
  save_index: {<string>}
  save_term: {<string>}
  save_accepted: {<string>}
  save_accepted_by: {<string>}
  unless: {leader_elected, leader_replaced, leader_cut_off, leader_cut_from_majority, leader_crashed,
    server_cut_off, applied_everywhere, caught_up, term_opened, vote_refused_beforehand, leadership_transferred,
    election_had_reason, commands_in_flight, entry_overwritten, read_allowed, read_at_old_leader,
    read_at_new_leader, messages_lost, replies_reordered, restarted_with_state, restarted_with_snapshot,
    snapshot_taken, snapshot_installed, write_acknowledged, crashed_during_call, members_changed, change_refused,
    change_not_sent, change_overwritten}
  wait_committed: {<object>, index, servers, start_term, command, save, unless}
  start_term: {<integer>, <string>}
  check_one_leader: {<object>, save}
  check_no_leader: {<object>}
  check_terms: {<object>, at_least, save}
  at_least: {<integer>, <string>}
  check_not_committed: {<integer>, <string>, <object>, index, unless}
  check_committed: {<object>, index, servers, command}
  check_liveness: {<string>, <object>, within, command}
  within: {<string>}
  check_majority: {<integer>, <string>, <array>, <object>, servers, within, command}
  check: {<boolean>, <string>, <object>, that, text, unless}
  that: {<boolean>, <string>}
  text: {<string>}
  warn: {<object>, when, text}
  when: {<boolean>, <string>, before_save, after_save, after_snapshot, before_reply, during_apply}
  remark: {<object>, when, text, advice}
  advice: {<string>}
  read: {<integer>, <string>, <array>, <object>, server, wait, save_index}
  wait: {<string>, <boolean>}
  check_reads: {<string>, <object>, within}
  transfer_leadership: {<object>, server, to}
  to: {<integer>, <string>, <array>}
  disconnect: {<integer>, <string>, <array>, <object>, servers}
  connect: {<integer>, <string>, <array>, <object>, servers, <boolean>}
  crash: {<integer>, <string>, <array>, <object>, for, servers, when, nth}
  for: {<string>}
  nth: {<integer>, <string>}
  wipe: {<integer>, <string>, <array>, <object>, servers}
  restart: {<integer>, <string>, <array>, <object>, servers, connect}
  network: {reliable, unreliable, <object>, condition, long_reordering, steady}
  condition: {reliable, unreliable, <boolean>, <string>}
  long_reordering: {<boolean>, <string>}
  pick_server: {<object>, save, from}
  from: {<integer>, <string>, <array>}
  change_members: {<object>, voters, learners, within, command}
  voters: {<integer>, <string>, <array>}
  learners: {<integer>, <string>, <array>}
  ask_change: {<object>, voters, learners, server, save_accepted}
  ask_random_change: {<integer>, <string>, <array>, <object>, server}
  replace_disk: {<integer>, <string>, <object>, server, within, command}
  check_members: {<object>, voters, learners, servers, within}
  partition: {isolate, minority, majority, halves, bridge, ring, <object>, for, shape, around, lost}
  shape: {isolate, minority, majority, halves, bridge, ring}
  around: {<integer>, <string>, <array>}
  lost: {both, sent, received}
  cut: {<object>, for, from, to, one_way}
  one_way: {<boolean>, <string>}
  heal: {partition, drop, delay, duplicate, down, crash, freeze, clock, disk_error, stall, unreadable_snapshot,
    slow_places, <object>, faults}
  faults: {partition, drop, delay, duplicate, down, crash, freeze, clock, disk_error, stall, unreadable_snapshot,
    slow_places}
  drop: {<object>, for, rpc, reply, from, to, around, term, chance, count, nth}
  rpc: {request_vote, append_entries, install_snapshot, other, clerk}
  reply: {<boolean>, <string>}
  term: {<integer>, <string>}
  chance: {<string>}
  count: {<integer>, <string>}
  delay: {<object>, for, rpc, reply, from, to, around, term, chance, count, nth, by, spread, times_out}
  by: {<string>}
  spread: {even, long_tail}
  times_out: {<boolean>, <string>}
  duplicate: {<object>, for, rpc, reply, from, to, around, term, chance, count, nth, after}
  after: {<string>, <boolean>}
  down: {<integer>, <string>, <array>, <object>, for, servers}
  freeze: {<integer>, <string>, <array>, <object>, for, servers}
  stall: {<integer>, <string>, <array>, <object>, for, servers}
  unreadable_snapshot: {<integer>, <string>, <array>, <object>, for, servers}
  disk_error: {<object>, for, servers, nth, chance, partial}
  partial: {<boolean>, <string>}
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
  crash_at_each_operation: {<string>}
  again: {<boolean>, <string>}
  if: {<boolean>, <string>}
  else: {<array>, check_one_leader, check_no_leader, check_terms, check_liveness, check_reads, network,
    ask_random_change, heal, drop, duplicate, wait_for_background, stop_clients, start_workload, check_linearizable,
    start_clerks, check_service, check_rpcs, check_bytes, <object>, agree, start, wait_committed,
    check_not_committed, check_committed, check_majority, check, warn, remark, read, transfer_leadership,
    disconnect, connect, crash, wipe, restart, pick_server, change_members, ask_change, replace_disk, check_members,
    partition, cut, delay, down, freeze, stall, unreadable_snapshot, disk_error, clock, let, append, sleep, repeat,
    as, from, steps, for_each, attempts, pause, or_fail, next_attempt_if, crash_at_each_operation, servers, again,
    after, if, else, if_offered, chance, choose, use, with, parallel, background, start_clients, check_log_holds,
    call, limit_clerk, check_saved_state}
  if_offered: {reads, lease, transfer, members, learners, single, joint}
  choose: {<array>, <object>, chance, steps, options}
  options: {<array>, <object>, chance, steps}
  use: {<string>}
  with: {<object>, <integer>, <number>, <string>, <boolean>, <array>}
  parallel: {<integer>, <string>}
  background: {<integer>, <string>, <array>, <object>, crash, pause, at, partition, cut, drop, delay, duplicate,
    down, freeze, stall, unreadable_snapshot, disk_error, clock}
  wait_for_background: {<object>}
  start_clients: {<object>, clients}
  clients: {<integer>, <string>}
  stop_clients: {<object>, save}
  check_log_holds: {<object>, commands, up_to, servers}
  commands: {<string>, <array>}
  up_to: {<integer>, <string>}
  start_workload: {<object>, model, clients, keys, gets}
  model: {register, list_append}
  keys: {<integer>, <string>}
  gets: {log, read_index}
  check_linearizable: {<object>}
  call: {get, put, append, refused, <object>, kind, clerk, key, bytes, wait}
  kind: {get, put, append, refused}
  clerk: {<integer>, <string>}
  key: {<integer>, <string>}
  bytes: {<integer>, <string>}
  start_clerks: {<object>, keys, pause}
  limit_clerk: {<object>, clerk, to}
  check_service: {<object>, snapshot_bytes, every_server}
  snapshot_bytes: {<integer>, <string>}
  every_server: {<boolean>, <string>}
  check_rpcs: {<object>, since, at_least, at_most}
  since: {<integer>, <string>}
  at_most: {<integer>, <string>}
  check_bytes: {<object>, since, at_least, at_most}
  check_saved_state: {<object>, bytes_below}
  bytes_below: {<integer>, <string>}
  tests: {<object>, title, source, draw, servers, network, service, snapshot_every, largest_snapshot, clerks,
    max_raft_state, handlers, voters, needs, cost, deviations, timeouts, schedule, slow_places, background,
    must_bite, must_happen, ruled_out_by, not_judged_by, judged_by, steps}
  source: {<string>}
  draw: {<object>, <array>}
  service: {plain, snapshotting, staggered, slow}
  snapshot_every: {<integer>, never}
  largest_snapshot: {<integer>}
  clerks: {<integer>}
  max_raft_state: {<integer>}
  handlers: {usual, slow}
  needs: {<array>, reads, lease, transfer, members, learners, single, joint}
  cost: {<number>}
  deviations: {<integer>}
  timeouts: {<object>, order, first, later, for}
  order: {<array>, <integer>}
  first: {<array>, shortest, middle, longest}
  later: {<array>, <object>, server, at, length}
  at: {<string>, rare_event, rare_follower_event}
  length: {shortest, middle, longest}
  schedule: {<integer>}
  slow_places: {<boolean>, <array>, <string>}
  must_bite: {each, any}
  must_happen: {<array>, leader_elected, leader_replaced, leader_cut_off, leader_cut_from_majority, leader_crashed,
    server_cut_off, applied_everywhere, caught_up, term_opened, vote_refused_beforehand, leadership_transferred,
    election_had_reason, commands_in_flight, entry_overwritten, read_allowed, read_at_old_leader,
    read_at_new_leader, messages_lost, replies_reordered, restarted_with_state, restarted_with_snapshot,
    snapshot_taken, snapshot_installed, write_acknowledged, crashed_during_call, members_changed, change_refused,
    change_not_sent, change_overwritten}
  ruled_out_by: {<array>, leader_elected, leader_replaced, leader_cut_off, leader_cut_from_majority, leader_crashed,
    server_cut_off, applied_everywhere, caught_up, term_opened, vote_refused_beforehand, leadership_transferred,
    election_had_reason, commands_in_flight, entry_overwritten, read_allowed, read_at_old_leader,
    read_at_new_leader, messages_lost, replies_reordered, restarted_with_state, restarted_with_snapshot,
    snapshot_taken, snapshot_installed, write_acknowledged, crashed_during_call, members_changed, change_refused,
    change_not_sent, change_overwritten}
  not_judged_by: {<array>, election_safety, elected, terms_never_go_back, one_vote, up_to_date, log_matching,
    consistency_check, promises_kept, leader_completeness, commit_safety, one_change, members_from_log, saved_first,
    saved_term, fresh_reads, compaction_frees, heartbeats, early_elections, steps_down, terms_in_replies, rpc_flood,
    futile_requests, nothing_runs_after_kill, lock_over_call}
  judged_by: {all, safety}
  other_sizes: {<object>, servers, steps}

rubrics:
  rubric: {<object>, title, tests_from, solution, seeds, points_for, students_see, limits, apart, calm, schedule,
    deadline, late, scale_to, parts}
  title: {<string>}
  tests_from: {<string>}
  solution: {<string>}
  seeds: {<integer>, <string>, <array>}
  points_for: {rate, all, <object>, <string>}
  students_see: {all, verdict, points, nothing}
  limits: {<object>, test, total, cpu, memory}
  test: {<string>}
  total: {<string>}
  cpu: {<string>}
  memory: {<string>}
  apart: {<boolean>}
  calm: {<boolean>}
  schedule: {<integer>}
  deadline: {<string>}
  late: {<string>}
  scale_to: {<number>}
  parts: {<object>, <number>, points, tests_from, lab, suite, seeds, points_for, students_see, tests}
  points: {<number>}
  lab: {<string>}
  suite: {<string>}
  tests: {<object>, <number>, points, seeds, points_for, students_see, <array>, <string>}

names:
  in expressions: {n, majority, all, alive, each_alive, crashed, connected, each_connected, disconnected,
    election_timeout, lease_drift, now, rpcs, bytes_sent, snapshots_saved, current_leader, terms, random,
    random_string}
  in rpc_names: {request_vote, append_entries, install_snapshot, term, candidate_id, last_log_index, last_log_term,
    vote_granted, prev_log_index, prev_log_term, entries, leader_commit, success, last_included_index,
    last_included_term, command, match_index}
  log topics: {VOTE, LEAD, TERM, LOG1, LOG2, CMIT, PERS, SNAP, DROP, TIMR, CLNT, TEST, INFO, WARN, ERRO, TRCE}
  nemeses: {partition, partial, one_way, flapping, cable, lossy, reorder, slow, duplicate, crash, midway, disk,
    storm, power, freeze, clock}
  workloads: {kv, append, plain}
  services: {plain, snapshotting, staggered}
  columns: {lab, oracles, storm, chaos, race, library}

tests:
  2A: {TestInitialElection2A, TestReElection2A, TestManyElections2A}
  2B: {TestBasicAgree2B, TestRPCBytes2B, TestFollowerFailure2B, TestLeaderFailure2B, TestFailAgree2B,
    TestFailNoAgree2B, TestConcurrentStarts2B, TestRejoin2B, TestBackup2B, TestCount2B}
  2C: {TestPersist12C, TestPersist22C, TestPersist32C, TestFigure82C, TestUnreliableAgree2C,
    TestFigure8Unreliable2C, TestReliableChurn2C, TestUnreliableChurn2C}
  2D: {TestSnapshotBasic2D, TestSnapshotInstall2D, TestSnapshotInstallUnreliable2D, TestSnapshotInstallCrash2D,
    TestSnapshotInstallUnCrash2D, TestSnapshotAllCrash2D, TestSnapshotInit2D}
  chaos/crashes: {TestSplitVotesChaos, TestManyCandidatesChaos, TestCrashAroundSavesChaos,
    TestCrashBetweenTwoSavesChaos, TestCrashAfterInstallChaos, TestCrashBeforeRepairChaos, TestBadDisksChaos,
    TestRestartStormChaos}
  chaos/figures: {TestFigure7Chaos, TestFigure8Chaos, TestFigure8CommittedChaos}
  chaos/late: {TestOvertakenEntriesChaos, TestLateAcknowledgementsChaos, TestSlowAnswersChaos,
    TestFrozenLeaderChaos, TestLongFreezeChaos, TestTwoCandidatesAtOnceChaos, TestOldAcknowledgementChaos}
  chaos/partitions: {TestPartialPartitionChaos, TestBridgeOfFiveChaos, TestLostElectionChaos,
    TestDisruptiveServerChaos, TestDeafServerChaos, TestMuteServerChaos, TestOneWayLinksChaos, TestSilenceChaos,
    TestClientsCutOffChaos, TestTwoServersChaos, TestFourServersChaos, TestSixServersChaos, TestBridgeChaos,
    TestLostQuorumChaos, TestRefusedCandidatesChaos, TestRefusedVotesChaos}
  chaos/quiet: {TestIdleRepairChaos, TestPaceChaos, TestOldLeaderChaos, TestSlowRepairChaos,
    TestUnheardFollowerChaos, TestTimeOfDayChaos, TestBurstChaos, TestLostHeartbeatChaos,
    TestSlowRepairAfterTransferChaos, TestDeposedLeaderChaos}
  chaos/snapshots: {TestEmptyLogChaos, TestSlowFollowerChaos, TestLateSnapshotsChaos, TestTwoSnapshotsChaos,
    TestSnapshotAmongEntriesChaos, TestEntriesBelowSnapshotChaos, TestEntriesBehindSnapshotChaos,
    TestDivergentLogAndSnapshotChaos, TestCrashesAmongSnapshotsChaos, TestEmptyLogAfterRestartChaos,
    TestSnapshotNotSavedChaos}
  chaos/tails: {TestAgreeingPartChaos, TestHalfReplacedTailChaos, TestLongTailChaos}
  chaos/terms: {TestOldRepliesChaos, TestOldVotesChaos, TestVoteKeptWithPreVoteChaos, TestCrashWhileVotingChaos,
    TestSnapshotOfOldTermChaos, TestFigure8WithOwnEntryChaos, TestNewTermInReplyChaos, TestOldRequestsChaos}
  disk: {TestOneServerDisk, TestAllServersDisk, TestRecoveryDisk, TestTruncationDisk, TestSnapshotsDisk,
    TestFailingDisk, TestEachOperationDisk, TestSecondAttemptDisk, TestFullDisk}
  kv: {TestBasic3A, TestSpeed3A, TestConcurrent3A, TestUnreliable3A, TestUnreliableOneKey3A, TestOnePartition3A,
    TestManyPartitionsOneClient3A, TestManyPartitionsManyClients3A, TestPersistOneClient3A, TestPersistConcurrent3A,
    TestPersistConcurrentUnreliable3A, TestPersistPartition3A, TestPersistPartitionUnreliable3A,
    TestPersistPartitionUnreliableLinearizable3A, TestSnapshotRPC3B, TestSnapshotSize3B, TestSpeed3B,
    TestSnapshotRecover3B, TestSnapshotRecoverManyClients3B, TestSnapshotUnreliable3B,
    TestSnapshotUnreliableRecover3B, TestSnapshotUnreliableRecoverConcurrentPartition3B,
    TestSnapshotUnreliableRecoverConcurrentPartitionLinearizable3B, TestLostRepliesStormKV, TestLateRequestsStormKV,
    TestCutOffLeaderStormKV, TestDeposedLeaderStormKV, TestKilledDuringCallsStormKV, TestCrashDuringCallsStormKV,
    TestPausedHandlersStormKV, TestRestartAfterSnapshotStormKV, TestLateSnapshotsStormKV, TestRefusedCallsStormKV,
    TestSwarmKV, TestAimedKV}
  members: {TestGrowAndShrinkMembers, TestChangeInNewTermMembers, TestOverwrittenChangeMembers,
    TestOverwrittenAfterRestartMembers, TestOverwrittenAfterSnapshotMembers, TestSnapshotReplacesChangeMembers,
    TestNewVoterVotesMembers, TestPromotedLearnerMembers, TestRemovedLeaderMembers, TestRemovedServerStandsMembers,
    TestLastVoterMembers, TestCutOffLeaderMembers, TestSeveralAtOnceMembers, TestLearnersDoNotCountMembers,
    TestRemovedServerDisturbsMembers, TestRestartMembers, TestPartitionStormMembers, TestCrashStormMembers,
    TestSnapshotStormMembers, TestSwarmMembers, TestAimedMembers}
  reads: {TestReadWithoutWrites, TestReadAtOldLeader, TestReadAtNewLeader, TestReadAtSingleServer,
    TestReadAfterOldAnswers, TestReadAfterLateAnswers, TestReadInMinority, TestReadWithLearners, TestReadAfterPause,
    TestReadAtFollower, TestReadAfterTransfer, TestReadRepeatedByFollower, TestLearnersAfterTransfer,
    TestLeaseAfterLateTransfer, TestLeaseAfterRestart, TestLeaseWithWrongClocks, TestReadStorm, TestReadCrashStorm,
    TestReadStormWithChanges, TestSwarmReads, TestSwarmReadsWithChanges}
  saves: {TestCrashAfterEachSave, TestCrashAfterEachSnapshot}
  storm: {TestLateMessagesStorm, TestLateRepliesStorm, TestCrashStorm, TestSnapshotStorm, TestSnapshotCrashStorm,
    TestMinorityStorm, TestOldSnapshotStorm, TestSlowServiceStorm}
  swarm: {TestSwarm, TestAimedElections, TestAimedSnapshots, TestCommandSizes, TestSnapshotSizes}

json:
  test --json: {schema_version, raftkit, implementation, seed, seeds, verdict, counts: {passed, failed,
    inconclusive, not_run, not_applicable}, not_run, skipped_checks, passed, failed, inconclusive, not_applicable,
    lab_seconds, wall_seconds, cpu_seconds, tests: {id, part, title, verdict, reason, seed, lab_seconds,
    wall_seconds, cpu_seconds, servers, rpcs, bytes, commits, trace_digest, trace_file, repeat, warnings, clock,
    slow_seconds, drawn, app_variables, not_judged: {what, instead, oracles, missing, language, methods,
    likely_names, wrong_types}, remarks: {kind, summary, expected, observed, advice, at_ns, servers, term, evidence:
    {exception: {message, values}, grown_entries: {target, sent, now}, late_index: {delay_ns}, second_vote:
    {first_ns, after_restart}, idle_servers: {until_ns}, ended_threads: {server, functions}, lock_left_ns,
    compared_terms, no_acceptor, missing_commands, unreturned_call, lacks_snapshots, was_killed, changes: {index,
    term, call}, is_change_replaced, count: {counted, voters}, operations, threads: {machine, owner, state, file,
    line, function, text, operation, is_handler, is_inside_raft, is_rafts, count, chain: {function, text, file,
    line}}, progress: {returned, total_ns, last_return_ns, settled_ns, stuck_since_ns}, flood: {began_ns, last_ns,
    rpcs_before, rpcs}, difference, traced_as, pause_site, crashes: {server, at_ns, site, has_old_request},
    rule_broken_ns, double_vote_ns, checked_until_ns, locked_out_at, promise: {kind, server, term, candidate, index,
    is_plainly_unsaved, line}}}, folder, failure: {kind, summary, variant, where: {suite, line, test, step, at_ns},
    expected, observed, advice, details, thread_lines, explanation: {source, rule, broken_by, moments: {text, at_ns,
    line, is_about_message}, evidence, look, cause_line, cause_ns, key_lines, copy_reply: {server, peer, text},
    bare_cause: {server, at_ns}, cause, servers, call: {text, operation, clerk, key, group, server, method,
    called_ns, at_ns, has_returned}, waits: {machine, owner, state, file, line, function, text, operation,
    is_handler, is_inside_raft, is_rafts, count, chain: {function, text, file, line, path}, path}, also_seen,
    unrelated: {cause, text, advice, code: {file, line, function, lines: {file, line, function, text, values,
    has_run, rank, blank_above, path}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file,
    line, function, text, values, has_run, rank, blank_above, path}, in_full: {file, line, function, text, values,
    has_run, rank, blank_above, path}, caller: {file, line, function, text, values, has_run, rank, blank_above,
    path}, led_by: {file, line, function, text, values, has_run, rank, blank_above, path}, is_hint, path}, fields:
    {server, name, text, at_ns, file, line, function, is_background, path}, witness}, is_final, clock_factor, hints,
    findings: {cause, text, advice, code: {file, line, function, lines: {file, line, function, text, values,
    has_run, rank, blank_above, path}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file,
    line, function, text, values, has_run, rank, blank_above, path}, in_full: {file, line, function, text, values,
    has_run, rank, blank_above, path}, caller: {file, line, function, text, values, has_run, rank, blank_above,
    path}, led_by: {file, line, function, text, values, has_run, rank, blank_above, path}, is_hint, path}, fields:
    {server, name, text, at_ns, file, line, function, is_background, path}, witness}, is_proved, added_hint,
    own_advice}, learned, servers, term, index, evidence: {exception: {message, values}, grown_entries: {target,
    sent, now}, late_index: {delay_ns}, second_vote: {first_ns, after_restart}, idle_servers: {until_ns},
    ended_threads: {server, functions}, lock_left_ns, compared_terms, no_acceptor, missing_commands,
    unreturned_call, lacks_snapshots, was_killed, changes: {index, term, call}, is_change_replaced, count: {counted,
    voters}, operations, threads: {machine, owner, state, file, line, function, text, operation, is_handler,
    is_inside_raft, is_rafts, count, chain: {function, text, file, line, path}, path}, progress: {returned,
    total_ns, last_return_ns, settled_ns, stuck_since_ns}, flood: {began_ns, last_ns, rpcs_before, rpcs},
    difference, traced_as, pause_site, crashes: {server, at_ns, site, has_old_request}, rule_broken_ns,
    double_vote_ns, checked_until_ns, locked_out_at, promise: {kind, server, term, candidate, index,
    is_plainly_unsaved, line}}, code: {file, line, function, lines: {file, line, function, text, values, has_run,
    rank, blank_above, path}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file, line,
    function, text, values, has_run, rank, blank_above, path}, in_full: {file, line, function, text, values,
    has_run, rank, blank_above, path}, caller: {file, line, function, text, values, has_run, rank, blank_above,
    path}, led_by: {file, line, function, text, values, has_run, rank, blank_above, path}, is_hint, path},
    is_watch_deferred, blame: {layer, basis, text, is_final}, watch_note, fields: {server, name, text, at_ns, file,
    line, function, is_background, path}, pause: {text, lines, trace_line}, crash, last_output, witness}}}
  test result.json: {schema_version, id, part, title, verdict, reason, seed, lab_seconds, wall_seconds, cpu_seconds,
    servers, rpcs, bytes, commits, trace_digest, trace_file, repeat, warnings, clock, slow_seconds, drawn,
    app_variables, not_judged: {what, instead, oracles, missing, language, methods, likely_names, wrong_types},
    remarks: {kind, summary, expected, observed, advice, at_ns, servers, term, evidence: {exception: {message,
    values}, grown_entries: {target, sent, now}, late_index: {delay_ns}, second_vote: {first_ns, after_restart},
    idle_servers: {until_ns}, ended_threads: {server, functions}, lock_left_ns, compared_terms, no_acceptor,
    missing_commands, unreturned_call, lacks_snapshots, was_killed, changes: {index, term, call},
    is_change_replaced, count: {counted, voters}, operations, threads: {machine, owner, state, file, line, function,
    text, operation, is_handler, is_inside_raft, is_rafts, count, chain: {function, text, file, line}}, progress:
    {returned, total_ns, last_return_ns, settled_ns, stuck_since_ns}, flood: {began_ns, last_ns, rpcs_before, rpcs},
    difference, traced_as, pause_site, crashes: {server, at_ns, site, has_old_request}, rule_broken_ns,
    double_vote_ns, checked_until_ns, locked_out_at, promise: {kind, server, term, candidate, index,
    is_plainly_unsaved, line}}}, folder, failure: {kind, summary, variant, where: {suite, line, test, step, at_ns},
    expected, observed, advice, details, thread_lines, explanation: {source, rule, broken_by, moments: {text, at_ns,
    line, is_about_message}, evidence, look, cause_line, cause_ns, key_lines, copy_reply: {server, peer, text},
    bare_cause: {server, at_ns}, cause, servers, call: {text, operation, clerk, key, group, server, method,
    called_ns, at_ns, has_returned}, waits: {machine, owner, state, file, line, function, text, operation,
    is_handler, is_inside_raft, is_rafts, count, chain: {function, text, file, line, path}, path}, also_seen,
    unrelated: {cause, text, advice, code: {file, line, function, lines: {file, line, function, text, values,
    has_run, rank, blank_above, path}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file,
    line, function, text, values, has_run, rank, blank_above, path}, in_full: {file, line, function, text, values,
    has_run, rank, blank_above, path}, caller: {file, line, function, text, values, has_run, rank, blank_above,
    path}, led_by: {file, line, function, text, values, has_run, rank, blank_above, path}, is_hint, path}, fields:
    {server, name, text, at_ns, file, line, function, is_background, path}, witness}, is_final, clock_factor, hints,
    findings: {cause, text, advice, code: {file, line, function, lines: {file, line, function, text, values,
    has_run, rank, blank_above, path}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file,
    line, function, text, values, has_run, rank, blank_above, path}, in_full: {file, line, function, text, values,
    has_run, rank, blank_above, path}, caller: {file, line, function, text, values, has_run, rank, blank_above,
    path}, led_by: {file, line, function, text, values, has_run, rank, blank_above, path}, is_hint, path}, fields:
    {server, name, text, at_ns, file, line, function, is_background, path}, witness}, is_proved, added_hint,
    own_advice}, learned, servers, term, index, evidence: {exception: {message, values}, grown_entries: {target,
    sent, now}, late_index: {delay_ns}, second_vote: {first_ns, after_restart}, idle_servers: {until_ns},
    ended_threads: {server, functions}, lock_left_ns, compared_terms, no_acceptor, missing_commands,
    unreturned_call, lacks_snapshots, was_killed, changes: {index, term, call}, is_change_replaced, count: {counted,
    voters}, operations, threads: {machine, owner, state, file, line, function, text, operation, is_handler,
    is_inside_raft, is_rafts, count, chain: {function, text, file, line, path}, path}, progress: {returned,
    total_ns, last_return_ns, settled_ns, stuck_since_ns}, flood: {began_ns, last_ns, rpcs_before, rpcs},
    difference, traced_as, pause_site, crashes: {server, at_ns, site, has_old_request}, rule_broken_ns,
    double_vote_ns, checked_until_ns, locked_out_at, promise: {kind, server, term, candidate, index,
    is_plainly_unsaved, line}}, code: {file, line, function, lines: {file, line, function, text, values, has_run,
    rank, blank_above, path}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file, line,
    function, text, values, has_run, rank, blank_above, path}, in_full: {file, line, function, text, values,
    has_run, rank, blank_above, path}, caller: {file, line, function, text, values, has_run, rank, blank_above,
    path}, led_by: {file, line, function, text, values, has_run, rank, blank_above, path}, is_hint, path},
    is_watch_deferred, blame: {layer, basis, text, is_final}, watch_note, fields: {server, name, text, at_ns, file,
    line, function, is_background, path}, pause: {text, lines, trace_line}, crash, last_output, witness}, recipe:
    {raftkit, python, suite, suite_digest, implementation: {named, spec, files, go, settings, scope: {isolate,
    with_service}}, implementation_digest, seed, limits: {test_ns, total_ns, cpu_seconds, idle_seconds,
    memory_bytes}, mode: {isolate, apart, oracles, preempt, race, clock, schedule, fail_on_remarks, clock_factor,
    calm, disk, harsh, holds_calls, checks_rules, sought_step, log_level}}}
  stress --json: {schema_version, raftkit, implementation, seeds, verdict, counts: {passed, failed, inconclusive,
    not_run, not_applicable}, not_run, skipped_checks, side_failure: {failure: {kind, summary, variant, where:
    {suite, line, test, step, at_ns}, expected, observed, advice, details, thread_lines, explanation: {source, rule,
    broken_by, moments: {text, at_ns, line, is_about_message}, evidence, look, cause_line, cause_ns, key_lines,
    copy_reply: {server, peer, text}, bare_cause: {server, at_ns}, cause, servers, call: {text, operation, clerk,
    key, group, server, method, called_ns, at_ns, has_returned}, waits: {machine, owner, state, file, line,
    function, text, operation, is_handler, is_inside_raft, is_rafts, count, chain: {function, text, file, line}},
    also_seen, unrelated: {cause, text, advice, code: {file, line, function, lines: {file, line, function, text,
    values, has_run, rank, blank_above}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file,
    line, function, text, values, has_run, rank, blank_above}, in_full: {file, line, function, text, values,
    has_run, rank, blank_above}, caller: {file, line, function, text, values, has_run, rank, blank_above}, led_by:
    {file, line, function, text, values, has_run, rank, blank_above}, is_hint}, fields: {server, name, text, at_ns,
    file, line, function, is_background}, witness}, is_final, clock_factor, hints, findings: {cause, text, advice,
    code: {file, line, function, lines: {file, line, function, text, values, has_run, rank, blank_above}, basis,
    headline, moment: {server, at_ns, visit}, pattern, excerpt: {file, line, function, text, values, has_run, rank,
    blank_above}, in_full: {file, line, function, text, values, has_run, rank, blank_above}, caller: {file, line,
    function, text, values, has_run, rank, blank_above}, led_by: {file, line, function, text, values, has_run, rank,
    blank_above}, is_hint}, fields: {server, name, text, at_ns, file, line, function, is_background}, witness},
    is_proved, added_hint, own_advice}, learned, servers, term, index, evidence: {exception: {message, values},
    grown_entries: {target, sent, now}, late_index: {delay_ns}, second_vote: {first_ns, after_restart},
    idle_servers: {until_ns}, ended_threads: {server, functions}, lock_left_ns, compared_terms, no_acceptor,
    missing_commands, unreturned_call, lacks_snapshots, was_killed, changes: {index, term, call},
    is_change_replaced, count: {counted, voters}, operations, threads: {machine, owner, state, file, line, function,
    text, operation, is_handler, is_inside_raft, is_rafts, count, chain: {function, text, file, line}}, progress:
    {returned, total_ns, last_return_ns, settled_ns, stuck_since_ns}, flood: {began_ns, last_ns, rpcs_before, rpcs},
    difference, traced_as, pause_site, crashes: {server, at_ns, site, has_old_request}, rule_broken_ns,
    double_vote_ns, checked_until_ns, locked_out_at, promise: {kind, server, term, candidate, index,
    is_plainly_unsaved, line}}, code: {file, line, function, lines: {file, line, function, text, values, has_run,
    rank, blank_above}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file, line, function,
    text, values, has_run, rank, blank_above}, in_full: {file, line, function, text, values, has_run, rank,
    blank_above}, caller: {file, line, function, text, values, has_run, rank, blank_above}, led_by: {file, line,
    function, text, values, has_run, rank, blank_above}, is_hint}, is_watch_deferred, blame: {layer, basis, text,
    is_final}, watch_note, fields: {server, name, text, at_ns, file, line, function, is_background}, pause: {text,
    lines, trace_line}, crash, last_output, witness}, repeat}, excused_parts, confidence, wall_seconds, folder,
    tests_not_run, all: {runs, passed, failed, vacuous, not_applicable, errors, mean_lab_seconds,
    slowest_lab_seconds, slowest_seed, cpu_seconds, failure_rate: {rate, low, high, failed, of}}, tests: {test,
    runs, passed, failed, vacuous, not_applicable, errors, mean_lab_seconds, slowest_lab_seconds, slowest_seed,
    cpu_seconds, failure_rate: {rate, low, high, failed, of}}, groups: {kind, place, summary, verdict, count, tests:
    {x}, seeds: {test, seed}, repeat, folders}, not_judged: {seen, wanted, oracles, runs}, remarks: {kind, summary,
    expected, observed, advice, at_ns, servers, term, evidence: {exception: {message, values}, grown_entries:
    {target, sent, now}, late_index: {delay_ns}, second_vote: {first_ns, after_restart}, idle_servers: {until_ns},
    ended_threads: {server, functions}, lock_left_ns, compared_terms, no_acceptor, missing_commands,
    unreturned_call, lacks_snapshots, was_killed, changes: {index, term, call}, is_change_replaced, count: {counted,
    voters}, operations, threads: {machine, owner, state, file, line, function, text, operation, is_handler,
    is_inside_raft, is_rafts, count, chain: {function, text, file, line}}, progress: {returned, total_ns,
    last_return_ns, settled_ns, stuck_since_ns}, flood: {began_ns, last_ns, rpcs_before, rpcs}, difference,
    traced_as, pause_site, crashes: {server, at_ns, site, has_old_request}, rule_broken_ns, double_vote_ns,
    checked_until_ns, locked_out_at, promise: {kind, server, term, candidate, index, is_plainly_unsaved, line}},
    runs}, warnings, defects: {headline, cause, cause_is_proved, witness, seen, advice, repeat, places, failure:
    {kind, summary, variant, where, expected, observed, advice, details, thread_lines, explanation, learned,
    servers, term, index, evidence, code, is_watch_deferred, blame, watch_note, fields, pause, crash, last_output,
    witness}, code, inconclusive, folder, needs, tests: {id, seed}, likely}, findings_in_failed_runs, checked:
    {runs, with_slow_places, in_part, with_fields, only_messages, only_tester, rules, fewest_rules, most_rules,
    reason, with_crashes, why_no_crashes}, findings: {summary, count, among, test, seed, slow_places, folder,
    headline, cause, cause_is_proved, witness, seen, advice, repeat, places, failure: {kind, summary, variant,
    where, expected, observed, advice, details, thread_lines, explanation, learned, servers, term, index, evidence,
    code, is_watch_deferred, blame, watch_note, fields, pause, crash, last_output, witness}}}
  stress run.json: {schema_version, raftkit, implementation, seeds, verdict, counts: {passed, failed, inconclusive,
    not_run, not_applicable}, not_run, skipped_checks, side_failure: {failure: {kind, summary, variant, where:
    {suite, line, test, step, at_ns}, expected, observed, advice, details, thread_lines, explanation: {source, rule,
    broken_by, moments: {text, at_ns, line, is_about_message}, evidence, look, cause_line, cause_ns, key_lines,
    copy_reply: {server, peer, text}, bare_cause: {server, at_ns}, cause, servers, call: {text, operation, clerk,
    key, group, server, method, called_ns, at_ns, has_returned}, waits: {machine, owner, state, file, line,
    function, text, operation, is_handler, is_inside_raft, is_rafts, count, chain: {function, text, file, line}},
    also_seen, unrelated: {cause, text, advice, code: {file, line, function, lines: {file, line, function, text,
    values, has_run, rank, blank_above}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file,
    line, function, text, values, has_run, rank, blank_above}, in_full: {file, line, function, text, values,
    has_run, rank, blank_above}, caller: {file, line, function, text, values, has_run, rank, blank_above}, led_by:
    {file, line, function, text, values, has_run, rank, blank_above}, is_hint}, fields: {server, name, text, at_ns,
    file, line, function, is_background}, witness}, is_final, clock_factor, hints, findings: {cause, text, advice,
    code: {file, line, function, lines: {file, line, function, text, values, has_run, rank, blank_above}, basis,
    headline, moment: {server, at_ns, visit}, pattern, excerpt: {file, line, function, text, values, has_run, rank,
    blank_above}, in_full: {file, line, function, text, values, has_run, rank, blank_above}, caller: {file, line,
    function, text, values, has_run, rank, blank_above}, led_by: {file, line, function, text, values, has_run, rank,
    blank_above}, is_hint}, fields: {server, name, text, at_ns, file, line, function, is_background}, witness},
    is_proved, added_hint, own_advice}, learned, servers, term, index, evidence: {exception: {message, values},
    grown_entries: {target, sent, now}, late_index: {delay_ns}, second_vote: {first_ns, after_restart},
    idle_servers: {until_ns}, ended_threads: {server, functions}, lock_left_ns, compared_terms, no_acceptor,
    missing_commands, unreturned_call, lacks_snapshots, was_killed, changes: {index, term, call},
    is_change_replaced, count: {counted, voters}, operations, threads: {machine, owner, state, file, line, function,
    text, operation, is_handler, is_inside_raft, is_rafts, count, chain: {function, text, file, line}}, progress:
    {returned, total_ns, last_return_ns, settled_ns, stuck_since_ns}, flood: {began_ns, last_ns, rpcs_before, rpcs},
    difference, traced_as, pause_site, crashes: {server, at_ns, site, has_old_request}, rule_broken_ns,
    double_vote_ns, checked_until_ns, locked_out_at, promise: {kind, server, term, candidate, index,
    is_plainly_unsaved, line}}, code: {file, line, function, lines: {file, line, function, text, values, has_run,
    rank, blank_above}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file, line, function,
    text, values, has_run, rank, blank_above}, in_full: {file, line, function, text, values, has_run, rank,
    blank_above}, caller: {file, line, function, text, values, has_run, rank, blank_above}, led_by: {file, line,
    function, text, values, has_run, rank, blank_above}, is_hint}, is_watch_deferred, blame: {layer, basis, text,
    is_final}, watch_note, fields: {server, name, text, at_ns, file, line, function, is_background}, pause: {text,
    lines, trace_line}, crash, last_output, witness}, repeat}, excused_parts, passed, failed, inconclusive,
    tests_not_run, lab_seconds, wall_seconds, tests: {id, part, title, verdict, reason, seed, lab_seconds, folder},
    defects: {folder, tests: {id, seed}}, checked: {runs, with_slow_places, in_part, with_fields, only_messages,
    only_tester, rules, fewest_rules, most_rules, reason, with_crashes, why_no_crashes}, checked_runs, findings:
    {id, verdict, reason, seed, repeat, folder, count, among, slow_places}}
  stress stress.json: {versions: {named, spec, files, go, settings, scope: {isolate, with_service}}, tests: {name,
    id, command, suite, part, title, servers, cost, chaos: {servers, workload, service, nemeses, without, harsh,
    parts}, has_clerks, lab}, seeds: {listed, first, count}, limits: {test_ns, total_ns, cpu_seconds, idle_seconds,
    memory_bytes}, keep, in_turn, mode: {isolate, apart, oracles, preempt, race, clock, schedule, fail_on_remarks,
    clock_factor, calm, disk, harsh, holds_calls, checks_rules, sought_step, log_level}, is_gotest, selection,
    started_in, own_seeds}
  stress journal.jsonl: {test, seed, verdict, version, salt, lab_ns, slow_ns, events, wall_seconds, cpu_seconds,
    memory_mb, broke: {kind, place, functions, callers, shape, summary, moment_ns, version}, folder, not_judged:
    {what, instead, oracles, missing, language, methods, likely_names, wrong_types}, remarks: {kind, summary,
    expected, observed, advice, at_ns, servers, term, evidence: {exception: {message, values}, grown_entries:
    {target, sent, now}, late_index: {delay_ns}, second_vote: {first_ns, after_restart}, idle_servers: {until_ns},
    ended_threads: {server, functions}, lock_left_ns, compared_terms, no_acceptor, missing_commands,
    unreturned_call, lacks_snapshots, was_killed, changes: {index, term, call}, is_change_replaced, count: {counted,
    voters}, operations, threads: {machine, owner, state, file, line, function, text, operation, is_handler,
    is_inside_raft, is_rafts, count, chain: {function, text, file, line}}, progress: {returned, total_ns,
    last_return_ns, settled_ns, stuck_since_ns}, flood: {began_ns, last_ns, rpcs_before, rpcs}, difference,
    traced_as, pause_site, crashes: {server, at_ns, site, has_old_request}, rule_broken_ns, double_vote_ns,
    checked_until_ns, locked_out_at, promise: {kind, server, term, candidate, index, is_plainly_unsaved, line}}},
    is_excused, inference, side_failure: {suite, test, failure: {kind, summary, variant, where: {suite, line, test,
    step, at_ns}, expected, observed, advice, details, thread_lines, explanation: {source, rule, broken_by, moments:
    {text, at_ns, line, is_about_message}, evidence, look, cause_line, cause_ns, key_lines, copy_reply: {server,
    peer, text}, bare_cause: {server, at_ns}, cause, servers, call: {text, operation, clerk, key, group, server,
    method, called_ns, at_ns, has_returned}, waits: {machine, owner, state, file, line, function, text, operation,
    is_handler, is_inside_raft, is_rafts, count, chain: {function, text, file, line}}, also_seen, unrelated: {cause,
    text, advice, code: {file, line, function, lines: {file, line, function, text, values, has_run, rank,
    blank_above}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file, line, function, text,
    values, has_run, rank, blank_above}, in_full: {file, line, function, text, values, has_run, rank, blank_above},
    caller: {file, line, function, text, values, has_run, rank, blank_above}, led_by: {file, line, function, text,
    values, has_run, rank, blank_above}, is_hint}, fields: {server, name, text, at_ns, file, line, function,
    is_background}, witness}, is_final, clock_factor, hints, findings: {cause, text, advice, code: {file, line,
    function, lines: {file, line, function, text, values, has_run, rank, blank_above}, basis, headline, moment:
    {server, at_ns, visit}, pattern, excerpt: {file, line, function, text, values, has_run, rank, blank_above},
    in_full: {file, line, function, text, values, has_run, rank, blank_above}, caller: {file, line, function, text,
    values, has_run, rank, blank_above}, led_by: {file, line, function, text, values, has_run, rank, blank_above},
    is_hint}, fields: {server, name, text, at_ns, file, line, function, is_background}, witness}, is_proved,
    added_hint, own_advice}, learned, servers, term, index, evidence: {exception: {message, values}, grown_entries:
    {target, sent, now}, late_index: {delay_ns}, second_vote: {first_ns, after_restart}, idle_servers: {until_ns},
    ended_threads: {server, functions}, lock_left_ns, compared_terms, no_acceptor, missing_commands,
    unreturned_call, lacks_snapshots, was_killed, changes: {index, term, call}, is_change_replaced, count: {counted,
    voters}, operations, threads: {machine, owner, state, file, line, function, text, operation, is_handler,
    is_inside_raft, is_rafts, count, chain: {function, text, file, line}}, progress: {returned, total_ns,
    last_return_ns, settled_ns, stuck_since_ns}, flood: {began_ns, last_ns, rpcs_before, rpcs}, difference,
    traced_as, pause_site, crashes: {server, at_ns, site, has_old_request}, rule_broken_ns, double_vote_ns,
    checked_until_ns, locked_out_at, promise: {kind, server, term, candidate, index, is_plainly_unsaved, line}},
    code: {file, line, function, lines: {file, line, function, text, values, has_run, rank, blank_above}, basis,
    headline, moment: {server, at_ns, visit}, pattern, excerpt: {file, line, function, text, values, has_run, rank,
    blank_above}, in_full: {file, line, function, text, values, has_run, rank, blank_above}, caller: {file, line,
    function, text, values, has_run, rank, blank_above}, led_by: {file, line, function, text, values, has_run, rank,
    blank_above}, is_hint}, is_watch_deferred, blame: {layer, basis, text, is_final}, watch_note, fields: {server,
    name, text, at_ns, file, line, function, is_background}, pause: {text, lines, trace_line}, crash, last_output,
    witness}}, app_variables, warnings, checks: {seed, has_pauses, condition, broke: {kind, place, functions,
    callers, shape, summary, moment_ns, version}, wrong_steps: {kind, place, functions, callers, shape, summary,
    moment_ns, version}, rules, has_messages, blind_spot, skipped_checks, could_not_start, crash_test, remark:
    {kind, summary, expected, observed, advice, at_ns, servers, term, evidence: {exception: {message, values},
    grown_entries: {target, sent, now}, late_index: {delay_ns}, second_vote: {first_ns, after_restart},
    idle_servers: {until_ns}, ended_threads: {server, functions}, lock_left_ns, compared_terms, no_acceptor,
    missing_commands, unreturned_call, lacks_snapshots, was_killed, changes: {index, term, call},
    is_change_replaced, count: {counted, voters}, operations, threads: {machine, owner, state, file, line, function,
    text, operation, is_handler, is_inside_raft, is_rafts, count, chain: {function, text, file, line}}, progress:
    {returned, total_ns, last_return_ns, settled_ns, stuck_since_ns}, flood: {began_ns, last_ns, rpcs_before, rpcs},
    difference, traced_as, pause_site, crashes: {server, at_ns, site, has_old_request}, rule_broken_ns,
    double_vote_ns, checked_until_ns, locked_out_at, promise: {kind, server, term, candidate, index,
    is_plainly_unsaved, line}}}, turn, work, wall_seconds}, first_run: {has_passed, events, work, lab_ns,
    has_restarts, has_snapshots}, slow_agreement, result: {id, part, title, verdict, seed, reason, lab_ns,
    wall_seconds, cpu_seconds, servers, rpcs, bytes, commits, events, trace_digest, trace_file, failure: {kind,
    summary, variant, where: {suite, line, test, step, at_ns}, expected, observed, advice, details, thread_lines,
    explanation: {source, rule, broken_by, moments: {text, at_ns, line, is_about_message}, evidence, look,
    cause_line, cause_ns, key_lines, copy_reply: {server, peer, text}, bare_cause: {server, at_ns}, cause, servers,
    call: {text, operation, clerk, key, group, server, method, called_ns, at_ns, has_returned}, waits: {machine,
    owner, state, file, line, function, text, operation, is_handler, is_inside_raft, is_rafts, count, chain:
    {function, text, file, line}}, also_seen, unrelated: {cause, text, advice, code: {file, line, function, lines:
    {file, line, function, text, values, has_run, rank, blank_above}, basis, headline, moment: {server, at_ns,
    visit}, pattern, excerpt: {file, line, function, text, values, has_run, rank, blank_above}, in_full: {file,
    line, function, text, values, has_run, rank, blank_above}, caller: {file, line, function, text, values, has_run,
    rank, blank_above}, led_by: {file, line, function, text, values, has_run, rank, blank_above}, is_hint}, fields:
    {server, name, text, at_ns, file, line, function, is_background}, witness}, is_final, clock_factor, hints,
    findings: {cause, text, advice, code: {file, line, function, lines: {file, line, function, text, values,
    has_run, rank, blank_above}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file, line,
    function, text, values, has_run, rank, blank_above}, in_full: {file, line, function, text, values, has_run,
    rank, blank_above}, caller: {file, line, function, text, values, has_run, rank, blank_above}, led_by: {file,
    line, function, text, values, has_run, rank, blank_above}, is_hint}, fields: {server, name, text, at_ns, file,
    line, function, is_background}, witness}, is_proved, added_hint, own_advice}, learned, servers, term, index,
    evidence: {exception: {message, values}, grown_entries: {target, sent, now}, late_index: {delay_ns},
    second_vote: {first_ns, after_restart}, idle_servers: {until_ns}, ended_threads: {server, functions},
    lock_left_ns, compared_terms, no_acceptor, missing_commands, unreturned_call, lacks_snapshots, was_killed,
    changes: {index, term, call}, is_change_replaced, count: {counted, voters}, operations, threads: {machine,
    owner, state, file, line, function, text, operation, is_handler, is_inside_raft, is_rafts, count, chain:
    {function, text, file, line}}, progress: {returned, total_ns, last_return_ns, settled_ns, stuck_since_ns},
    flood: {began_ns, last_ns, rpcs_before, rpcs}, difference, traced_as, pause_site, crashes: {server, at_ns, site,
    has_old_request}, rule_broken_ns, double_vote_ns, checked_until_ns, locked_out_at, promise: {kind, server, term,
    candidate, index, is_plainly_unsaved, line}}, code: {file, line, function, lines: {file, line, function, text,
    values, has_run, rank, blank_above}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file,
    line, function, text, values, has_run, rank, blank_above}, in_full: {file, line, function, text, values,
    has_run, rank, blank_above}, caller: {file, line, function, text, values, has_run, rank, blank_above}, led_by:
    {file, line, function, text, values, has_run, rank, blank_above}, is_hint}, is_watch_deferred, blame: {layer,
    basis, text, is_final}, watch_note, fields: {server, name, text, at_ns, file, line, function, is_background},
    pause: {text, lines, trace_line}, crash, last_output, witness}, warnings, not_judged: {what, instead, oracles,
    missing, language, methods, likely_names, wrong_types}, remarks: {kind, summary, expected, observed, advice,
    at_ns, servers, term, evidence: {exception: {message, values}, grown_entries: {target, sent, now}, late_index:
    {delay_ns}, second_vote: {first_ns, after_restart}, idle_servers: {until_ns}, ended_threads: {server,
    functions}, lock_left_ns, compared_terms, no_acceptor, missing_commands, unreturned_call, lacks_snapshots,
    was_killed, changes: {index, term, call}, is_change_replaced, count: {counted, voters}, operations, threads:
    {machine, owner, state, file, line, function, text, operation, is_handler, is_inside_raft, is_rafts, count,
    chain: {function, text, file, line}}, progress: {returned, total_ns, last_return_ns, settled_ns,
    stuck_since_ns}, flood: {began_ns, last_ns, rpcs_before, rpcs}, difference, traced_as, pause_site, crashes:
    {server, at_ns, site, has_old_request}, rule_broken_ns, double_vote_ns, checked_until_ns, locked_out_at,
    promise: {kind, server, term, candidate, index, is_plainly_unsaved, line}}}, clock, printed_lines, log_lines,
    hidden_log_level, drawn, slow_ns, unpaused_ns, app_variables, side_failure: {suite, test, failure: {kind,
    summary, variant, where: {suite, line, test, step, at_ns}, expected, observed, advice, details, thread_lines,
    explanation: {source, rule, broken_by, moments: {text, at_ns, line, is_about_message}, evidence, look,
    cause_line, cause_ns, key_lines, copy_reply: {server, peer, text}, bare_cause: {server, at_ns}, cause, servers,
    call: {text, operation, clerk, key, group, server, method, called_ns, at_ns, has_returned}, waits: {machine,
    owner, state, file, line, function, text, operation, is_handler, is_inside_raft, is_rafts, count, chain:
    {function, text, file, line}}, also_seen, unrelated: {cause, text, advice, code: {file, line, function, lines:
    {file, line, function, text, values, has_run, rank, blank_above}, basis, headline, moment: {server, at_ns,
    visit}, pattern, excerpt: {file, line, function, text, values, has_run, rank, blank_above}, in_full: {file,
    line, function, text, values, has_run, rank, blank_above}, caller: {file, line, function, text, values, has_run,
    rank, blank_above}, led_by: {file, line, function, text, values, has_run, rank, blank_above}, is_hint}, fields:
    {server, name, text, at_ns, file, line, function, is_background}, witness}, is_final, clock_factor, hints,
    findings: {cause, text, advice, code: {file, line, function, lines: {file, line, function, text, values,
    has_run, rank, blank_above}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file, line,
    function, text, values, has_run, rank, blank_above}, in_full: {file, line, function, text, values, has_run,
    rank, blank_above}, caller: {file, line, function, text, values, has_run, rank, blank_above}, led_by: {file,
    line, function, text, values, has_run, rank, blank_above}, is_hint}, fields: {server, name, text, at_ns, file,
    line, function, is_background}, witness}, is_proved, added_hint, own_advice}, learned, servers, term, index,
    evidence: {exception: {message, values}, grown_entries: {target, sent, now}, late_index: {delay_ns},
    second_vote: {first_ns, after_restart}, idle_servers: {until_ns}, ended_threads: {server, functions},
    lock_left_ns, compared_terms, no_acceptor, missing_commands, unreturned_call, lacks_snapshots, was_killed,
    changes: {index, term, call}, is_change_replaced, count: {counted, voters}, operations, threads: {machine,
    owner, state, file, line, function, text, operation, is_handler, is_inside_raft, is_rafts, count, chain:
    {function, text, file, line}}, progress: {returned, total_ns, last_return_ns, settled_ns, stuck_since_ns},
    flood: {began_ns, last_ns, rpcs_before, rpcs}, difference, traced_as, pause_site, crashes: {server, at_ns, site,
    has_old_request}, rule_broken_ns, double_vote_ns, checked_until_ns, locked_out_at, promise: {kind, server, term,
    candidate, index, is_plainly_unsaved, line}}, code: {file, line, function, lines: {file, line, function, text,
    values, has_run, rank, blank_above}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file,
    line, function, text, values, has_run, rank, blank_above}, in_full: {file, line, function, text, values,
    has_run, rank, blank_above}, caller: {file, line, function, text, values, has_run, rank, blank_above}, led_by:
    {file, line, function, text, values, has_run, rank, blank_above}, is_hint}, is_watch_deferred, blame: {layer,
    basis, text, is_final}, watch_note, fields: {server, name, text, at_ns, file, line, function, is_background},
    pause: {text, lines, trace_line}, crash, last_output, witness}}}}
  bisect --json: {schema_version, raftkit, old, new, seeds, verdict, folder, not_run, tests_not_run, all: {fixed:
    {test, seed}, broke: {test, seed}, still: {test, seed}, passed, inconclusive, old: {rate, low, high, failed,
    of}, new: {rate, low, high, failed, of}, change, chance}, tests: {test, fixed: {test, seed}, broke: {test,
    seed}, still: {test, seed}, passed, inconclusive, old: {rate, low, high, failed, of}, new: {rate, low, high,
    failed, of}, change, chance}, kinds: {kind, place, summary, old, new}, neighbourhood: {test, outcome, old:
    {rate, low, high, failed, of}, new: {rate, low, high, failed, of}, change, chance}}
  zoo --json: {schema_version, is_complete, not_run, columns: {name, title, killed, killed_first}, survivors,
    false_alarms, mutants: {name, digest, is_control, wrong, harm, rule, cells: {lab: {killed, seeds, runs,
    cpu_seconds, lab_seconds, test, verdict, kind, summary}}}}
  zoo zoo.jsonl: {mutant, column, mutant_digest, judge_digest, seed, test, verdict, kind, summary, cpu_seconds,
    lab_ns}
  grade grades.json: {title, max_points, parts, students: {student, key, points, max_points, parts: {name, points,
    max_points}, tests: {name, part, title, points, max_points, points_for, sees, passed, judged, runs: {seed,
    verdict, unjudged, broke: {kind, place, functions, callers, shape, summary, moment_ns, version}, repeat,
    failure: {kind, summary, variant, where: {suite, line, test, step, at_ns}, expected, observed, advice, details,
    thread_lines, explanation: {source, rule, broken_by, moments: {text, at_ns, line, is_about_message}, evidence,
    look, cause_line, cause_ns, key_lines, copy_reply: {server, peer, text}, bare_cause: {server, at_ns}, cause,
    servers, call: {text, operation, clerk, key, group, server, method, called_ns, at_ns, has_returned}, waits:
    {machine, owner, state, file, line, function, text, operation, is_handler, is_inside_raft, is_rafts, count,
    chain: {function, text, file, line}}, also_seen, unrelated: {cause, text, advice, code: {file, line, function,
    lines: {file, line, function, text, values, has_run, rank, blank_above}, basis, headline, moment: {server,
    at_ns, visit}, pattern, excerpt: {file, line, function, text, values, has_run, rank, blank_above}, in_full:
    {file, line, function, text, values, has_run, rank, blank_above}, caller: {file, line, function, text, values,
    has_run, rank, blank_above}, led_by: {file, line, function, text, values, has_run, rank, blank_above}, is_hint},
    fields: {server, name, text, at_ns, file, line, function, is_background}, witness}, is_final, clock_factor,
    hints, findings: {cause, text, advice, code: {file, line, function, lines: {file, line, function, text, values,
    has_run, rank, blank_above}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file, line,
    function, text, values, has_run, rank, blank_above}, in_full: {file, line, function, text, values, has_run,
    rank, blank_above}, caller: {file, line, function, text, values, has_run, rank, blank_above}, led_by: {file,
    line, function, text, values, has_run, rank, blank_above}, is_hint}, fields: {server, name, text, at_ns, file,
    line, function, is_background}, witness}, is_proved, added_hint, own_advice}, learned, servers, term, index,
    evidence: {exception: {message, values}, grown_entries: {target, sent, now}, late_index: {delay_ns},
    second_vote: {first_ns, after_restart}, idle_servers: {until_ns}, ended_threads: {server, functions},
    lock_left_ns, compared_terms, no_acceptor, missing_commands, unreturned_call, lacks_snapshots, was_killed,
    changes: {index, term, call}, is_change_replaced, count: {counted, voters}, operations, threads: {machine,
    owner, state, file, line, function, text, operation, is_handler, is_inside_raft, is_rafts, count, chain:
    {function, text, file, line}}, progress: {returned, total_ns, last_return_ns, settled_ns, stuck_since_ns},
    flood: {began_ns, last_ns, rpcs_before, rpcs}, difference, traced_as, pause_site, crashes: {server, at_ns, site,
    has_old_request}, rule_broken_ns, double_vote_ns, checked_until_ns, locked_out_at, promise: {kind, server, term,
    candidate, index, is_plainly_unsaved, line}}, code: {file, line, function, lines: {file, line, function, text,
    values, has_run, rank, blank_above}, basis, headline, moment: {server, at_ns, visit}, pattern, excerpt: {file,
    line, function, text, values, has_run, rank, blank_above}, in_full: {file, line, function, text, values,
    has_run, rank, blank_above}, caller: {file, line, function, text, values, has_run, rank, blank_above}, led_by:
    {file, line, function, text, values, has_run, rank, blank_above}, is_hint}, is_watch_deferred, blame: {layer,
    basis, text, is_final}, watch_note, fields: {server, name, text, at_ns, file, line, function, is_background},
    pause: {text, lines, trace_line}, crash, last_output, witness}, trace, lab_seconds, cpu_seconds, tries,
    instead_of, not_judged: {what, instead, oracles, missing, language, methods, likely_names, wrong_types},
    not_read: {what, instead, oracles, missing, language, methods, likely_names, wrong_types}, warnings, is_claim,
    is_unwritten}}, implementation, refused, found, unreadable, notes, not_used, digest, id, login, email,
    handed_in, feedback_name, decision, is_by_hand, ran_without_isolation, audit_difference, suspicions: {what,
    file, line, code}, messages_not_checked, over_total_limit: {seed, test, lab_seconds, limit_seconds}, apart_only:
    {tests: {name, runs, passed_apart, passed_together}, points_apart, points_together, is_systematic, variables},
    late_days, kept_mark}, is_complete, not_run, isolation, rubric_digest, raftkit, python, warnings, schedule,
    checks, system, audit: {share, claimable_runs, odds: {forged_runs, most_points, least_chance}},
    enforces_total_limit, scale_to, to_decide: {topic, students, who, text, details, if_undecided, choices:
    {meaning, lines, file, effect}}, schema_version}
  grade results.json: {score, output, output_format, visibility, stdout_visibility, tests: {name, max_score, output,
    output_format, visibility, score, status}, extra_data: {warnings}}
  grade asked.json: {raftkit, python, limits, suites, tests, schedule, counts_moodle_dates}
  grade journal.jsonl: {student, submission, test, seed, verdict, refused, refusal, found, unjudged, broke: {kind,
    place, functions, callers, shape, summary, moment_ns, version}, lab_ns, slow_ns, cpu_seconds, tries, schedule,
    checks, terms: {python, test_ns, cpu_seconds, memory_bytes, fail_on_remarks}, not_judged: {what, instead,
    oracles, missing, language, methods, likely_names, wrong_types}, claim: {trace_digest, state, share},
    difference, comparison}

events:
  test_began: {at_ns, schema_version, test, part, seed, servers, network, service, deviations, schedule, clerks,
    data_model, max_raft_state, voters, drawn, groups, is_app}
  step_began: {at_ns, step, line, text}
  warned: {at_ns, text}
  server_created: {at_ns, server, incarnation, state_bytes, snapshot_bytes, first_index, has_files}
  parts_declared: {at_ns, parts: {reads, lease_drift_ppm, changes, in_force, has_learners, transfers}}
  server_crashed: {at_ns, server, incarnation, is_wiped}
  connected: {at_ns, server}
  disconnected: {at_ns, server}
  network_changed: {at_ns, unreliable, long_reordering}
  fault_began: {at_ns, fault, kind, text, line, servers, links}
  fault_bit: {at_ns, fault, text}
  fault_ended: {at_ns, fault, bites}
  held: {at_ns, server, place, operation, until_ns, is_in_gap}
  rpc_sent: {at_ns, call, source, target, method, bytes, args}
  rpc_delivered: {at_ns, call, source, target, method, copy}
  rpc_replied: {at_ns, call, source, target, method, bytes, reply, copy}
  rpc_delayed: {at_ns, call, until_ns, held, why}
  rpc_duplicated: {at_ns, call, source, target, method, until_ns}
  rpc_dropped: {at_ns, call, source, target, method, lost, why}
  rpc_answered: {at_ns, call, source, target, method}
  rpc_failed: {at_ns, call, source, target, method, why}
  persisted: {at_ns, server, state_bytes, snapshot_bytes, operation, file, old_file, offset, bytes}
  file_synced: {at_ns, server, file}
  power_lost: {at_ns, server, lost, torn, files}
  save_failed: {at_ns, server}
  timeout_drawn: {at_ns, server}
  started: {at_ns, server, command, index, term, accepted, operation}
  state_read: {at_ns, server, term, leader}
  change_asked: {at_ns, server, term, members: {voters, learners, old_voters}}
  change_answered: {at_ns, server, members: {voters, learners, old_voters}, accepted}
  members_read: {at_ns, server, members: {voters, learners, old_voters}, asked_ns, is_new}
  read_began: {at_ns, server, read}
  read_ended: {at_ns, server, read, index, is_excused}
  transfer_asked: {at_ns, server, to}
  applied: {at_ns, server, incarnation, index, command}
  snapshot_applied: {at_ns, server, incarnation, index, term, bytes}
  applied_after_kill: {at_ns, server, incarnation, index, is_snapshot, is_replaced}
  snapshot_taken: {at_ns, server, index, bytes}
  restored: {at_ns, server, incarnation, index}
  operation_called: {at_ns, client, operation, kind, key, value, expected}
  operation_returned: {at_ns, client, operation, outcome, result}
  logged: {at_ns, server, topic, text, fields, own_level}
  lock_over_call: {at_ns, server, lock, holder, over, waiter, waited_ns, holder_stack, waiter_stack}
  raised: {at_ns, server, kind, summary}
  ran_on: {at_ns, server, thread, waits_for, stack}
  test_ended: {at_ns, verdict, reason}

python:
  raftkit.contract.ADAPTER: {}
  raftkit.contract.APP_ADAPTER_FILE: {}
  raftkit.contract.BUILT: {}
  raftkit.contract.FIRST_INDEXES: {}
  raftkit.contract.GO_ADAPTER: {}
  raftkit.contract.MOST_CONFIG_BYTES: {}
  raftkit.contract.OPENS_PORT: {}
  raftkit.contract.OPTIONAL_METHODS: {}
  raftkit.contract.PAPER_FIELDS: {}
  raftkit.contract.PAPER_METHODS: {}
  raftkit.contract.PART_NAMES: {}
  raftkit.contract.SAVING: {}
  raftkit.contract.SERVICE_FILE: {}
  raftkit.contract.SNAPSHOTS: {}
  raftkit.contract.TOPICS: {}
  raftkit.contract.WATCHING_ADAPTER_FILE: {}
  raftkit.contract.ApplyChannel: {put, put_async}
  raftkit.contract.ApplyMsg: {command, command_index, command_valid, snapshot, snapshot_index, snapshot_term,
    snapshot_valid}
  raftkit.contract.ApplyReceiver: {}
  raftkit.contract.ChangingRaft: {}
  raftkit.contract.Clerk: {append, put}
  raftkit.contract.DataModel: {}
  raftkit.contract.Edition: {}
  raftkit.contract.KVServer: {kill}
  raftkit.contract.Location: {}
  raftkit.contract.Members: {learners, old_voters, voters}
  raftkit.contract.Peer: {call, call_async}
  raftkit.contract.Persister: {raft_state_size, read_raft_state, read_snapshot, save_raft_state,
    save_state_and_snapshot, snapshot_size}
  raftkit.contract.Raft: {get_state, kill, start}
  raftkit.contract.ReadingRaft: {}
  raftkit.contract.Service: {code, model, raft}
  raftkit.contract.Sink: {}
  raftkit.contract.SnapshottingRaft: {get_state, kill, snapshot, start}
  raftkit.contract.TopicLogger: {}
  raftkit.contract.all_mismatches: {}
  raftkit.contract.app_files: {}
  raftkit.contract.app_without_adapter: {}
  raftkit.contract.apply_msg_fields: {}
  raftkit.contract.built_files: {}
  raftkit.contract.check_interface: {}
  raftkit.contract.check_service: {}
  raftkit.contract.check_shape: {}
  raftkit.contract.declared_parts: {}
  raftkit.contract.default_implementation: {}
  raftkit.contract.defines_raft: {}
  raftkit.contract.defines_service: {}
  raftkit.contract.edition_of: {}
  raftkit.contract.find_class: {}
  raftkit.contract.find_make: {}
  raftkit.contract.go_files: {}
  raftkit.contract.go_first_index: {}
  raftkit.contract.go_imports: {}
  raftkit.contract.go_labs: {}
  raftkit.contract.go_module: {}
  raftkit.contract.go_parts: {}
  raftkit.contract.go_rpc_names: {}
  raftkit.contract.has_make: {}
  raftkit.contract.has_own_service: {}
  raftkit.contract.imported_names: {}
  raftkit.contract.is_app_adapter: {}
  raftkit.contract.is_generated: {}
  raftkit.contract.is_test: {}
  raftkit.contract.locate: {}
  raftkit.contract.log: {bind, critical, debug, drop, error, exception, info, lead, log, msg, new, term, test, vote,
    warn, warning}
  raftkit.contract.make_log: {}
  raftkit.contract.method_name: {}
  raftkit.contract.missing_parts: {}
  raftkit.contract.modules_imported_by: {}
  raftkit.contract.name_for_tests: {}
  raftkit.contract.optional_parts: {}
  raftkit.contract.package_code: {}
  raftkit.contract.parse_python: {}
  raftkit.contract.program_files: {}
  raftkit.contract.raft_file: {}
  raftkit.contract.rafts_near: {}
  raftkit.contract.read_config_text: {}
  raftkit.contract.read_dotenv: {}
  raftkit.contract.rpc_first_index: {}
  raftkit.contract.rpc_names: {}
  raftkit.contract.service_classes: {}
  raftkit.contract.service_naming: {}
  raftkit.contract.service_title: {}
  raftkit.contract.shown_name: {}
  raftkit.contract.title_of: {}
  raftkit.contract.transports_of: {}
  raftkit.contract.with_tested_subclass: {}
  raftkit.linearizability.BUDGET: {}
  raftkit.linearizability.MAYBE: {}
  raftkit.linearizability.MODELS: {}
  raftkit.linearizability.OK: {}
  raftkit.linearizability.Action: {expected, key, kind, value}
  raftkit.linearizability.CheckResult: {}
  raftkit.linearizability.Counterexample: {}
  raftkit.linearizability.Finding: {}
  raftkit.linearizability.HistoryRecorder: {}
  raftkit.linearizability.HistoryVerdict: {}
  raftkit.linearizability.Judgement: {counterexample, finding, operations, steps}
  raftkit.linearizability.Kind: {GET, PUT}
  raftkit.linearizability.ListAppend: {initial, kinds, name, step}
  raftkit.linearizability.Model: {}
  raftkit.linearizability.Operation: {action, called_ns, client, outcome, result, returned_ns}
  raftkit.linearizability.Outcome: {}
  raftkit.linearizability.Register: {initial, kinds, name, step}
  raftkit.linearizability.Result: {}
  raftkit.linearizability.VersionedResult: {}
  raftkit.linearizability.check: {}
  raftkit.linearizability.check_versions: {}
  raftkit.linearizability.describe_action: {}
  raftkit.linearizability.describe_counterexample: {}
  raftkit.linearizability.draw_counterexample: {}
  raftkit.linearizability.excerpt: {}
  raftkit.linearizability.first_difference: {}
  raftkit.linearizability.headline: {}
  raftkit.linearizability.lanes: {}
  raftkit.linearizability.place_of_write: {}
  raftkit.linearizability.tell: {}
  raftkit.linearizability.without_padding: {}
  raftkit.report.timeline.draw_beside: {}
  raftkit.report.timeline.palette: {}
  raftkit.report.timeline.policy_hash: {}
  raftkit.report.timeline.write_report: {}
  raftkit.suite.FIRST_SCHEDULE: {}
  raftkit.suite.PARTS: {}
  raftkit.suite.Cluster: {}
  raftkit.suite.ClusterProtocol: {}
  raftkit.suite.StepMark: {}
  raftkit.suite.StepTrait: {}
  raftkit.suite.Suite: {}
  raftkit.suite.Task: {}
  raftkit.suite.TaskProtocol: {}
  raftkit.suite.Test: {background, clerks, cost, deviations, drawn, handlers, judged_by, largest_snapshot,
    max_raft_state, must_bite, must_happen, needs, network, not_judged_by, other_sizes, ruled_out_by, schedule,
    service, slow_places, snapshot_every, source, timeouts, voters}
  raftkit.suite.all_mistakes: {}
  raftkit.suite.describe_test: {}
  raftkit.suite.explain: {}
  raftkit.suite.find_tests: {}
  raftkit.suite.load_drawn: {}
  raftkit.suite.load_suite: {}
  raftkit.suite.part_named: {}
  raftkit.suite.run_steps: {}
  raftkit.suite.schema: {}
  raftkit.suite.steps_with: {}
  raftkit.suite.suites_dir: {}
  raftkit.trace.SCHEMA_VERSION: {}
  raftkit.trace.Applied: {at_ns, command, incarnation, server}
  raftkit.trace.AppliedAfterKill: {}
  raftkit.trace.ChangeAnswered: {}
  raftkit.trace.ChangeAsked: {}
  raftkit.trace.Connected: {}
  raftkit.trace.Disconnected: {}
  raftkit.trace.Event: {at_ns}
  raftkit.trace.FaultBegan: {}
  raftkit.trace.FaultBit: {}
  raftkit.trace.FaultEnded: {}
  raftkit.trace.FileSynced: {}
  raftkit.trace.Held: {}
  raftkit.trace.Listener: {}
  raftkit.trace.LockOverCall: {}
  raftkit.trace.Logged: {}
  raftkit.trace.MembersRead: {}
  raftkit.trace.NetworkChanged: {}
  raftkit.trace.OperationCalled: {}
  raftkit.trace.OperationReturned: {}
  raftkit.trace.PartsDeclared: {}
  raftkit.trace.Persisted: {}
  raftkit.trace.PowerLost: {}
  raftkit.trace.Raised: {}
  raftkit.trace.RanOn: {}
  raftkit.trace.ReadBegan: {}
  raftkit.trace.ReadEnded: {}
  raftkit.trace.Restored: {}
  raftkit.trace.RpcAnswered: {}
  raftkit.trace.RpcDelayed: {}
  raftkit.trace.RpcDelivered: {}
  raftkit.trace.RpcDropped: {}
  raftkit.trace.RpcDuplicated: {}
  raftkit.trace.RpcFailed: {}
  raftkit.trace.RpcReplied: {}
  raftkit.trace.RpcSent: {}
  raftkit.trace.SaveFailed: {}
  raftkit.trace.ServerCrashed: {}
  raftkit.trace.ServerCreated: {}
  raftkit.trace.SnapshotApplied: {}
  raftkit.trace.SnapshotTaken: {}
  raftkit.trace.Started: {}
  raftkit.trace.StateRead: {}
  raftkit.trace.StepBegan: {}
  raftkit.trace.TestBegan: {}
  raftkit.trace.TestEnded: {}
  raftkit.trace.TimeoutDrawn: {}
  raftkit.trace.Trace: {}
  raftkit.trace.TraceError: {}
  raftkit.trace.TraceReader: {}
  raftkit.trace.TransferAsked: {}
  raftkit.trace.UnknownEvent: {}
  raftkit.trace.UnwrittenTrace: {}
  raftkit.trace.Warned: {}
  raftkit.trace.decode_for_display: {}
  raftkit.trace.name_of: {}
  raftkit.trace.open_lines: {}
  raftkit.trace.read_events: {}
  raftkit.trace.read_trace: {}
  raftkit.trace.shorten: {}
  raftkit.trace.view: {}
  raftkit.contract.adapter.Adapter: {apply, apply_snapshot, call, compact, current_members, get_state, kill, kinds,
    open, propose, read_done, read_seconds, reorder_seconds, replies, reply_seconds, send, snapshot, start, state,
    step, tick, tick_seconds, transport_keeps_order}
  raftkit.contract.adapter.Message: {}
  raftkit.contract.async_adapter.AsyncAdapter: {apply, apply_snapshot, call, compact, current_members, get_state,
    kill, kinds, open, propose, read_done, read_seconds, reorder_seconds, replies, reply_seconds, send, snapshot,
    start, state, step, tick, tick_seconds, transport_keeps_order}
