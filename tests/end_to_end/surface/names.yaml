# The names that the manual shows. Add a name when the manual gets it. Remove one only together with an upgrade step
# in CHANGELOG.md.

raftkit: --install-completion
raftkit new: --go --python --adapter --kv --tutorial
raftkit test: --runs -n --seed --seeds --fail-fast --until-fail -x --jobs -j -p --isolate --fail-on-warnings --schedule
  --test-limit --cpu-limit --memory-limit --json --junit --quiet -q --verbose -v --impl --apart --oracles --preempt
  --no-held-calls --replace-persister --race --clock-factor --latency --disk --log-level --clock --real --last-failed --lf --total-limit --trace -k
  -run --profile --collect-only --co --maxfail --durations --watch --color --no-storm --check-determinism -s
raftkit gotest: --runs -n --seed --seeds --fail-fast --until-fail -x --jobs -j -p --isolate --fail-on-warnings
  --schedule --test-limit --cpu-limit --memory-limit --json --junit --quiet -q --verbose -v --for --loop -l --resume
  --dask --output --out -o --keep --archive -a --page --clock --real --impl --last-failed --lf --watch --sequential -s
  -k -run --race --calm --harsh --condition --oracles --total-limit
raftkit docs:
raftkit doctor:
raftkit why: --field --server
raftkit debug: --impl --no-isolate --break-at --break-on --break-before-failure --server --listen --port
raftkit logs: --columns -c --ignore -i --just -j --log-level --server --term --from --to --around-failure --grep
  --follow -f --color --no-color --pager --no-pager --width --json
raftkit timeline: --output --out -o --open
raftkit replay: --impl --no-isolate --break-at --break-on --break-before-failure --server --when-decided --jobs -j -p
raftkit shrink: --test --impl --seed --for --jobs -j -p --output --out -o
raftkit stress: --runs -n --seed --seeds --fail-fast --until-fail -x --jobs -j -p --isolate --fail-on-warnings
  --schedule --test-limit --cpu-limit --memory-limit --json --junit --quiet -q --verbose -v --for --loop -l --resume
  --dask --output --out -o --keep --archive -a --page --impl --apart --oracles --preempt --no-held-calls --replace-persister --race
  --clock-factor --latency --disk --log-level -k -run --profile --sequential -s --total-limit
raftkit chaos: --runs -n --seed --seeds --fail-fast --until-fail -x --jobs -j -p --isolate --fail-on-warnings --schedule
  --test-limit --cpu-limit --memory-limit --json --junit --quiet -q --verbose -v --for --loop -l --resume --dask
  --output --out -o --keep --archive -a --page --impl --apart --oracles --preempt --no-held-calls --replace-persister --race --clock-factor
  --latency --disk --log-level --servers --workload --service --nemesis --without --parts --harsh --no-harsh
raftkit explore: --impl --servers --commands --faults --only --all-timeouts --later-timeouts --jobs -j -p --resume
  --output --out -o
raftkit grade: --rubric --out --output -o --jobs -j -p --dask --share --join --roster --resume --again --trust
  --trust-go --audit --fail-on-warnings --quiet -q --page --dry-run
raftkit grade init-gradescope: --rubric
raftkit zoo: --runs -n --columns --mutants --jobs -j -p --out --json --update --headers --resume --output -o
raftkit bisect: --runs -n --seeds --neighbourhood --jobs -j -p --dask -k -run --isolate --apart --oracles --preempt
  --race --clock-factor --disk --output --out -o --json
raftkit perf: --impl --against --latency --runs -n --seed --seeds --jobs -j -p --isolate --output --out -o --json
raftkit chaos show: --servers --workload --service --nemesis --without --parts --harsh
raftkit diff:
raftkit export: --shiviz --chrome-trace --output --out -o --from --to
raftkit linearizable: --initial
raftkit runs:
raftkit runs list:
raftkit runs show:
raftkit runs prune: --keep
raftkit suites:
raftkit suites list:
raftkit suites check:
raftkit suites schema:
raftkit suites show:
pytest: --impl --seed --seeds --test-limit --total-limit --cpu-limit --memory-limit --isolate --apart --preempt
  --no-held-calls --replace-persister --race --fail-on-warnings --check-determinism --oracles --clock --disk --clock-factor --latency --schedule
exit codes: 0 1 2 3 4 5
suites: accepted advice after after_save after_snapshot again agree ahead all any append append_entries
  applied_everywhere around as ask_change ask_random_change at at_least at_most attempts background before_reply
  before_save behind both bridge by bytes bytes_below call caught_up chance change_members change_not_sent
  change_overwritten change_refused check check_bytes check_committed check_linearizable check_liveness check_log_holds
  check_majority check_members check_no_leader check_not_committed check_one_leader check_reads check_rpcs
  check_saved_state check_terms choose clerk clerks clients clock command commands commands_in_flight
  commit_safety compaction_frees condition connect consistency_check cost count crash crash_at_each_operation
  crashed_during_call cut delay deviations disconnect disk_error down draw drop duplicate duration during_apply each
  early_elections elected election_had_reason election_safety else entry_overwritten even every_server expect fast
  faults first for for_each freeze fresh_reads from futile_requests get gets halves handlers heal heartbeats if
  if_offered index install_snapshot isolate joint judged_by key keys kind largest_snapshot later leader_completeness
  leader_crashed leader_cut_from_majority leader_cut_off leader_elected leader_replaced leadership_transferred learners
  lease let limit_clerk list_append lock_over_call log log_matching long_reordering long_tail lost majority
  max_raft_state members members_changed members_from_log messages_lost minority model must_bite must_happen needs
  network never next_attempt_if not_judged_by nothing_runs_after_kill nth one_change one_vote one_way only_among options
  or_fail order other other_sizes parallel parameters part partial partition pause pick_server plain promises_kept put
  rare_event rare_follower_event read read_allowed read_at_new_leader read_at_old_leader read_index reads received
  refused register reliable remark repeat replace_disk replies_reordered reply request_vote restart
  restarted_with_snapshot restarted_with_state retry ring rpc rpc_flood ruled_out_by safety save save_accepted
  save_accepted_by save_index save_term saved_first saved_term schedule seeds sent server server_cut_off servers service shape
  shared since single sleep slow slow_places snapshot_bytes snapshot_every snapshot_installed snapshot_taken
  snapshotting source spread staggered stall start start_clerks start_clients start_term start_workload steady steps
  submit measures commit_latency loaded_latency failover catch_up throughput rpcs_per_command bytes_per_command
  saved_bytes_per_command idle_rpcs
  steps_down stop_clients term term_opened terms_in_replies terms_never_go_back tests text that timeouts times times_out
  title to transfer transfer_leadership unless unreadable_snapshot unreliable up_to up_to_date use usual value
  vote_refused_beforehand voters wait wait_committed wait_for_background warn when wipe with within write_acknowledged
rubrics: all apart calm cpu deadline lab late limits memory nothing parts points points_for rate scale_to schedule seeds
  solution students_see suite test tests tests_from title total verdict
in expressions: n majority all alive each_alive crashed connected each_connected disconnected election_timeout
  lease_drift now rpcs bytes_sent snapshots_saved current_leader terms random random_string
in rpc_names: request_vote append_entries install_snapshot term candidate_id last_log_index last_log_term vote_granted
  prev_log_index entries success command match_index
log topics: VOTE LEAD LOG1 CMIT TEST INFO
nemeses: partition partial one_way flapping cable lossy reorder slow duplicate crash midway disk storm power freeze
  clock
workloads: kv append plain
services: plain snapshotting staggered
columns: lab oracles storm chaos race library
tests: TestInitialElection2A TestReElection2A TestBasicAgree2B TestRPCBytes2B TestFailAgree2B TestConcurrentStarts2B
  TestRejoin2B TestBackup2B TestCount2B TestPersist12C TestPersist22C TestPersist32C TestFigure82C
  TestFigure8Unreliable2C TestReliableChurn2C TestUnreliableChurn2C TestSnapshotBasic2D TestSnapshotInstall2D
  TestSnapshotInstallCrash2D TestFigure8Chaos TestOldAcknowledgementChaos TestMuteServerChaos TestRefusedCandidatesChaos
  TestRefusedVotesChaos TestLateSnapshotsChaos TestLongTailChaos TestOverwrittenAfterSnapshotMembers
  TestPromotedLearnerMembers TestRemovedServerStandsMembers TestCutOffLeaderMembers TestSeveralAtOnceMembers
  TestRestartMembers TestReadAtNewLeader TestReadWithLearners TestReadAfterTransfer TestReadRepeatedByFollower
  TestLearnersAfterTransfer TestSwarm TestCommandSizes TestSnapshotSizes
json: added_hint advice all also_seen among apart apart_only app_variables at_ns audit audit_difference basis blame
  blank_above broke bytes call called_ns caller calm candidate cause cause_is_proved chain chance change changes chaos
  checked checked_runs checks choices clerk clock code columns command commits condition confidence cost count counts
  confirmed go_test_refusal skipped_at_violations
  crash crashes defects details disk drawn effect enforces_total_limit evidence exception excerpt excused_parts expected
  explanation extra_data failed failure fewest_rules fields file files findings findings_in_failed_runs first fixed
  folder folders function go group groups harsh has_run headline hidden_log_level hints id if_undecided in_full in_part
  inconclusive index is_background is_claim is_excused is_final is_hint is_proved isolate keep kept_mark key killed kind
  kinds lab lab_seconds language last_output late_days layer learned led_by likely limit_seconds limits line lines
  machine meaning message messages_not_checked method missing moment most_rules mutants name needs neighbourhood new
  not_applicable not_judged not_read not_run now observed of old only_messages only_tester operation operations oracles
  outcome output over_total_limit own_advice owner part parts passed path pattern pause peer place places points
  points_for preempt python race raftkit ran_without_isolation rank rate reason refused remark remarks repeat result
  returned rpcs rule rules runs scale_to schedule schema_version seed seeds seen sent server servers service shape share
  side_failure skipped_checks slow_places slow_seconds source state status step still students submission suite suites
  summary suspicions system target term terms test tests tests_not_run text threads title to_decide topic trace
  trace_digest trace_line unrelated until_ns values verdict version versions visit voters waits warnings watch_note what
  when who why_no_crashes with_crashes with_fields with_slow_places without witness work workload wrong
events: test_began step_began warned server_created parts_declared server_crashed connected disconnected network_changed
  fault_began fault_bit fault_ended held rpc_sent rpc_delivered rpc_replied rpc_delayed rpc_duplicated rpc_dropped
  rpc_answered rpc_failed persisted file_synced power_lost save_failed timeout_drawn started state_read change_asked
  change_answered members_read read_began read_ended transfer_asked applied snapshot_applied applied_after_kill
  snapshot_taken restored operation_called operation_returned logged lock_over_call raised ran_on test_ended
fields of events: accepted args asked_ns at_ns bites bytes call changes clerks client command copy data_model deviations
  drawn expected fault fields file files first_index groups has_files has_learners held holder holder_stack in_force
  incarnation index is_app is_excused is_in_gap is_new is_replaced is_snapshot is_wiped key kind leader learners line
  links lock long_reordering lost max_raft_state members method network offset old_file old_voters operation outcome
  over own_level part parts place read reads reason reply result schedule schema_version seed server servers service
  snapshot_bytes source stack state_bytes step summary target term test text thread to topic torn transfers unreliable
  until_ns value verdict voters waited_ns waiter waiter_stack waits_for why
raftkit.contract: ApplyChannel.put ApplyChannel.put_async ApplyMsg.command ApplyMsg.command_index ApplyMsg.command_valid
  ApplyMsg.snapshot ApplyMsg.snapshot_index ApplyMsg.snapshot_term ApplyMsg.snapshot_valid Clerk.append Clerk.put
  KVServer.kill Members.learners Members.old_voters Members.voters Peer.call Peer.call_async Persister.raft_state_size
  Persister.read_raft_state Persister.read_snapshot Persister.save_raft_state Persister.save_state_and_snapshot
  Persister.snapshot_size Raft.get_state Raft.kill Raft.start
  SnapshottingRaft.get_state SnapshottingRaft.kill SnapshottingRaft.snapshot SnapshottingRaft.start
  log.bind log.critical log.debug log.drop log.error log.exception log.info log.lead log.log log.msg log.new log.term
  log.test log.vote log.warn log.warning
raftkit.contract.adapter: Adapter.apply Adapter.apply_snapshot Adapter.call Adapter.compact Adapter.current_members
  Adapter.get_state Adapter.kill Adapter.kinds Adapter.open Adapter.propose Adapter.read_done Adapter.read_seconds
  Adapter.reorder_seconds Adapter.replies Adapter.reply_seconds Adapter.send Adapter.snapshot Adapter.start
  Adapter.state Adapter.step Adapter.tick Adapter.tick_seconds Adapter.transport_keeps_order
raftkit.contract.async_adapter: AsyncAdapter.apply AsyncAdapter.apply_snapshot AsyncAdapter.call AsyncAdapter.compact
  AsyncAdapter.current_members AsyncAdapter.get_state AsyncAdapter.kill AsyncAdapter.kinds AsyncAdapter.open
  AsyncAdapter.propose AsyncAdapter.read_done AsyncAdapter.read_seconds AsyncAdapter.reorder_seconds
  AsyncAdapter.replies AsyncAdapter.reply_seconds AsyncAdapter.send AsyncAdapter.snapshot AsyncAdapter.start
  AsyncAdapter.state AsyncAdapter.step AsyncAdapter.tick AsyncAdapter.tick_seconds AsyncAdapter.transport_keeps_order
raftkit.contract.app_adapter: AppAdapter
raftkit.linearizability: Action.expected Action.key Action.kind Action.value Kind.GET Kind.PUT Operation.action
  Operation.called_ns Operation.client Operation.outcome Operation.result Operation.returned_ns Register check
  CheckResult.finding CheckResult.counterexample ListAppend describe_counterexample draw_counterexample
raftkit.report.timeline: write_report
