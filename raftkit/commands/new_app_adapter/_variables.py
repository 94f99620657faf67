"""Chooses the variables of an app by how they have behaved in a watched run. Their names only break ties.

The run has two elections, and the first leader gets one command while it is cut off. That tells the term from a count
of elections, the commit index from the length of the log, and the log from a list of applied commands. A part for which
the run is no evidence gets no getter, so a test looks for it by its name.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable
from statistics import mean
from typing import Any

from raftkit.commands.new_app_adapter._adapter_text import quoted
from raftkit.commands.new_app_adapter._watched_run import Look, WatchedRun
from raftkit.model import MS

UNCOMMITTED = 4
"""The command that the first leader gets while it is cut off."""
SETTLED_NS, CUT_OFF_NS = 400 * MS, 1_000 * MS
"""The first leader gets no command for so long before it is cut off, and stays cut off for at least so long."""
MOSTLY = 0.8
"""A thread may send a request some time after it has made it, so not every look agrees."""
_USUAL_NAMES = {
    "term": ("(curr?(ent)?)?term", "term"),
    "is_leader": ("(current|node)?(role|state)|isleader", "role|state|status"),
    "log": ("(raft)?logs?|(log)?entries", "log|entries"),
    "commit_index": ("commit(index|idx|length)", "commit"),
}
"""By getter: the very name, and a part of a name."""


def choose_getters(run: WatchedRun) -> dict[str, str]:
    """Return an expression for each getter that the run has shown."""
    paths = _lasting_paths(run.looks)
    getters = {}
    if term := _best("term", paths, lambda path: _as_term(path, run.looks)):
        getters["term"] = term
        if role := _choose_role(paths, term, run.looks):
            getters["is_leader"] = role
    if log := _best("log", paths, lambda path: _as_log(path, run)):
        is_dict = run.looks[-1].values[log][0] == "dict"
        getters["log"] = f"list({log}.values())" if is_dict else log
        commit = _best("commit_index", paths, lambda path: _as_commit_index(path, log, run))
        if commit and (counted := _counted_from_start(commit, log, run)):
            getters["commit_index"] = counted
    return getters


def has_got_command(run: WatchedRun) -> bool:
    """Whether a command of the client has reached any list of a leader."""
    leaders = run.leaders
    return any(_commands(look, path) for look in run.looks if look.server in leaders for path in look.values)


def _best(getter: str, paths: list[str], score: Callable[[str], tuple[float, float] | None]) -> str | None:
    """A score has what counts before the name, and what counts after it. None rules a variable out."""
    scores = {path: found for path in paths if (found := score(path)) is not None}

    def rank(path: str) -> tuple[Any, ...]:
        evidence, tie_break = scores[path]
        return (
            evidence,
            _likeness(getter, path),
            tie_break,
            -len(re.findall(r'\.|\["', path.partition(")")[2])),
            -len(path),
        )

    return max(scores, key=rank, default=None)


def _likeness(getter: str, path: str) -> int:
    name = re.findall(r"\w+", path)[-1].rpartition("__")[2].replace("_", "").lower()
    whole, part = _USUAL_NAMES[getter]
    return bool(re.fullmatch(whole, name)) + bool(re.search(part, name))


def _lasting_paths(looks: list[Look]) -> list[str]:
    """Return the variables that each server has, from some moment until the end."""
    last: dict[int, Look] = {}
    gone: set[str] = set()
    for look in looks:
        if look.server in last:
            gone |= last[look.server].values.keys() - look.values.keys()
        last[look.server] = look
    paths = looks[-1].values if looks else ()
    lasting = [
        path for path in paths if path not in gone and all(path in look.values for look in last.values())
    ]
    # A test needs its getters from the start, and cannot find an object that is made for a later role.
    early = _before_votes(looks)
    roots = {path.partition(")")[0] for path in lasting if all(path in look.values for look in early)}
    return [path for path in lasting if path.partition(")")[0] in roots]


def _before_votes(looks: list[Look]) -> list[Look]:
    """Return the last look at the first server that sends a request, from before it does so."""
    first = next((position for position, look in enumerate(looks) if look.occasion != "rests"), None)
    earlier = [] if first is None else [look for look in looks[:first] if look.server == looks[first].server]
    return earlier[-1:]


def _number(look: Look, path: str) -> int | None:
    kind, value = look.values.get(path, ("", None))
    return value if kind == "int" and type(value) is int else None


def _is_number(path: str, looks: list[Look]) -> bool:
    return all(_number(look, path) is not None for look in looks if path in look.values)


def _length(look: Look, path: str) -> int | None:
    value = look.values.get(path, ("", None))[1]
    return value[0] if isinstance(value, tuple) and value else None


def _commands(look: Look, path: str) -> tuple[int, ...]:
    value = look.values.get(path, ("", None))[1]
    return value[1:] if isinstance(value, tuple) else ()


def _changing_servers(path: str, looks: list[Look]) -> int:
    values = {(look.server, look.values[path]) for look in looks if path in look.values}
    return sum(count > 1 for count in Counter(server for server, _ in values).values())


def _as_term(path: str, looks: list[Look]) -> tuple[float, float] | None:
    """The term is in a server's requests, and the other servers take it over."""
    agreements = defaultdict[tuple[int, str, int], list[bool]](list)
    for look in looks:
        if look.term is not None:
            agreements[look.server, look.occasion, look.term].append(_number(look, path) == look.term)
    if not agreements or not _is_number(path, looks):
        return None
    agreement = mean(mean(group) >= 0.5 for group in agreements.values())
    # Many a number is 0 or 1 for a while, so a single term proves nothing without the name.
    has_two_terms = len({term for _, _, term in agreements}) > 1 and _changing_servers(path, looks) > 1
    if agreement < MOSTLY or not (has_two_terms or _likeness("term", path)):
        return None
    led_terms = {term for _, occasion, term in agreements if occasion == "append"}
    reached = {(look.server, _number(look, path)) for look in looks if _number(look, path) in led_terms}
    return len(reached), agreement


def _choose_role(paths: list[str], term: str, looks: list[Look]) -> str | None:
    """A role has one value whenever its server sends AppendEntries, and never in a term in which it sends none."""
    leading = defaultdict[tuple[int, int | None], list[Look]](list)
    for look in looks:
        if look.occasion == "append" and look.term == _number(look, term):
            leading[look.server, look.term].append(look)
    following = defaultdict[tuple[int, int | None], list[Look]](list)
    for look in looks:
        key = look.server, _number(look, term)
        is_first_ballot = look.occasion == "vote" and key not in following
        if key[1] is not None and (key not in leading or is_first_ballot):
            following[key].append(look)
    if not leading:
        return None
    for group in leading.values():
        del group[: len(group) // 2]  # a new leader may greet the others before it changes its role
    has_stepped_down = any(
        server == other and (led or 0) < (later or 0) for server, led in leading for other, later in following
    )

    def leaders_value(path: str) -> Any:
        return Counter(look.values.get(path) for group in leading.values() for look in group).most_common(1)[
            0
        ][0]

    def shares(path: str, groups: Iterable[list[Look]]) -> list[float]:
        value = leaders_value(path)
        return [mean(look.values.get(path) == value for look in group) for group in groups]

    def score(path: str) -> tuple[float, float] | None:
        value = leaders_value(path)
        if value is None or value[0] not in ("str", "enum", "object", "bool", "int"):
            return None
        if (
            min(shares(path, leading.values())) < MOSTLY
            or max(shares(path, following.values()), default=1) > 0.5
        ):
            return None
        says_leader = "lead" in str(value[1]).lower()
        if not (has_stepped_down or says_leader or _likeness("is_leader", path)):
            return None
        values = {look.values.get(path) for look in looks}
        return says_leader, len(values) == len(("follower", "candidate", "leader"))

    role = _best("is_leader", paths, score)
    return None if role is None else _comparison(role, *leaders_value(role))


def _comparison(path: str, kind: str, value: Any) -> str:
    if kind == "bool":
        return f"bool({path})" if value else f"not {path}"
    literal = str(value) if type(value) is int else quoted(str(value))
    if kind == "enum":
        return f"{path}.name == {literal}"
    return f"type({path}).__name__ == {literal}" if kind == "object" else f"{path} == {literal}"


def _as_log(path: str, run: WatchedRun) -> tuple[float, float] | None:
    """The log gets each command once, before it is committed, and on several servers."""
    looks = [look for look in run.looks if path in look.values]
    holders = {look.server for look in looks if _commands(look, path)}
    if len(holders) < 2 or any(_length(look, path) is None for look in looks):
        return None
    if any(look.values[path][0] == "table" for look in looks):
        return None
    first_leader = next((look.server for look in looks if look.occasion == "append"), None)
    lists = [_commands(look, path) for look in looks if look.server == first_leader]
    before_cut = [commands for commands in lists if all(command < UNCOMMITTED for command in commands)]
    if not lists or any(len(set(commands)) < len(commands) for commands in before_cut):
        return None
    has_uncommitted = any(UNCOMMITTED in commands for commands in lists)
    if not (has_uncommitted or _likeness("log", path) == 2):
        return None
    most_commands = max(len(set(commands)) for commands in lists)
    is_list = looks[0].values[path][0] == "list"
    return has_uncommitted + most_commands + len(holders), is_list


def _as_commit_index(path: str, log: str, run: WatchedRun) -> tuple[float, float] | None:
    """The commit index is in a leader's requests, and stands still while it is cut off. A follower has it, too."""
    looks, cut_ns = run.looks, run.cut_ns or 0
    appends = [look for look in looks if look.occasion == "append" and look.commit is not None]
    if len({look.commit for look in appends}) < 2 or not _is_number(path, looks):
        return None
    first_leader = appends[0].server
    # What it has made during the cut may leave only afterwards, with an old commit index.
    appends = [look for look in appends if look.server != first_leader or not 0 < cut_ns < look.at_ns]
    agreements = [_number(look, path) == look.commit for look in appends]
    if not agreements or mean(agreements) < MOSTLY:
        return None
    around_cut = {
        _number(look, path)
        for look in looks
        if look.server == first_leader and -SETTLED_NS < look.at_ns - cut_ns < CUT_OFF_NS
    }
    stands_still = len(around_cut) == 1
    # The index of the last entry is in most requests, too. Only its name tells it from a commit index with a bug.
    if (not stands_still or _follows_length(path, log, looks)) and not _likeness("commit_index", path):
        return None
    return _changing_servers(path, looks) + stands_still, mean(agreements)


def _follows_length(path: str, log: str, looks: list[Look]) -> bool:
    offsets = {
        (_length(look, log) or 0) - (_number(look, path) or 0)
        for look in looks
        if path in look.values and log in look.values
    }
    return len(offsets) == 1


def _counted_from_start(commit: str, log: str, run: WatchedRun) -> str | None:
    """A test takes all of a new log for committed. Return an expression for which that is true, if one is known."""
    looks = [look for look in run.looks if commit in look.values and log in look.values]
    before_cut = [look for look in looks if look.occasion == "append" and look.at_ns < (run.cut_ns or 0)]
    if not before_cut:
        return None
    first_offset, settled_offset = (
        (_length(look, log) or 0) - (_number(look, commit) or 0) for look in (looks[0], before_cut[-1])
    )
    if first_offset == settled_offset:
        return commit
    if first_offset > settled_offset:  # it begins below the placeholder of the log
        return f"max({commit}, {(_length(looks[0], log) or 0) - settled_offset})"
    return None
