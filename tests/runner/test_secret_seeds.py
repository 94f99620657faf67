"""With a large seed, nothing that a world is told contains the seed."""

from pathlib import Path

import msgspec
import pytest

from raftkit.contract import locate
from raftkit.model import Limits, Result, RunMode, Verdict
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import RunRequest
from raftkit.runner.setup.secret_seeds import LEAST_SECRET_SEED, seed_for_servers, without_seed
from raftkit.suite import suites_dir
from raftkit.support.paths import impls_dir
from raftkit.worlds.sandbox import SpawnRequest
from raftkit.worlds.sandbox._zygote_client import Pipes, zygote_client

SECRET = 3141592653589793238


@pytest.mark.parametrize("name", [f"{LEAST_SECRET_SEED - 1}/Test", "learning"])
def test_a_seed_that_is_no_secret_stays_as_it_is(name: str) -> None:
    assert seed_for_servers(name) == name


def test_each_world_gets_another_hash_of_a_large_seed() -> None:
    seeds = {seed_for_servers(f"{LEAST_SECRET_SEED}/Test/server/{server}/1") for server in range(3)}
    assert len(seeds) == 3
    assert not any(str(LEAST_SECRET_SEED) in seed for seed in seeds)


def test_a_path_is_cut_only_where_it_names_a_secret_seed() -> None:
    assert without_seed(f"/out/traces/Test-{SECRET}/watched", SECRET) == "/out/traces"
    assert without_seed("/out/traces/Test-7", 7) == "/out/traces/Test-7"
    assert without_seed("", SECRET) == ""


@pytest.mark.slow
@pytest.mark.sandbox
def test_no_request_to_the_zygote_has_the_seed_and_isolation_keeps_the_run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    orders, spawn = [], zygote_client.spawn

    def note(order: SpawnRequest, files: None) -> Pipes:
        orders.append(order)
        return spawn(order, files)

    def run(*, isolate: bool) -> Result:
        return run_and_explain(
            RunRequest(
                suite=str(suites_dir() / "2C.yaml"),
                test="TestPersist12C",
                implementation=locate("reference", impls=impls_dir()).spec,
                seed=SECRET,
                limits=Limits(),
                trace_file=str(folder / "trace.jsonl"),
                mode=RunMode(isolate=isolate, apart=True),
            )
        )

    (folder := tmp_path / f"TestPersist12C-{SECRET}").mkdir()
    monkeypatch.setattr(zygote_client, "spawn", note)
    isolated = run(isolate=True)
    assert isolated.verdict is Verdict.PASSED
    assert isolated.trace_digest == run(isolate=False).trace_digest
    assert len(orders) > 3
    assert str(SECRET).encode() not in msgspec.json.encode(orders)
    assert all(str(tmp_path) in order.hidden for order in orders)
