"""Finds why the snapshots of a sharded service are too large: two groups hold the same keys."""

from collections import Counter, defaultdict

from raftkit.explain.instrumented.field_paths import outer_paths
from raftkit.explain.instrumented.service._jobs import ServiceRun
from raftkit.model import MOST_FIELD_FACTS, FieldFact
from raftkit.support.text import pluralize
from raftkit.trace import OperationCalled, ServerCreated


def shared_tables(run: ServiceRun) -> tuple[FieldFact, ...]:
    """Return the tables whose keys another group holds as well at the end of a run, those with most such keys first.

    A key belongs to one group, so one of the two has not deleted its shard. The recording does not say which. Each
    pair is told once, from the server that holds more keys in all.
    """
    group_of, tables = run.history.group_of, _tables_at_end(run)
    totals = Counter(server for (_, server), keys in tables.items() for _ in keys)
    facts: dict[tuple[frozenset[str], frozenset[str]], FieldFact] = {}
    for path, server in sorted(tables, key=lambda each: (-totals[each[1]], each[1])):
        for (_, other), others in tables.items():
            shared, groups = (
                frozenset(tables[path, server] & others),
                frozenset(map(group_of, (server, other))),
            )
            if shared and len(groups) == 2:
                text = f"has {pluralize(len(shared), 'key')} that {group_of(other)} also has"
                facts.setdefault((shared, groups), FieldFact(server=server, name=path, text=text))
    largest = sorted(facts, key=lambda each: -len(each[0]))
    return tuple(facts[each] for each in largest[:MOST_FIELD_FACTS])


def _tables_at_end(run: ServiceRun) -> dict[tuple[str, int], set[str]]:
    """Return the clerks' keys that each map has, by its path and its server."""
    keys = {f'["{each.key}"]' for each in run.history.all(OperationCalled)}
    incarnations = {each.server: each.incarnation for each in run.history.all(ServerCreated)}
    tables = defaultdict(set)
    for (path, server), (*_, last) in run.writes.items():
        table = "".join(outer_paths(path)[-1:])
        is_present = last.turn.incarnation == incarnations.get(server) and last.text.startswith('"')
        if is_present and (key := path.removeprefix(table)) in keys:
            tables[table, server].add(key)
    return tables
