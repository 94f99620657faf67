"""``raftkit perf`` on real Rafts, against arithmetic and against the paper."""

import json
import re
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.model.metrics import METRICS

ROOT = Path(__file__).parents[3]
REFERENCE = (ROOT / "impls/reference/raft.py").read_text()
CODE = re.compile(r"^```(\w*)\n(.*?)^```", re.DOTALL | re.MULTILINE)
TIMEOUTS = "ELECTION_TIMEOUT_SECONDS = (0.5, 0.8)"
SENDS_AT_ONCE = """            for peer in self._others:
                if not self._is_busy[peer]:
                    self._send_entries(peer)
"""


def edited(old, new, source=REFERENCE):
    assert source.count(old) == 1
    return source.replace(old, new)


NEEDS_ALL_VOTES = """
import reference


class Raft(reference.Raft):
    def _on_vote(self, voter, args, reply):
        if reply is not None and reply.vote_granted:
            self.granted = getattr(self, "granted", {})
            replies = self.granted.setdefault(args.term, {})
            replies[voter] = reply
            if len(replies) == 4:
                for voter, reply in replies.items():
                    super()._on_vote(voter, args, reply)
"""


def perf(folder, arguments, code=0):
    done = run_raftkit("perf", *shlex.split(arguments), "--json", "report.json", cwd=folder)
    assert done.returncode == code, done.stdout + done.stderr
    return json.loads((folder / "report.json").read_text()), done.stdout


def medians(result):
    return {metric: figures["median"] for metric, figures in result["metrics"].items()}


def commit_everything(folder):
    git = ["git", "-c", "user.name=test", "-c", "user.email=test@example.org"]
    for arguments in (["init"], ["add", "."], ["commit", "-m", "Begin"]):
        subprocess.run([*git, *arguments], cwd=folder, check=True, capture_output=True)


@pytest.mark.slow
def test_a_change_is_compared_with_the_last_commit(tmp_path):
    name = "<b>$x$.py"
    (tmp_path / name).write_text(REFERENCE)
    commit_everything(tmp_path)
    (tmp_path / name).write_text(edited(SENDS_AT_ONCE, ""))
    versions = f"--impl '{name}' --against 'HEAD:{name}'"
    report, screen = perf(tmp_path, f"TestLatencyPerf {versions} --latency 10ms --seed 1 -n 9")

    new, old = report["results"]
    assert (new["implementation"], old["implementation"]) == (name, f"HEAD:{name}")
    assert 20 <= medians(old)["commit_latency"] <= 23
    assert medians(new)["commit_latency"] > 45
    assert medians(old)["idle_rpcs"] == pytest.approx(2 / 0.11, rel=0.03)
    assert {metric: change["verdict"] for metric, change in report["comparison"].items()} == {
        "commit_latency": "worse",
        "idle_rpcs": None,
    }
    assert re.search(r"^commit_latency .* worse$", screen, re.MULTILINE)

    page = Path(report["page"]).read_text()
    assert page.count("<svg") == 2
    assert name not in page
    assert "&lt;b&gt;$x$.py" in page
    assert not re.search(r'<script|(src|href)="(?!#|data:)', page)
    assert not list(Path(report["page"]).parent.rglob("trace.jsonl"))


@pytest.mark.nightly
def test_a_raft_that_breaks_a_rule_gets_no_figures(tmp_path):
    mutant = ROOT / "impls/mutants/commits_alone.py"
    report, screen = perf(
        tmp_path, f"TestLoadPerf --impl {mutant} --against reference --seeds 1 --latency 2..4ms", 1
    )
    (result,) = report["results"]
    assert (report["verdict"], result["metrics"], report["page"]) == ("failed", {}, None)
    assert "throughput" not in screen

    # The line repeats the very run, with its latency.
    (group,) = result["groups"]
    first_trace = Path(result["folder"], group["folders"][0], "trace.jsonl").read_bytes()
    assert run_raftkit(*shlex.split(group["repeat"])[1:], cwd=tmp_path).returncode == 1
    assert (tmp_path / ".raftkit/runs/last/TestLoadPerf-1/trace.jsonl").read_bytes() == first_trace


@pytest.mark.slow
def test_a_failure_of_the_other_version_is_reported_as_its_own(tmp_path):
    mutant = ROOT / "impls/mutants/commits_alone.py"
    report, screen = perf(tmp_path, f"TestLoadPerf --impl reference --against {mutant} --seeds 1", 1)
    assert [result["verdict"] for result in report["results"]] == ["passed", "failed"]
    assert (report["comparison"], report["results"][1]["metrics"]) == ({}, {})
    assert str(mutant) in screen.splitlines()[-1]
    assert run_raftkit("why", cwd=tmp_path).returncode == 0
    assert "commits_alone" not in run_raftkit("test", "--last-failed", cwd=tmp_path).stdout


@pytest.mark.nightly
def test_a_failover_that_never_finishes_is_counted(tmp_path):
    (tmp_path / "reference.py").write_text(REFERENCE)
    (tmp_path / "all_votes.py").write_text(NEEDS_ALL_VOTES)
    report, screen = perf(tmp_path, "TestFailoverPerf --impl all_votes.py --seeds 1..2")
    never = {"median": None, "p99": None, "max": None, "count": 2, "unfinished": 2}
    assert report["results"][0]["metrics"] == {"failover": never}
    assert "2 of 2 failovers never finished" in screen


@pytest.mark.nightly
def test_a_raft_that_commits_nothing_does_not_pass(tmp_path):
    report, _ = perf(tmp_path, "TestLatencyPerf --impl skeleton --seeds 1", 3)
    (result,) = report["results"]
    assert result["metrics"]["commit_latency"]["unfinished"] == 1
    assert list(result["misfits"]) == ["TestLatencyPerf"]


@pytest.mark.nightly
def test_a_workload_that_does_not_fit_says_so(tmp_path):
    (tmp_path / "raft.py").write_text(f"# raftkit:missing saving\n{REFERENCE}")
    report, screen = perf(tmp_path, "TestFailoverPerf TestCatchUpPerf --seeds 1")
    (result,) = report["results"]
    assert (list(result["misfits"]), list(result["metrics"])) == (["TestFailoverPerf"], ["catch_up"])
    assert "TestFailoverPerf does not fit" in screen

    suite = "part: mine\ntests:\n  TestCalm: {servers: 3, measures: [failover], steps: [submit: 1]}\n"
    (tmp_path / "calm.yaml").write_text(suite)
    report, _ = perf(tmp_path, "calm.yaml --seeds 1", 5)
    assert (report["verdict"], list(report["results"][0]["misfits"])) == ("empty", ["TestCalm"])


@pytest.mark.nightly
@pytest.mark.parametrize("impl", ["impls/go/2022", "impls/apps/with_tcp", "impls/javascript/raft.js"])
def test_each_kind_of_implementation_gets_all_metrics(tmp_path, impl):
    if impl.endswith(".js") and not shutil.which("node"):
        pytest.skip("needs node")
    report, screen = perf(tmp_path, f"--impl {ROOT / impl} --latency 10ms --seeds 1..2")
    figures = medians(report["results"][0])
    assert list(figures) == list(METRICS)
    assert 20 <= figures["commit_latency"] <= (23 if "go" in impl else 130)
    assert len(screen.splitlines()) <= 24


@pytest.mark.nightly
def test_thread_switches_take_no_time_under_load(tmp_path):
    """Each command has its own threads here. At 10 µs for each switch, they would outweigh the network."""
    report, _ = perf(tmp_path, f"TestLoadPerf --impl {ROOT / 'bench/ordinary_raft.py'} --seeds 1")
    assert report["results"][0]["metrics"]["loaded_latency"]["max"] < 1.01


@pytest.mark.nightly
def test_failover_falls_with_more_random_timeouts_as_in_the_paper(tmp_path):
    failovers = []
    for longest, seeds in ((0.150, 1), (0.155, 10), (0.200, 10)):
        source = edited(TIMEOUTS, f"ELECTION_TIMEOUT_SECONDS = (0.15, {longest})")
        # As it is, a candidate looks at its timeout only with each heartbeat, which would hide these 5 ms.
        source = edited(
            "FOLLOWER else HEARTBEAT_SECONDS)", "FOLLOWER else min(rest, HEARTBEAT_SECONDS))", source
        )
        (tmp_path / "raft.py").write_text(
            edited("HEARTBEAT_SECONDS = 0.11", "HEARTBEAT_SECONDS = 0.075", source)
        )
        report, _ = perf(tmp_path, f"TestFailoverPerf --latency 5..10ms --seed 1 -n {seeds}")
        failovers.append(medians(report["results"][0])["failover"])
    assert failovers[0] is None  # nothing else is random enough to end a split vote
    assert failovers[1] > 2 * failovers[2]


@pytest.mark.nightly
def test_settings_give_the_raft_but_not_the_workloads(tmp_path):
    (tmp_path / "mine.py").write_text(REFERENCE)
    (tmp_path / "raftkit.toml").write_text('impl = "mine.py"\ntests = ["2A"]\nruns = 1\n')
    (result,) = perf(tmp_path, "--seed 1")[0]["results"]
    assert (result["implementation"], list(result["metrics"])) == ("mine.py", list(METRICS))

    (tmp_path / "raftkit.toml").write_text('tests = ["2A"]\n[perf]\ntests = ["TestCatchUpPerf"]\n')
    assert list(perf(tmp_path, "--impl mine.py --seeds 1")[0]["results"][0]["metrics"]) == ["catch_up"]


@pytest.mark.nightly
def test_a_wrong_revision_is_refused_at_once_and_stress_resumes_no_measurement(tmp_path):
    (tmp_path / "raft.py").write_text(REFERENCE)
    commit_everything(tmp_path)
    arguments = ["perf", "TestCatchUpPerf", "--seeds", "1", "-o", "out", "--against"]
    assert run_raftkit(*arguments, "nowhere:raft.py", cwd=tmp_path).returncode == 4
    assert not (tmp_path / "out").exists()
    assert run_raftkit(*arguments, "HEAD:raft.py", cwd=tmp_path).returncode == 0
    assert run_raftkit(*arguments, "HEAD:raft.py", cwd=tmp_path).returncode == 4
    assert (tmp_path / "out/against/journal.jsonl").exists()
    assert run_raftkit("stress", "--resume", "out", cwd=tmp_path).returncode == 4
    assert "no stress session" in run_raftkit("stress", "--resume", cwd=tmp_path).stderr


@pytest.mark.nightly
def test_the_workload_on_the_page_runs(tmp_path):
    blocks = CODE.findall((ROOT / "docs/reference/perf.md").read_text())
    (suite,) = [text for language, text in blocks if language == "yaml"]
    (tmp_path / "lossy.yaml").write_text(suite)
    report, _ = perf(tmp_path, "lossy.yaml --impl reference --seeds 1")
    assert report["results"][0]["metrics"]["commit_latency"]["count"] >= 50


@pytest.mark.nightly
def test_the_comparison_in_the_readme_is_what_the_command_prints(tmp_path):
    (example,) = [
        text for _, text in CODE.findall((ROOT / "README.md").read_text()) if "$ raftkit perf" in text
    ]
    command, *lines = example.splitlines()
    (tmp_path / "raft.py").write_text(REFERENCE)
    commit_everything(tmp_path)
    source = edited(TIMEOUTS, "ELECTION_TIMEOUT_SECONDS = (0.25, 0.4)")
    (tmp_path / "raft.py").write_text(edited(SENDS_AT_ONCE, "", source))
    printed = run_raftkit(*shlex.split(command)[2:], cwd=tmp_path).stdout.splitlines()
    assert [line for line in lines if line != "..." and line not in printed] == []
    assert len(printed) <= 24
