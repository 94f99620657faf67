"""Writes one Raft under many conventions: how it names servers, counts entries, and lays out its state.

raftkit reads the names and values of fields, and the source itself. So a wrapper around the reference would not do:
the templates beside this file generate the source that a student with these conventions would have written.

As a script, this file writes one variant, and prints the command that tests it:

    python tests/trace/meanings/conventions.py /tmp/lab servers=from_1 replies=queue --bug votes_twice
"""

import argparse
import random
import re
import shlex
import shutil
from dataclasses import asdict, dataclass
from functools import cache
from itertools import combinations
from pathlib import Path

import jinja2

HERE = Path(__file__).resolve().parent
GO_LAB = HERE.parents[2] / "impls/go/2022/src"
BUG_VARIABLE = "RAFT_BUG"
"""The environment variable that switches a bug on in the Raft in Go."""

CHOICES = {
    # The names of servers in fields, keys and messages.
    "servers": ("from_0", "from_1", "rotated", "reversed", "ports", "strings"),
    # With "no_op", the log begins at 0, where a leader with an empty log puts an entry of its own.
    "first_index": ("dummy", "from_1", "from_0", "no_op"),
    # Where the length of a prefix of the log stands for its last index, as in Kleppmann's notes. A dummy counts, too.
    "lengths": ("nowhere", "state", "messages", "both"),
    # Whether those lengths are called commit_index and so on, or commit_length.
    "length_names": ("paper", "own"),
    # The value of voted_for before a vote. With a term guard, voted_term says whether the server may vote. The name
    # then stays over terms, or is cleared when a leader is heard.
    "nobody": ("minus_1", "none", "zero", "empty", "count", "term_guard", "term_guard_cleared"),
    # Records for the persistent and the volatile state, and a progress record for each peer.
    "nesting": ("flat", "records", "progress", "both"),
    "log": ("list", "dict"),
    # The leader's own slot in match_index.
    "own_slot": ("unused", "absent", "log_end"),
    # Who handles a reply: the thread that has called, or one worker.
    "replies": ("caller", "queue"),
    # With two flags, vote_granted only says that the log is up to date, and valid that the vote was free.
    "vote_reply": ("one_flag", "two_flags"),
    "first_leader": ("elected", "fixed"),
}
"""The values of each field of ``Conventions``. The first is the plain one."""

NAMES_FOR_NOBODY = {
    "minus_1": ("from_0", "from_1", "rotated", "reversed", "ports"),
    "zero": ("from_1", "ports"),
    "empty": ("strings",),
    "count": ("from_0", "rotated", "reversed"),
}
"""The names of servers that go with a value for nobody: they have its type, and none of them equals it."""

BUGS = {
    "votes_twice": "TestSplitVotesChaos",
    "does_not_save_its_vote": "TestPersist12C",
    "clears_its_vote_at_heartbeats": "TestManyElections2A",
    "compares_no_logs": "TestRejoin2B",
    "checks_no_term_at_prev": "TestRejoin2B",
    "truncates_always": "TestConcurrentStarts2B",
    "commits_old_terms": "TestFigure8Chaos",
    "commits_without_a_majority": "TestFailNoAgree2B",
    "matches_its_own_log": "TestConcurrentStarts2B",
    "keeps_its_matches_over_terms": "TestOldRepliesChaos",
    "ignores_leader_commit": "TestFailNoAgree2B",
    "does_not_save_entries": "TestPersist12C",
}
"""The bugs that the templates can have, each with a short test that shows it."""

TESTS = sorted({*BUGS.values(), "TestFailAgree2B"})
"""The tests of the correct Raft. They include those of the bugs, so a false accusation cannot pass for a conviction."""

LENGTHS_IN_STATE = {
    "commit_index": "commit_length",
    "last_applied": "applied_length",
    "next_index": "sent_length",
    "match_index": "acked_length",
}
LENGTHS_IN_MESSAGES = {
    "last_log_index": "log_length",
    "last_log_term": "log_term",
    "prev_log_index": "prefix_len",
    "prev_log_term": "prefix_term",
    "entries": "suffix",
    "conflict_index": "retry_len",
    "ack": "ack",
}


@dataclass(frozen=True, kw_only=True)
class Conventions:
    """One value of each row of ``CHOICES``."""

    servers: str = "from_0"
    first_index: str = "dummy"
    lengths: str = "nowhere"
    length_names: str = "paper"
    nobody: str = "minus_1"
    nesting: str = "flat"
    log: str = "list"
    own_slot: str = "unused"
    replies: str = "caller"
    vote_reply: str = "one_flag"
    first_leader: str = "elected"

    def __str__(self):
        unusual = [f"{field}={value}" for field, value in asdict(self).items() if value != CHOICES[field][0]]
        return ",".join(unusual) or "plain"

    @property
    def is_possible(self):
        if self.lengths == "nowhere" and self.length_names == "own":
            return False
        return self.servers in NAMES_FOR_NOBODY.get(self.nobody, CHOICES["servers"])

    @property
    def values(self):
        return set(asdict(self).items())

    @property
    def pairs(self):
        return set(combinations(asdict(self).items(), 2))


PLAIN = Conventions()


def draw_conventions(seed, count):
    """Return random conventions. Each adds as many new values as it can, and then as many new pairs of values."""
    rng = random.Random(seed)
    candidates = []
    while len(candidates) < 300:
        candidate = Conventions(**{field: rng.choice(values) for field, values in CHOICES.items()})
        if candidate.is_possible:
            candidates.append((candidate, candidate.values, candidate.pairs))

    drawn, seen_values, seen_pairs = [], set(), set()
    for _ in range(count):
        gains = [(len(values - seen_values), len(pairs - seen_pairs)) for _, values, pairs in candidates]
        best, values, pairs = candidates.pop(gains.index(max(gains)))
        drawn.append(best)
        seen_values |= values
        seen_pairs |= pairs
    return drawn


class Units:
    """The ways in which a Raft refers to one entry of its log. Each differs from the entry's index by a constant.

    state, message: the commit index, a match index or the previous index, in a field or in a message
    next, hint: where the leader goes on after the entry, in a field or in a refusal
    size: the size of a log that ends with the entry
    slot: the entry's subscript in the log
    command: the index that the service gets
    """

    def __init__(self, conventions):
        first_slot = 1 if conventions.first_index == "from_1" else 0
        size = 1 - first_slot
        in_state = conventions.lengths in ("state", "both")
        in_messages = conventions.lengths in ("messages", "both")
        self._empty_index = -1 if conventions.first_index in ("from_0", "no_op") else 0
        self._offsets = {
            "state": size if in_state else 0,
            "next": size if in_state else 1,
            "message": size if in_messages else 0,
            "hint": size if in_messages else 1,
            "size": size,
            "slot": 0 if conventions.log == "dict" else -first_slot,
            "command": 1 if conventions.first_index == "from_0" else 0,
        }

    def convert(self, expression, source, target, plus=0):
        """Return an expression in another unit, such as ``len(log) - 1`` for ``len(log)``."""
        difference = self._offsets[target] - self._offsets[source] + plus
        if difference == 0:
            return expression
        return f"{expression} {'+' if difference > 0 else '-'} {abs(difference)}"

    def empty(self, unit):
        """Return the number that refers to the end of a log without entries."""
        return self._empty_index + self._offsets[unit]


def _template_variables(conventions):
    state_has_lengths = conventions.lengths in ("state", "both")
    messages_have_lengths = conventions.lengths in ("messages", "both")
    words = {word: word for word in LENGTHS_IN_STATE | LENGTHS_IN_MESSAGES} | {"ack": "match_index"}
    if conventions.length_names == "own" and state_has_lengths:
        words |= LENGTHS_IN_STATE
    if conventions.length_names == "own" and messages_have_lengths:
        words |= LENGTHS_IN_MESSAGES
    units = Units(conventions)
    return {
        "c": conventions,
        "words": words,
        "convert": units.convert,
        "empty": units.empty,
        "empty_term": -1 if conventions.first_index == "from_0" else 0,
        "state_has_lengths": state_has_lengths,
        "messages_have_lengths": messages_have_lengths,
        "has_vote_term": conventions.nobody.startswith("term_guard"),
        "has_records": conventions.nesting in ("records", "both"),
        "has_progress": conventions.nesting in ("progress", "both"),
        # Otherwise the leader keeps what it knows of its peers in dicts.
        "has_lists": conventions.own_slot != "absent" and conventions.servers not in ("ports", "strings"),
    }


@cache
def _template(name):
    # A line that begins with % is a statement. Jinja's own line statements would swallow the empty lines after them.
    source = re.sub(r"(?m)^% +(.*)$", r"{% \1 %}", (HERE / name).read_text())
    return jinja2.Template(
        source, trim_blocks=True, keep_trailing_newline=True, undefined=jinja2.StrictUndefined
    )


def write_python(folder, conventions, bug=None, *, has_snapshots=False):
    """Write a Raft in Python, and return its file."""
    variables = _template_variables(conventions)
    source = _template("conventional_raft.py.jinja").render(variables, bug=bug, has_snapshots=has_snapshots)
    file = folder / "raft.py"
    file.write_text(source)
    return file


def write_go(folder, conventions):
    """Write a lab in Go, and return the folder of its Raft. ``BUG_VARIABLE`` chooses a bug when it runs."""
    for package in ("labgob", "labrpc"):
        shutil.copytree(GO_LAB / package, folder / package, dirs_exist_ok=True)
    (folder / "raft").mkdir(exist_ok=True)
    for file in ("go.mod", "raft/persister.go"):
        shutil.copyfile(GO_LAB / file, folder / file)

    variables = _template_variables(conventions)
    public = {word: name.title().replace("_", "") for word, name in variables["words"].items()}
    private = {word: name[0].lower() + name[1:] for word, name in public.items()}
    source = _template("conventional_raft.go.jinja").render(variables, public=public, private=private)
    (folder / "raft/raft.go").write_text(source)
    return folder / "raft"


def _parse_conventions(settings):
    """Return the conventions for words such as ``servers=from_1,log=dict``, which the tests' ids have."""
    chosen = {}
    for setting in ",".join(settings).split(","):
        if setting in ("", "plain"):
            continue
        field, _, value = setting.partition("=")
        if value not in CHOICES.get(field, ()):
            raise ValueError(f"{setting} is no convention; --help lists them")
        chosen[field] = value
    conventions = Conventions(**chosen)
    if not conventions.is_possible:
        raise ValueError(
            f"{conventions} is impossible: nobody must fit servers, and length_names needs lengths"
        )
    return conventions


def main():
    parser = argparse.ArgumentParser(
        description="Write a Raft with some conventions, and print the command that tests it.",
        epilog="\n".join(f"{field}={'|'.join(values)}" for field, values in CHOICES.items()),
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("folder", type=Path)
    parser.add_argument("settings", nargs="*", metavar="FIELD=VALUE")
    parser.add_argument("--bug", choices=BUGS)
    parser.add_argument("--go", action="store_true", help="write the Raft in Go, instead of Python")
    arguments = parser.parse_intermixed_args()
    try:
        conventions = _parse_conventions(arguments.settings)
    except ValueError as error:
        parser.error(str(error))

    arguments.folder.mkdir(parents=True, exist_ok=True)
    if arguments.go:
        lab = write_go(arguments.folder, conventions)
        command = [f"{BUG_VARIABLE}={arguments.bug}", "raftkit"] if arguments.bug else ["raftkit"]
    else:
        lab = write_python(arguments.folder, conventions, arguments.bug)
        command = ["raftkit"]
    tests = [BUGS[arguments.bug]] if arguments.bug else TESTS
    print(shlex.join([*command, "test", *tests, "--impl", str(lab), "--oracles", "all", "--seed", "1"]))


if __name__ == "__main__":
    main()
