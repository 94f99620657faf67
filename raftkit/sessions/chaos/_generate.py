"""From a seed to a scenario.

Each part is drawn from a stream of its own: fixing one of them, as with ``--servers 5``, leaves the
others as they are. Nemeses are drawn as a *swarm* (Groce and others, "Swarm Testing", 2012): each seed
switches most of them off, since one fault can keep another from ever having an effect.

A *harsh* scenario has more nemeses, and their faults begin and end faster. It is asked for by an option, never by the
seed alone: a command that was printed before there were harsh scenarios must still draw what it drew.
"""

from collections.abc import Collection, Sequence
from dataclasses import replace
from random import Random

from raftkit.sessions.chaos._fault_types import NEMESES
from raftkit.sessions.chaos._scenario import (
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
from raftkit.sessions.chaos._to_yaml import suite_text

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
