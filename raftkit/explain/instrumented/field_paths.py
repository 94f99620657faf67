"""The paths into a service's data, such as ``shards[3].values["x"]``."""

import re
from functools import lru_cache

_KEY = re.compile(r'\[".*?"\]|\[.*?\]', re.DOTALL)
_STEP = re.compile(rf"{_KEY.pattern}|\.?[^.\[]+", re.DOTALL)


def steps_of(path: str) -> list[str]:
    """Return ``shards``, ``[3]`` and ``.State`` for ``shards[3].State``."""
    return _STEP.findall(path)


def outer_paths(path: str) -> list[str]:
    """Return ``shards`` and ``shards[3]`` for ``shards[3].State``."""
    return [path[: step.end()] for step in _STEP.finditer(path)][:-1]


def is_within(path: str, outer: str) -> bool:
    """Whether a path is another one, or leads into it."""
    return path == outer or path.startswith((f"{outer}.", f"{outer}["))


def keys_in(path: str) -> list[str]:
    """Return the keys and positions of a path, in their brackets."""
    return _KEY.findall(path)


@lru_cache(maxsize=4096)
def pattern_of(path: str) -> str:
    """Return ``shards[].State`` for ``shards[3].State``."""
    return _KEY.sub("[]", path)


def paths_meant(paths: list[str], asked: str) -> list[str]:
    """Return the paths that begin with the steps that a user has typed, or else those that have them further on.

    ``[]`` stands for any key. Quotes may be missing, since the shell removes them.
    """
    wanted = [_plain(each) for each in steps_of(asked)]
    starts = {}
    for path in paths if wanted else ():
        steps = [_plain(each) for each in steps_of(path)]
        for start in reversed(range(len(steps) - len(wanted) + 1)):
            pairs = zip(wanted, steps[start:], strict=False)
            if all(one == step or (one == "[]" and step.startswith("[")) for one, step in pairs):
                starts[path] = start
    return [path for path, start in starts.items() if start == 0] or list(starts)


def _plain(step: str) -> str:
    return re.sub("[\"']", "", step) if step.startswith("[") else re.sub("[._]", "", step).lower()
