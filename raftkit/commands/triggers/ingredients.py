"""The ingredients of a storm: what each is called, whether the course's tests have it, and how to take it out.

"The course's tests" are those of Raft and of the key/value service above it. The latter add partitions in which both
sides keep running, seven busy servers, and snapshots at any index.

Where the course has something similar, that takes an ingredient's place: a link that loses all replies then loses some.
Otherwise a defect that needs any lost reply would seem to need such a link.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import TypeAlias

from raftkit.commands.shrink.size import constant, servers_of
from raftkit.commands.shrink.suite_tree import STEP_LISTS, Tree, nodes, put, test_path, the_test, without
from raftkit.model import SECOND
from raftkit.suite.expressions import Duration
from raftkit.suite.yaml_document import BOOLEANS

Edit: TypeAlias = Callable[[Tree, int], Tree]
"""Returns a suite of one test without something, for a run with this seed. A suite that lacks it stays equal."""
Fields: TypeAlias = dict[str, Tree]

COURSE_SIZES = (3, 5, 7)
COURSE_LOSS = "10%"
LONG_OUTAGE_NS, SHORT_OUTAGE = 20 * SECOND, "5s"
NO_STEP: Tree = {"sleep": "1ms"}
"""Takes the place of a fault among steps, because a list of steps must not be empty."""
SHORT_FORMS = {"partition": "shape", "restart": "servers", "call": "kind"}
"""The field that ``partition: bridge`` sets. Other faults' short forms do not matter here."""


@dataclass(frozen=True, slots=True)
class Ingredient:
    """One thing that a test does to a cluster.

    Attributes:
        words: They follow "It needs". ``{thread}`` stands for the language's word, and ``{servers}`` for their number.
        edits: Together, they take it out.
        instead: What the course's tests have in its place, if that is worth saying.
    """

    words: str
    edits: tuple[Edit, ...]
    is_in_course: bool = False
    instead: str = ""


def take_out(ingredients: Iterable[Ingredient], tree: Tree, seed: int) -> Tree:
    """Return the suite without these ingredients, for a run with this seed."""
    for edit in (edit for ingredient in ingredients for edit in ingredient.edits):
        tree = edit(tree, seed)
    return tree


def ingredients_of(tree: Tree) -> list[Ingredient]:
    """Return those that a suite of one test has."""
    return [each for each in INGREDIENTS if take_out([each], tree, 0) != tree]


# -- Edits


def _faults(name: str, change: Callable[[Fields], Fields | None] = lambda _: None) -> Edit:
    """Change each fault of this name, in the background and among the steps. Where that gives None, remove it."""

    def edit(tree: Tree, _seed: int) -> Tree:
        # From the end, so that a removal moves no fault that is still to come.
        for path, node in reversed([*nodes(tree)]):
            is_listed = len(path) > 1 and path[-2] in (*STEP_LISTS, "background")
            if not (is_listed and isinstance(node, dict) and name in node):
                continue
            value = node[name]
            fields: Fields = value if isinstance(value, dict) else {SHORT_FORMS.get(name, ""): value}
            if (changed := change(fields)) is None:
                tree = without(tree, path) if path[-2] == "background" else put(tree, path, NO_STEP)
            elif changed != fields:
                tree = put(tree, (*path, name), changed)
        is_empty = the_test(tree).get("background") == []
        return without(tree, (*test_path(tree), "background")) if is_empty else tree

    return edit


def _field(name: str, is_on: Callable[[Tree], bool] = lambda _: True) -> Edit:
    """Remove a field of the test, if its value switches the ingredient on."""

    def edit(tree: Tree, _seed: int) -> Tree:
        test = the_test(tree)
        return without(tree, (*test_path(tree), name)) if name in test and is_on(test[name]) else tree

    return edit


def _servers(applies: Callable[[int], bool], sizes: Callable[[int], list[int]]) -> Edit:
    """Change the size of the cluster; seeds take turns among the new sizes. A test with ``voters`` keeps its size."""

    def edit(tree: Tree, seed: int) -> Tree:
        servers = servers_of(tree)
        if "voters" in the_test(tree) or not applies(servers):
            return tree
        others = sizes(servers)
        return put(tree, (*test_path(tree), "servers"), str(others[seed % len(others)]))

    return edit


def _nearest_sizes(servers: int) -> list[int]:
    least = min(abs(size - servers) for size in COURSE_SIZES)
    return [size for size in COURSE_SIZES if abs(size - servers) == least]


def _slow_service(tree: Tree, _seed: int) -> Tree:
    """``staggered`` takes the same snapshots as ``slow``."""
    is_slow = the_test(tree).get("service") == "slow"
    return put(tree, (*test_path(tree), "service"), "staggered") if is_slow else tree


def _long_outages(tree: Tree, _seed: int) -> Tree:
    for path, node in nodes(tree):
        is_length = path[-1:] in (("sleep",), ("for",)) or path[-2:-1] == ("with",)
        value = constant(node, servers_of(tree)) if is_length else None
        if isinstance(value, Duration) and value.ns >= LONG_OUTAGE_NS:
            tree = put(tree, path, SHORT_OUTAGE)
    return tree


def _large_commands(tree: Tree, _seed: int) -> Tree:
    for path, node in nodes(tree):
        if path[-1:] == ("command",) and str(node).startswith("random_string("):
            tree = put(tree, path, "random")
    return tree


def _only_late_replies(delay: Fields) -> Fields | None:
    is_for_requests = BOOLEANS.get(str(delay.get("reply", ""))) is False or "times_out" in delay
    return None if is_for_requests else {**delay, "reply": "true"}


def _only_late_requests(delay: Fields) -> Fields | None:
    if "times_out" in delay:
        return delay
    return None if BOOLEANS.get(str(delay.get("reply", ""))) else {**delay, "reply": "false"}


def _is_on_one_link(drop: Fields) -> bool:
    """Whether it loses all that goes in one direction, as ``drop: {from: leader + 1, reply: false}`` does."""
    return "chance" not in drop and "count" not in drop and ("from" in drop or "to" in drop)


def _in_both_directions(partition: Fields) -> Fields:
    return {name: value for name, value in partition.items() if name != "lost" or value == "both"}


def _without_overlap(partition: Fields) -> Fields:
    return {**partition, "shape": "isolate"} if partition.get("shape") in ("bridge", "ring") else partition


# -- The table

SLOW_THREAD = Ingredient(
    "a slow {thread}",
    (
        _field("slow_places", lambda value: BOOLEANS.get(str(value), False)),
        _field("handlers", lambda value: value == "slow"),
    ),
    is_in_course=True,  # on a busy machine, such as a grader's
)
INGREDIENTS = (
    Ingredient(
        "an even number of servers",
        (_servers(lambda servers: servers % 2 == 0, _nearest_sizes),),
        instead="3, 5 or 7",
    ),
    Ingredient(
        "a single server", (_servers(lambda servers: servers == 1, _nearest_sizes),), instead="3, 5 or 7"
    ),
    Ingredient("more than 7 servers", (_servers(lambda servers: servers > 7, _nearest_sizes),)),
    Ingredient("duplicate messages", (_faults("duplicate"),)),
    # The course's network holds a request back for 26 ms at most, and a reply for up to 2.2 s.
    Ingredient("very late requests", (_faults("delay", _only_late_replies),)),
    Ingredient(
        "one-way links",
        (
            _faults("partition", _in_both_directions),
            _faults("drop", lambda drop: {**drop, "chance": COURSE_LOSS} if _is_on_one_link(drop) else drop),
            _faults("cut"),
        ),
    ),
    Ingredient("partial partitions", (_faults("partition", _without_overlap),)),
    Ingredient(
        "a clerk that reaches no server",
        (_faults("limit_clerk", lambda limit: limit if limit.get("to") != [] else None),),
    ),
    Ingredient(
        "refused calls", (_faults("call", lambda call: call if call.get("kind") != "refused" else None),)
    ),
    Ingredient("paused servers", (_faults("freeze"),)),
    Ingredient("a stalled service", (_faults("stall"), _slow_service)),
    Ingredient("disk errors", (_faults("disk_error"), _faults("unreadable_snapshot"))),
    Ingredient("lost disks", (_faults("wipe"), _faults("replace_disk"))),
    Ingredient("wrong clocks", (_faults("clock"),)),
    Ingredient("a very long outage", (_long_outages,)),
    Ingredient("commands of very different sizes", (_large_commands,)),
    Ingredient("snapshots of very different sizes", (_field("largest_snapshot"),)),
    Ingredient(
        "crashes",
        (
            _faults("crash"),
            _faults("down"),
            _faults("restart", lambda restart: restart if restart.get("servers") == "crashed" else None),
        ),
        is_in_course=True,
    ),
    Ingredient(
        "partitions", (_faults("partition"), _faults("disconnect"), _faults("limit_clerk")), is_in_course=True
    ),
    Ingredient(
        "lost messages",
        (
            _faults("drop", lambda drop: drop if _is_on_one_link(drop) else None),
            _faults("network"),
            _field("network", lambda value: value == "unreliable"),
        ),
        is_in_course=True,
    ),
    Ingredient("late replies", (_faults("delay", _only_late_requests),), is_in_course=True),
    Ingredient(
        "snapshots",
        (
            _field("service", lambda value: value != "plain"),
            _field("snapshot_every", lambda value: value != "never"),
            _field("max_raft_state", lambda value: value != "-1"),
            _field("largest_snapshot"),
        ),
        is_in_course=True,
    ),
    Ingredient(
        "{servers} servers", (_servers(lambda servers: servers in (5, 7), lambda _: [3]),), is_in_course=True
    ),
    SLOW_THREAD,
)
"""In the order in which the search tries to do without them."""
