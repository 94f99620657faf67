"""A scenario as a suite: text that a person could have written, and can change."""

import shlex
from collections.abc import Iterator
from textwrap import indent

import raftkit
from raftkit.model import CHAOS
from raftkit.sessions.chaos._fault_types import NEMESES
from raftkit.sessions.chaos._scenario import (
    WORKLOADS,
    ChaosOptions,
    DurationRange,
    FaultSpec,
    Scenario,
    WorkloadSpec,
)

TEST = "TestChaos"
"""The one test's name: it names the run's random streams, and is the same for every seed."""
_MODELS = {"kv": "register", "append": "list_append"}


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
