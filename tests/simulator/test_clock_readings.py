"""As on a real machine, two readings of a clock differ, and a wait lasts longer than was asked. Logging shifts none."""

import pytest

SET_UP = """
import asyncio, datetime, logging, queue, random, threading, time
from datetime import timedelta
"""
CLOCKS = {
    **{f"time.{name}": "seconds" for name in ("time", "monotonic", "perf_counter")},
    **{f"time.{name}_ns": "seconds * 1e9" for name in ("time", "monotonic", "perf_counter")},
    "datetime.datetime.now": "timedelta(seconds=seconds)",
    "asyncio.new_event_loop().time": "seconds",
}
"""Each with a number of seconds in its own unit."""
WAITS = [
    "time.sleep(seconds)",
    "threading.Event().wait(seconds)",
    "with (condition := threading.Condition()): condition.wait(seconds)",
    "with (lock := threading.Lock()): lock.acquire(timeout=seconds)",
]


@pytest.mark.parametrize("clock", CLOCKS)
def test_two_readings_differ(lab, clock):
    source = f"""
read = {clock}
readings = [read() for _ in range(100)]
print(readings == sorted(set(readings)))
"""
    assert lab.run(SET_UP + source) == "True\n"


@pytest.mark.parametrize("wait", WAITS)
@pytest.mark.parametrize(("clock", "span"), CLOCKS.items())
def test_a_wait_lasts_longer_than_was_asked(lab, clock, span, wait):
    """A random length is rounded to nanoseconds, and so are the readings to floats or to microseconds."""
    source = f"""
read, too_short = {clock}, 0
rounded = round if isinstance(read(), int) else lambda span: span
for seconds in [0.1, 0.3, *(random.uniform(0.1, 0.6) for _ in range(50))]:
    start = read()
    {wait}
    end = read()
    too_short += not (end - start > {span} and end > start + rounded({span}))
print(too_short)
"""
    assert lab.run(SET_UP + source) == "0\n"


def test_a_callback_of_asyncio_comes_later_than_was_asked(lab):
    source = """
async def main():
    loop, too_short = asyncio.get_running_loop(), 0
    for seconds in [0.1, 0.3, *(random.uniform(0.1, 0.6) for _ in range(50))]:
        start, called = loop.time(), loop.create_future()
        loop.call_later(seconds, lambda: called.set_result(loop.time()))
        too_short += not await called - start > seconds
    print(too_short)
asyncio.run(main())
"""
    assert lab.run(SET_UP + source) == "0\n"


UTIL = """
import time
START = time.time()

def dprint(text):
    passed = time.time() - START
    print(passed, text)
"""


def next_reading_after(lab, statement):
    source = f"""
def main():
    start = time.time_ns()
    {statement}
    taken = time.time_ns() - start
    print("\\ntaken", taken)
main()
"""
    return lab.run(SET_UP + source, util=UTIL).rpartition("taken ")[2]


@pytest.mark.parametrize(
    "statement",
    [
        "print(time.time(), time.monotonic(), datetime.datetime.now())",
        "print(1 / (time.time_ns() - start))",
        "logging.warning('%s', time.time())",
        "vars(logging)['warning']('a call that looks like no log statement')",
        "import util",
        "from util import dprint; dprint(time.time())",
    ],
)
def test_logging_shifts_no_reading(lab, statement):
    assert next_reading_after(lab, statement) == next_reading_after(lab, "pass")


def test_any_other_reading_shifts_the_next(lab):
    assert next_reading_after(lab, "noted = time.time()") != next_reading_after(lab, "pass")
