"""In a container, the available memory is its limit less what the kernel cannot free."""

import sys

import pytest

from raftkit.support import machine_faults


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has cgroups")
@pytest.mark.parametrize(
    ("limit_file", "counters", "available"),
    [
        ("memory.max", "anon 300\nfile 600\n", 700),
        ("memory.limit_in_bytes", "cache 600\nrss 200\n", 800),
        ("memory.max", "anon 1200\n", 0),
        ("memory.max", "", 1000),
    ],
)
def test_the_file_cache_counts_as_free(tmp_path, monkeypatch, limit_file, counters, available):
    (tmp_path / limit_file).write_text("1000\n")
    (tmp_path / "memory.stat").write_text(counters)
    monkeypatch.setattr(machine_faults, "CONTAINER_LIMITS", (str(tmp_path / limit_file),))
    assert machine_faults.available_memory_bytes() == available
