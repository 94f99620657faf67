"""From a seed to a scenario, and on to its suite: text that a person could have written, and can change.

Each part is drawn from a stream of its own: fixing one of them, as with ``--servers 5``, leaves the
others as they are. Nemeses are drawn as a *swarm* (Groce and others, "Swarm Testing", 2012): each seed
switches most of them off, since one fault can keep another from ever having an effect.

A *harsh* scenario has more nemeses, and their faults begin and end faster. It is asked for by an option, never by the
seed alone: a command that was printed before there were harsh scenarios must still draw what it drew.
"""

import shlex
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from random import Random
from textwrap import indent

import raftkit
from raftkit.model import CHAOS
from raftkit.sessions.chaos._scenario import (
    NEMESES,
    OPTIONAL_PARTS,
    SERVICES,
    WORKLOADS,
    ChaosOptions,
    DurationRange,
    FaultSpec,
    HarshSeeds,
    Scenario,
    WorkloadSpec,
)

SIZES = ((2, 1), (3, 6), (4, 3), (5, 6), (6, 2), (7, 2))
"""Sizes of clusters, with weights: odd ones are what people run, even ones have majorities of their own kind."""
HOW_MANY = ((1, 3), (2, 4), (3, 3), (4, 2))
"""How many nemeses are on, with weights."""
HOW_MANY_HARSH = ((2, 1), (3, 1), (4, 1), (5, 1))
HARSH_SPEED = 3
"""In a harsh scenario, faults and the pauses between them are so many times shorter."""
WEATHER_MS = (6_000, 12_000)
CALM_MS = (500, 2_000)
EVERY_MS = (100, 200, 500, 1_000)
TEST = "TestChaos"
"""The one test's name: it names the run's random streams, and is the same for every seed."""
_MODELS = {"kv": "register", "append": "list_append"}


def draw_suite(options: ChaosOptions, seed: int) -> str:
    """Draw a scenario, and write it as a suite of one test."""
    return suite_text(draw_scenario(options, seed), options.of_seed(seed))


def draw_scenario(options: ChaosOptions, seed: int) -> Scenario:
    """Draw what the options leave open."""
    options = options.of_seed(seed)
    servers = options.servers or _size(options, _stream(seed, "servers"))
    times = _stream(seed, "times")
    parts = tuple(
        part
        for part, share in OPTIONAL_PARTS.items()
        if part in options.parts and _stream(seed, f"part {part}").random() < share
    )
    return Scenario(
        seed=seed,
        servers=servers,
        service=options.service or _stream(seed, "service").choice(SERVICES),
        load=_load(options, _stream(seed, "load")),
        weather=_weather(options, seed, servers),
        weather_ms=times.randint(*WEATHER_MS) // 100 * 100,
        calm_ms=times.randint(*CALM_MS) // 100 * 100,
        is_harsh=options.harsh is HarshSeeds.ALL,
        parts=parts,
        voters=_stream(seed, "voters").randint(min(3, servers), servers) if "members" in parts else 0,
        every_ms=_stream(seed, "calls").choice(EVERY_MS) if parts else 0,
    )


def _size(options: ChaosOptions, random: Random) -> int:
    least = max((NEMESES[name].least for name in options.nemeses), default=0)
    return _weighted(random, [(size, weight) for size, weight in SIZES if size >= least])


def _load(options: ChaosOptions, random: Random) -> WorkloadSpec:
    drawn, clients, keys = random.choice([*WORKLOADS]), random.randint(1, 4), random.randint(1, 4)
    workload = options.workload or drawn
    if workload == "plain":
        clients = (clients + 1) // 2  # they do not pause, and two of them keep a cluster busy
    return WorkloadSpec(workload=workload, clients=clients, keys=keys)


def _weather(options: ChaosOptions, seed: int, servers: int) -> tuple[tuple[str, tuple[FaultSpec, ...]], ...]:
    how_many, speed = (HOW_MANY_HARSH, HARSH_SPEED) if options.harsh is HarshSeeds.ALL else (HOW_MANY, 1)
    on = options.nemeses or _swarm(_stream(seed, "swarm"), servers, options.without, how_many)
    return tuple(
        (
            name,
            tuple(_faster(fault, speed) for fault in nemesis.draw(_stream(seed, f"nemesis {name}"), servers)),
        )
        for name, nemesis in NEMESES.items()
        if name in on
    )


def _faster(fault: FaultSpec, speed: int) -> FaultSpec:
    def shorter(span: DurationRange | None) -> DurationRange | None:
        return span and DurationRange(span.low_ms // speed, span.high_ms // speed)

    return replace(fault, lasts=shorter(fault.lasts), pause=shorter(fault.pause))


def _swarm(
    random: Random, servers: int, without: Collection[str], how_many: Sequence[tuple[int, int]]
) -> list[str]:
    """Draw until there is one that may be on: seeds that drew none of the others keep their scenario."""
    known = [name for name, nemesis in NEMESES.items() if nemesis.least <= servers]
    on: list[str] = []
    while not on and not set(known) <= set(without):
        on = [name for name in random.sample(known, _weighted(random, how_many)) if name not in without]
    return on


def _weighted(random: Random, choices: Sequence[tuple[int, int]]) -> int:
    return random.choices([value for value, _ in choices], [weight for _, weight in choices])[0]


def _stream(seed: int, name: str) -> Random:
    return Random(f"{seed}/chaos/{name}")


def suite_text(scenario: Scenario, options: ChaosOptions) -> str:
    """Write a scenario down; ``options`` go into the command that draws it again."""
    return "".join(f"{line}\n" for line in _lines(scenario, options))


def _lines(scenario: Scenario, options: ChaosOptions) -> Iterator[str]:
    again = shlex.join(["raftkit", "chaos", "show", str(scenario.seed), *options.arguments()])
    on = [name for name, _ in scenario.weather]
    yield f"# Made by raftkit {raftkit.__version__}: {again}"
    yield f"# Run it with the same seed: raftkit test THIS_FILE --seed {scenario.seed} --impl ..."
    yield ""
    yield f"part: {CHAOS}"
    yield "title: a random scenario"
    yield "tests:"
    yield f"  {TEST}:"
    faults = (", ".join(on) or "no faults") + ("; harsh" if scenario.is_harsh else "")
    parts = f", with {', '.join(scenario.parts)}" if scenario.parts else ""
    yield f"    title: {scenario.load.workload} on {scenario.servers} servers{parts}; {faults}"
    yield f"    servers: {scenario.servers}"
    if scenario.voters:
        yield f"    voters: {list(range(scenario.voters))}"
    yield f"    service: {scenario.service}"
    if scenario.weather:
        yield "    must_bite: any"
        yield "    background:"
    for name, troubles in scenario.weather:
        yield f"      # {name}: {NEMESES[name].text}"
        yield from (f"      - {_trouble(trouble)}" for trouble in troubles)
    yield "    steps:"
    yield f"      # first part: {WORKLOADS[scenario.load.workload]}, while the faults above begin and end"
    yield from (f"      - {step}" for step in _fault_phase(scenario))
    yield "      # second part: all faults end and all servers run, so the cluster must soon work normally again"
    yield from (f"      - {step}" for step in _recovery_phase(scenario))
    if scenario.is_harsh:
        yield "    slow_places: true"
    yield f"    seeds: [{scenario.seed}]"


def _trouble(trouble: FaultSpec) -> str:
    fields = [f"{name}: {value}" for name, value in trouble.fields]
    fields += [f"for: {_span(trouble.lasts)}"] if trouble.lasts else []
    pause = f", pause: {_span(trouble.pause)}" if trouble.pause else ""
    return f"{{{trouble.step}: {{{', '.join(fields)}}}{pause}}}"


def _fault_phase(scenario: Scenario) -> Iterator[str]:
    yield _begin(scenario.load, has_reads="reads" in scenario.parts)
    if not scenario.parts:
        yield f"sleep: {_time(scenario.weather_ms)}"
        return
    calls = {
        "reads": "read: each_alive",
        "members": "ask_random_change",
        "transfer": "chance: 20%\n  steps:\n"
        f"    - transfer_leadership: {{server: current_leader, to: 0..{scenario.servers - 1}}}",
    }
    steps = [f"sleep: 0ms..{_time(2 * scenario.every_ms)}", *(calls[part] for part in scenario.parts)]
    body = indent("\n".join(f"- {step}" for step in steps), " " * 10)
    yield f"repeat: {scenario.weather_ms // scenario.every_ms}\n        steps:\n{body}"


def _begin(load: WorkloadSpec, *, has_reads: bool) -> str:
    if load.workload == "plain":
        return f"start_clients: {{clients: {load.clients}}}"
    model = _MODELS[load.workload]
    gets = ", gets: read_index" if has_reads else ""
    return f"start_workload: {{model: {model}, clients: {load.clients}, keys: {load.keys}{gets}}}"


def _recovery_phase(scenario: Scenario) -> Iterator[str]:
    yield "heal"
    yield "restart: crashed"
    yield "check_liveness: {within: 5s}"
    yield f"sleep: {_time(scenario.calm_ms)}"
    if scenario.load.workload == "plain":
        yield "stop_clients: {save: acknowledged}"
        yield "agree: {command: random, servers: all, retry: true, save: last}"
        yield "check_log_holds: {commands: acknowledged, up_to: last}"
    else:
        yield "check_linearizable"
    if "reads" in scenario.parts:
        yield "check_reads"


def _span(span: DurationRange) -> str:
    if span.low_ms == span.high_ms:
        return _time(span.low_ms)
    return f"{_time(span.low_ms)}..{_time(span.high_ms)}"


def _time(ms: int) -> str:
    return f"{ms // 1000}s" if ms % 1000 == 0 else f"{ms}ms"
