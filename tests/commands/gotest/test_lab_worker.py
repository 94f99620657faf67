"""The worker of a hunt."""

import gc
import weakref
from types import SimpleNamespace

from raftkit.sessions.gotest.lab_worker import TASKS_BETWEEN_COLLECTIONS, LabWorker


class Cycle:
    def __init__(self):
        self.itself = self


def test_a_long_hunt_frees_its_garbage_although_the_first_collection_is_put_off():
    garbage = weakref.WeakSet()
    worker = LabWorker(runs=SimpleNamespace(make=lambda task: garbage.add(Cycle())), spec=None)
    gc.disable()
    try:
        for _ in range(3 * TASKS_BETWEEN_COLLECTIONS):
            worker.make(None)
        assert 0 < len(garbage) <= TASKS_BETWEEN_COLLECTIONS
    finally:
        gc.enable()
