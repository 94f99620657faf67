"""The paths into a service's data, and the limits of what is stored."""

from random import Random

import pytest

from raftkit.errors import NoSuchRun
from raftkit.explain.instrumented.field_changes import MOST_CHANGES, MOST_SERVICE_PATHS, paths_meant, steps_of
from raftkit.explain.instrumented.service._stored import ServiceRun, service_changes
from raftkit.invariants.recording.records import Changed, PathRead, Recording, Took, Turn
from raftkit.report.failure.field_listing import service_field_lines
from raftkit.trace import ServerCreated
from raftkit.trace.history import RunHistory
from raftkit.worlds.python.recorder._fields import ClassLayout
from raftkit.worlds.python.recorder._service import MOST_ELEMENTS, ServiceData

PATHS = ["shards[1].State", "shards[10].State", 'shards[1].kv["a.b"]', "config.Shards[1]"]


@pytest.mark.parametrize(
    ("asked", "positions"),
    [
        ("shards[1]", [0, 2]),
        ("shards[].state", [0, 1]),
        ("kv[a.b]", [2]),
        ("config", [3]),
        ("shard", []),
        ("", []),
    ],
)
def test_a_name_stands_for_all_paths_that_have_its_steps(asked, positions):
    assert paths_meant(PATHS, asked) == [PATHS[each] for each in positions]


def test_a_path_falls_into_its_steps_whatever_its_keys_contain():
    for seed in range(200):
        random = Random(seed)
        key = "".join(random.choices("a.[] \n", k=4))
        steps = ["top", *random.choices([".name", "[7]", f'["{key}"]'], k=4)]
        assert steps_of("".join(steps)) == steps, seed


def stored_after(commands):
    records = [Turn(0, 1, 1, 0), Took(1, False), Changed("state", "Pulling", ())]
    for index in range(2, commands + 2):
        records += [Took(index, False), PathRead("state"), Changed(f"seen[{index}]", True, ())]
    run = ServiceRun(Recording({}, [], records), RunHistory([ServerCreated(0, 0, 1, 0, 0)]))
    return service_changes(run, ["seen[2]"])


@pytest.mark.slow
def test_a_large_table_pushes_out_neither_other_fields_nor_those_of_the_report():
    stored = stored_after(MOST_CHANGES + 1)
    assert len(stored.names) == MOST_SERVICE_PATHS
    assert {"state", "seen[2]"} <= set(stored.names)
    assert "index 2:" in "".join(service_field_lines(stored, "state"))
    assert sum(len(each.idle) for each in stored.histories) == MOST_CHANGES
    assert "".join(service_field_lines(stored, "state")).count("omitted") == 2
    assert "omitted" not in "".join(service_field_lines(stored_after(3), "state"))


def test_a_wrong_name_gets_each_table_once():
    with pytest.raises(NoSuchRun) as refusal:
        service_field_lines(stored_after(3), "commitIndex")
    assert refusal.value.advice == "one of seen[], state"


def test_a_field_may_be_named_with_any_receiver():
    stored = stored_after(3)
    assert service_field_lines(stored, "server.state")[1:] == service_field_lines(stored, "state")[1:]


def test_python_data_is_followed_into_tables_up_to_their_limit():
    class Service:
        def __init__(self):
            self.itself, self.table = self, {(1, "a"): "x", 2: None}

    service, data = Service(), ServiceData(lambda kind: ClassLayout(kind, is_own=kind is Service))
    assert dict(data.scan(service)) == {'table[1 "a"]': '"x"', "table[2]": None, "table": "2 keys"}
    assert data.scan(service) == []
    del service.table[1, "a"]
    assert dict(data.scan(service)) == {'table[1 "a"]': "absent", "table": "1 key"}
    service.table.update(dict.fromkeys(range(MOST_ELEMENTS + 1)))
    assert dict(data.scan(service)) == {"table[2]": "not recorded", "table": "257 keys"}
