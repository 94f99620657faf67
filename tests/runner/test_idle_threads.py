"""What threads tell where something did not happen in time: all sleep on, or those of one server have ended."""

import queue

import pytest

from raftkit.model import SECOND, Failure
from raftkit.model.evidence import IdleServers
from raftkit.runner.judging.diagnose import with_idle_threads
from raftkit.worlds import StuckThread


def thread(
    server: int, function: str = "ticker", wakes: float = -1, asked_ns: int = -1, began_ns: int = 0
) -> StuckThread:
    """A thread that runs a function, and wakes up at a second, or never by itself."""
    wakes_ns = int(wakes * SECOND) if wakes >= 0 else -1
    stack = f"raft.py:9 in {function}\n    wait()\n"
    return StuckThread(
        server, function, "its sleep to end", stack, asked_ns, began_ns=began_ns, wakes_ns=wakes_ns
    )


def found(threads: list[StuckThread], alive: list[int], now_ns: int) -> Failure:
    return with_idle_threads(Failure(kind="NoLeader", summary=""), threads, alive, now_ns)


def idle_threads(threads: list[StuckThread], alive: list[int], now_ns: int) -> str:
    failure = found(threads, alive, now_ns)
    assert bool(failure.details) == bool(failure.any_evidence.idle_servers)
    return failure.details


def missing_threads(threads: list[StuckThread], alive: list[int]) -> str:
    failure = found(threads, alive, 0)
    lines = [line for line in failure.details.splitlines() if "has no thread in" in line]
    assert bool(lines) == bool(failure.any_evidence.ended_threads)
    return "\n".join(lines)


def test_servers_that_all_sleep_for_long_are_told_with_the_first_to_wake() -> None:
    threads = [
        thread(0, wakes=600),
        thread(0, "report", wakes=700),
        thread(1, wakes=500),
        thread(1, "applier"),
    ]
    text = idle_threads(threads, [0, 1], 5 * SECOND)
    assert "server 0, thread 'ticker' waits for its sleep to end, until t=600.000s at the latest" in text
    assert "server 1, thread 'ticker' waits for its sleep to end, until t=500.000s at the latest" in text
    assert "report" not in text
    assert found(threads, [0, 1], 5 * SECOND).any_evidence.idle_servers == IdleServers(500 * SECOND)


def test_servers_without_a_timer_are_told() -> None:
    assert (
        idle_threads([thread(0), thread(1)], [0, 1], 0)
        == "no thread of a server sleeps or waits with a timeout"
    )


def test_a_world_that_does_not_know_its_timers_is_not_called_idle() -> None:
    failure = Failure(kind="NoLeader", summary="")
    assert with_idle_threads(failure, [thread(0), thread(1)], [0, 1], 0, knows_timers=False) == failure


def test_a_server_that_has_just_answered_tells_nothing() -> None:
    """The others do."""
    threads = [thread(0, wakes=600), thread(1, wakes=5)]
    assert "server 0, thread" in idle_threads(threads, [0, 1], 5 * SECOND)
    assert idle_threads(threads[1:], [1], 5 * SECOND) == ""


def test_coroutines_share_a_timer() -> None:
    """Which of them wakes up is not known."""
    text = idle_threads([thread(0, wakes=600), thread(0, "applier", wakes=600)], [0], 5 * SECOND)
    assert text == "server 0, thread 'event loop' waits for its first timer, until t=600.000s at the latest"


@pytest.mark.parametrize(
    "threads",
    [
        pytest.param([thread(0, wakes=600), thread(1, wakes=5.1)], id="one-wakes-up-soon"),
        pytest.param([thread(0, wakes=600)], id="one-has-no-threads"),
        pytest.param([thread(0, wakes=600), thread(1, wakes=600, asked_ns=1)], id="one-handles-a-request"),
    ],
)
def test_servers_that_may_go_on_are_not_told(threads: list[StuckThread]) -> None:
    assert idle_threads(threads, [0, 1], 5 * SECOND) == ""


@pytest.mark.parametrize(
    ("servers", "told"),
    [
        pytest.param(
            [0, 1],
            "server 2 has no thread in applier and ticker, but all other servers have one",
            id="in-one",
        ),
        pytest.param([0], "", id="in-two"),
        pytest.param([0, 1, 2], "", id="in-none"),
    ],
)
def test_functions_that_run_everywhere_but_in_one_server_are_told(servers: list[int], told: str) -> None:
    threads = [thread(server, function) for server in servers for function in ("ticker", "applier")]
    assert missing_threads([*threads, thread(2, "ping", asked_ns=1)], [0, 1, 2]) == told


def test_calls_that_only_one_server_has_ended_are_not_told() -> None:
    """They began later than their server."""
    calls = [thread(server, "run_call", began_ns=5 * SECOND) for server in (0, 1)]
    assert missing_threads([thread(0), thread(1), thread(2), *calls], [0, 1, 2]) == ""


def test_where_a_thread_of_an_adapter_waits_is_not_its_function() -> None:
    """One server applies something at that moment, and does not wait in the queue."""
    waiting = [
        StuckThread(server, "applies", "queue.get", f"{queue.__file__}:171 in get\n", began_ns=0)
        for server in (0, 1)
    ]
    assert missing_threads([thread(0), thread(1), thread(2), *waiting], [0, 1, 2]) == ""
