"""What raftkit says before the debugger's first prompt. With the debugger's own lines, it fits on 24 rows."""

from raftkit.explain.server_names import blamed_headline
from raftkit.report.screen.terminal import say
from raftkit.sessions.saved.replay import ReplayPlan
from raftkit.support.text import sanitize_line

DELVE_COMMANDS = """\
  print X, locals    show values       servers      the fields of all servers
  next, step         run one line      threads S1   the goroutines of a server
  stack              show the callers  time         the virtual time
  continue, exit     resume, or quit   until 2.1s   jump to any time"""
PDB_COMMANDS = """\
  p NAME, list       values, source    servers      the state of all servers
  next, step         run one line      threads S1   the threads of a server
  where              show the callers  time         the virtual time
  continue, exit     resume, or quit   until 2.1s   jump to any time"""


def show_failure(replay: ReplayPlan) -> None:
    """Say which failure this is, and what has changed since."""
    kept = replay.kept
    headline = blamed_headline(kept.reason, kept.failure) or kept.verdict
    say([(sanitize_line(f"{kept.id}, seed {kept.seed}: {headline}"), "bold")])
    show_notes(*replay.changes)


def show_notes(*notes: str) -> None:
    """Show what the user must know before trusting the session."""
    say((f"note: {sanitize_line(note)}", "yellow") for note in notes)


def show_stop(reason: str, commands: str, *, is_reported_run: bool) -> None:
    """List the commands, and say why the run stops where it does."""
    if reason and not is_reported_run:
        reason = "This may not be the statement that the report marks. Run the test again for a new report."
    say((line, "") for line in (*commands.splitlines(), reason) if line)
