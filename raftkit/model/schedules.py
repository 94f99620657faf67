"""The versions of the simulator, called schedules: one row for each change in how a seed is turned into a run.

A recorded run must repeat under every later release. So it stores the number of its schedule, and raftkit keeps the old
behaviour beside the new. Every addition must keep these invariants:

1. A released schedule never changes. Do not add a row to it, and do not remove or edit one. If a release has had
   today's ``SCHEDULE``, raise that number first.
2. Schedules are cumulative: a change is in every schedule from its ``since`` on. To take one back, add another row.
3. Only this file compares the numbers. Other code asks for a row by name, as in
   ``schedules.SLOW_PLACES.is_in(mode.schedule)``. ``tests/architecture/test_schedule_table.py`` checks that.
4. A change gets a row only if a recorded run would otherwise not repeat. A corrected judgement needs none, unless the
   run would then end at another place.

Zero and the negative numbers are not older versions. They belong to the side runs that learn the names in an
implementation's messages (``raftkit/runner/side_runs/learn_fields.py``). These runs should be simple, without injected
delays, so they have only the rows with ``is_in_learning``. But their result affects the trace of the main run, so they
must be versioned, too. One number says both things: the sign marks a learning run, and the magnitude is its version.

    main run    its learning runs    their rows: those with is_in_learning, and
    1 to 7      0                    since <= 7
    8           -8                   since <= 8
    9           -9                   since <= 9

Schedules 1 to 7 share the number 0, because learning runs had no version of their own before schedule 8. Users can
choose only the positive numbers. A comparison such as ``schedule >= 8`` would be wrong for -9, hence rule 3.
"""

from dataclasses import dataclass

SCHEDULE = 9
"""The schedule of runs that begin today."""
FIRST_SCHEDULE = 1
"""Computing takes no time, and messages have no extra delays or copies. Stored data that names no schedule has it."""
LEARNING_SCHEDULE = 0
"""The schedule of the learning runs for schedules 1 to 7. Later ones have negative numbers, as explained above."""
_LAST_WITH_SHARED_LEARNING = 7
_LAST_WITH_NEWEST_GOTEST_NAMES = 8
KNOWN_SCHEDULES = range(FIRST_SCHEDULE, SCHEDULE + 1)


@dataclass(frozen=True, slots=True)
class ScheduleChange:
    """One change, which every schedule from ``since`` on has."""

    since: int
    is_in_learning: bool = False

    def is_in(self, schedule: int) -> bool:
        """Whether runs of this schedule have the change."""
        if schedule > LEARNING_SCHEDULE:
            return schedule >= self.since
        main_schedule = _LAST_WITH_SHARED_LEARNING if schedule == LEARNING_SCHEDULE else -schedule
        return self.is_in_learning and main_schedule >= self.since


def learning_schedule(schedule: int) -> int:
    """Return the schedule of the runs that learn names for a run of this one.

    What they learn is a part of that run, so they must not have a later row. From 8 on, the number is negated.
    """
    if schedule <= LEARNING_SCHEDULE:
        return schedule
    return LEARNING_SCHEDULE if schedule <= _LAST_WITH_SHARED_LEARNING else -schedule


def schedule_of_gotest_names(schedule: int) -> int:
    """Return the schedule under which ``gotest`` learns and translates names, for a run of this one.

    Up to 1.6.0, it always used the newest schedule. The runs recorded until then must keep the names of that release.
    """
    return max(schedule, _LAST_WITH_NEWEST_GOTEST_NAMES)


FIRST_ORACLES = ScheduleChange(1)
"""The oracles that have always judged a run."""

# Schedule 2

CODE_TAKES_TIME = ScheduleChange(2)
"""Threads are held up now and then."""
CLOCKS_DIFFER = ScheduleChange(2)
"""The servers' clocks show different times."""
ROUGH_NETWORK = ScheduleChange(2)
"""In 2B-2D, some messages arrive late or twice."""
NAMED_TUPLES = ScheduleChange(2, is_in_learning=True)
"""A named tuple in a message shows its fields."""
JUDGED_IN_FULL = ScheduleChange(2)
"""Faults find messages by their learned names, and copies of servers are asked whether they keep their promises."""
REMARKS = ScheduleChange(2)
"""An oracle's warning goes into the trace at once."""
HARSH_CHAOS = ScheduleChange(2)
"""``chaos`` draws harsh scenarios for odd seeds, unless the user names the seeds."""

# Schedule 3, release 1.1.0

BOUNDED_CHURN = ScheduleChange(3)
"""The clients of the churn tests offer a bounded number of commands."""
GOTEST_TIMING = ScheduleChange(3)
"""Code and messages take time in ``gotest``, and not only the lab's own sleeps."""
SECRET_SEEDS = ScheduleChange(3)
"""Servers get only a hash of a secret seed."""
LEARNING_FROM_CONFLICTS = ScheduleChange(3)
"""Names are also learned from logs that conflict, and so are enums and an unknown first index."""
LABELS_ARE_NO_DATA = ScheduleChange(3)
"""A request that has only labels, such as its sender's name, brings no data."""
GO_OUTPUT_WITHOUT_DATES = ScheduleChange(3)
"""The trace leaves out the dates that Go's ``log`` prints."""
GO_KEEPS_POOLS = ScheduleChange(3)
"""Go's garbage collector does not empty a ``sync.Pool``."""
EVERY_TERM_COUNTS = ScheduleChange(3)
"""A term is compared with every earlier one of its server, also in a reply whose term is below the request's."""
VOTES_BY_CLAIMED_LOG = ScheduleChange(3)
"""A vote is judged by the end of the log that the candidate names."""
OUTDATED_GRANT_IS_NO_VOTE = ScheduleChange(3)
"""A vote that is granted in a reply of a later term does not count."""

# Schedule 4, release 1.2.0

SLOW_PLACES = ScheduleChange(4)
"""Tests can have slow places."""
REAL_MACHINE = ScheduleChange(4)
"""``gotest`` has ``timing/real_machine.go``, and time for the messages of the included labs."""
CLERKS_TOGETHER = ScheduleChange(4)
"""Go's clerks share a process, unless the mode is ``apart``."""
FUTILE_REQUESTS = ScheduleChange(4)
"""The oracle of that name."""

# Schedule 5, release 1.3.0

HUNTS = ScheduleChange(5)
"""In ``gotest``, oracles can end a run, and every test can have slow places, also one that measures."""
KILLED_SERVERS_SPEAK = ScheduleChange(5)
"""A trace of ``gotest`` has the messages of killed servers."""
LOCK_OWNERS = ScheduleChange(5)
"""Slow places know which locks a Python thread really holds."""
TESTS_WITHOUT_SAVING = ScheduleChange(5)
"""A Raft that declares saving to be missing gets the tests of 2C in which no server crashes."""
GODEBUG_LINES = ScheduleChange(5)
"""Go labs follow their ``godebug`` lines."""
GO_TEST_REMARKS = ScheduleChange(5)
"""A remark says why plain ``go test`` would refuse a lab. With ``--fail-on-remarks``, it ends the run."""
SHARED_NETWORK_PACKAGES = ScheduleChange(5)
"""All Python servers share one copy of the packages for gRPC and HTTP."""
HELD_REQUESTS = ScheduleChange(5)
"""A follower may refuse a request whose thread was held between making and sending it."""

# Schedule 6, release 1.4.0

FIELD_FINDINGS = ScheduleChange(6)
"""``test`` and ``stress`` check the fields of passing runs. With ``--fail-on-remarks``, a finding fails the command."""
APP_CONNECTIONS = ScheduleChange(6)
"""An app's connections can time out, be not ready, and end their calls when they close. gRPC limits message sizes."""
EARLY_REPLIES = ScheduleChange(6)
"""An app's HTTP reply leaves as soon as it is written, even if its handler goes on."""
HOST_HEADER = ScheduleChange(6, is_in_learning=True)
"""An app's handler sees the address that was called, in the place of ``localhost``."""
UNCLEAR_BALLOTS = ScheduleChange(6)
"""A result says if no vote request was surely a ballot. Grades compare that, and ``--harsh`` then proves no stall."""
UNREADABLE_SNAPSHOTS = ScheduleChange(6)
"""A result says if the fields of InstallSnapshot could not be read. Grades compare that."""
GO_SNAPSHOT_FIELDS = ScheduleChange(6)
"""A snapshot's field that a Go lab's ApplyMsg lacks is unknown, and not 0."""
UNSEEN_BY_TAPS = ScheduleChange(6)
"""If a lab has renamed what the taps of ``gotest`` look for, the trace and the checks leave it out."""
INPUT_READS_STDIN = ScheduleChange(6, is_in_learning=True)
"""An app's ``input()`` reads what the app has put into ``sys.stdin``."""
KILLED_RAFTS_APPLY = ScheduleChange(6)
"""A trace of ``gotest`` has what a killed Raft applies, and the oracles go on after its harmless requests."""
GOTEST_CHECKS_FIELDS = ScheduleChange(6)
"""With ``gotest --oracles all``, a wrong step in a server's fields fails the run."""
APP_LOGS_CHECKED = ScheduleChange(6)
"""An app's committed entries must stay in its log, and only a compaction that is confirmed ends a test."""
APP_SAVING_TRIED = ScheduleChange(6)
"""A side run with restarts finds out whether an app saves, and whether a restart must wait for its load."""
APP_VARIABLES_CONFIRMED = ScheduleChange(6, is_in_learning=True)
"""An app's requests must confirm which list is its log, how its commit index counts, and the leader's role."""
APP_GETTERS_IN_NO_THREAD = ScheduleChange(6)
"""What an adapter's getter reads is never a data race, also while the app starts or sends."""
APP_DUMMY_ENTRIES = ScheduleChange(6)
"""The trace leaves out an entry that only marks an app's heartbeat."""
APP_SILENT_LEADERS = ScheduleChange(6)
"""An app that makes itself the leader without any request counts as a leader."""
UNSET_POSITIONS = ScheduleChange(6)
"""The trace leaves out the previous index or term of a gRPC request if it is ``optional`` and was not set."""
STRUCTLOG_FIELDS = ScheduleChange(6)
"""The trace has a line of ``structlog.get_logger()`` with its topic and fields, and not as printed text."""
OTHER_SIZES = ScheduleChange(6)
"""An app with a fixed number of servers gets the tests that ``other_sizes`` of their suite lists."""

# Schedule 7, release 1.5.0

OWN_FOLDER = ScheduleChange(7, is_in_learning=True)
"""A Go lab runs in a copy of its folders and data files, and a graded Python submission in its own folder."""
BUSY_KILLS = ScheduleChange(7)
"""With slow places, ``gotest`` holds goroutines over the tester's ``Kill``, and requests until a restart."""
SHORT_LOCKOUTS = ScheduleChange(7)
"""If a test of ``gotest`` hangs at a lock, its trace ends once that hang shows, and not at the time limit."""
CRASHES_AFTER_SAVES = ScheduleChange(7)
"""A hunt and the whole ``test`` crash servers after each kind of save."""
APP_RESETS = ScheduleChange(7)
"""An app's call of gRPC or HTTP ends with a reset, and not as refused, if its server crashes meanwhile."""
APP_HOST_NAMES = ScheduleChange(7, is_in_learning=True)
"""An app's ``gethostname()`` gives the host of its address, and not always ``localhost``."""
GRPC_POOLS = ScheduleChange(7)
"""The handlers of gRPC run in the app's own executor, if the app has kept that."""
ELECTIONS_WITHOUT_LOG = ScheduleChange(7)
"""A test without commands does not wait for an app's log and commit index to appear."""
EARLY_FINDINGS = ScheduleChange(7)
"""A finding is shown by a run in which it comes early. In ``gotest``, its trace ends soon after its wrong step."""

# Schedule 8, release 1.6.0

NAMED_CONDITIONS = ScheduleChange(8)
"""The mode names the condition of a harsh run. Before, a range of seeds stood for pauses around crashes alone."""
FREE_GO_LOGS = ScheduleChange(8)
"""A Go log line changes no run: a logger's locks, clock readings and maps draw nothing, and no print stops a world."""
FREE_PYTHON_LOGS = ScheduleChange(8, is_in_learning=True)
"""A Python log line changes no run: it is never paused or interrupted, stops no world, and may go to a file."""
LOG_RECORDS = ScheduleChange(8)
"""The trace has the level, topic and fields of each record, also of printed JSON, and longer values. Go prints PRNT."""
APP_KILLS_CLOSE = ScheduleChange(8)
"""A crash of an app closes its connections. Only those with unread data are reset."""
APP_WHOLE_WRITES = ScheduleChange(8, is_in_learning=True)
"""What an app writes behind a message, such as a checksum, arrives with that message."""
APP_RECEIPTS = ScheduleChange(8)
"""A receipt on a request's connection is not its reply, if the app sends that on another one."""
APP_NUMBERED_BALLOTS = ScheduleChange(8)
"""The trace leaves out the number that stands for the type of a vote request, once that is known to be no PreVote."""
APP_XML_RPC = ScheduleChange(8)
"""The trace names an exception in a handler of XML-RPC, and a caller waits for its reply in ``getresponse``."""
APP_VOLUMES = ScheduleChange(8, is_in_learning=True)
"""An app can write into any folder outside its project, also below ``/usr/src``, as into a volume of Docker."""
APP_PROPERTIES = ScheduleChange(8, is_in_learning=True)
"""A property can be a part of an app's state, and a message cannot. A getter's log may have dummy entries."""
APP_WAITS_END_LATE = ScheduleChange(8, is_in_learning=True)
"""If an app polls its sockets at the very moment at which a wait for them has timed out, some time passes."""
APP_STARTS_TOGETHER = ScheduleChange(8, is_in_learning=True)
"""If an app calls a later server before it has a state, the next server starts meanwhile."""
HELD_CALLS = ScheduleChange(8)
"""Some runs with slow places, and some further runs of a hunt, hold calls before their arguments are encoded."""
HUNT_TURNS = ScheduleChange(8)
"""A hunt shares its work out among plain, harsh and checked runs, by what these have really done."""
FIRST_FAILURES_KEPT = ScheduleChange(8)
"""Of each kind of failure, a batch keeps those that are first in its plan, since it explains the first at once."""
UNPLACED_PAYLOADS = ScheduleChange(8)
"""A request with a payload that raftkit cannot place, such as a snapshot's bytes, says nothing about indexes.
Nor does one without a field for entries, until some request has had that field."""
MISSED_SAVES_TRIED = ScheduleChange(8)
"""An oracle that misses a save asks a copy of the server before it fails a test."""

# Schedule 9, release 1.7.0

UNCOUNTED_LOGS = ScheduleChange(9, is_in_learning=True)
"""Log lines do not count towards the limits of the side runs that learn names, or whether an app saves its state.
In Python, the loops of the functions that a log line calls take no time."""
LOG_PACKAGES = ScheduleChange(9, is_in_learning=True)
"""No Python package for logging or printing changes a run. The trace has loguru's records. A log's folder may
have a dot in its name."""
OWN_LEVELS = ScheduleChange(9)
"""A record keeps its message and level beside fields that are called ``msg`` or ``level``."""
REFUSED_VOTES_RUN = ScheduleChange(9)
"""``gotest`` with many seeds runs ``TestRefusedVotesChaos`` once."""
CLAIMED_LEADERSHIP = ScheduleChange(9)
"""The reason of ``UnexpectedLeader``, which ends a trace, no longer says "leads without a majority"."""
FEWER_REPEATED_FINDINGS = ScheduleChange(9)
"""In ``gotest`` with many seeds, a kind of further run gets less work if its runs only repeat known findings."""
BOUNDED_EXCUSES = ScheduleChange(9)
"""The oracles go on after a message that they cannot read, and it excuses only what it could explain."""
MORE_DIALECTS = ScheduleChange(9, is_in_learning=True)
"""Long names and no-ops with any command are read. Entries inside a record, the type of a real vote request, and the
vote of a candidate that asks twice are learned."""
