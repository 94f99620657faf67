"""Reads what a command has shown, as a user or a CI system would, and yields where it differs from the model."""

import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any
from xml.etree.ElementTree import Element

from endings_model import Exit, Outcome, Outcomes, Run

Comparison = tuple[str, object, object]
"""What is compared, what is shown, and what is right."""

ON_SCREEN = {
    Exit.PASSED: "PASS",
    Exit.FAILED: "FAIL",
    Exit.INTERRUPTED: "INTERRUPTED",
    Exit.NO_VERDICT: "INCONCLUSIVE",
    Exit.NOTHING: "NOTHING RUN",
}
IN_REPORTS = {
    Exit.PASSED: "passed",
    Exit.FAILED: "failed",
    Exit.INTERRUPTED: "interrupted",
    Exit.NO_VERDICT: "inconclusive",
    Exit.NOTHING: "empty",
}
FINDING = "(?:safety violation|unconfirmed finding)"
JUNIT_TAGS = {"failure": Outcome.FAILED, "error": Outcome.INCONCLUSIVE, "skipped": Outcome.NOT_RUN}
JSON_VERDICTS = {
    "passed": Outcome.PASSED,
    "not_run": Outcome.NOT_RUN,
    "not_applicable": Outcome.NOT_APPLICABLE,
    **dict.fromkeys(("vacuous", "error"), Outcome.INCONCLUSIVE),
    **dict.fromkeys(("failed", "timed_out", "crashed"), Outcome.FAILED),
}


def junit_runs(suite: Element, only_seed: int) -> Iterator[tuple[Run, Outcome]]:
    """JUnit is the one output that lists each run of each command."""
    for case in suite.iter("testcase"):
        if name := re.fullmatch(r"(Test\w+)(?:\[(\d+)\])?", case.get("name", "")):
            outcome = next((_junit_outcome(each) for each in case if each.tag in JUNIT_TAGS), Outcome.PASSED)
            yield (name[1], int(name[2] or only_seed)), outcome


def _junit_outcome(element: Element) -> Outcome:
    message = element.get("message", "")
    if element.tag != "skipped" or message.startswith("not run"):
        return JUNIT_TAGS[element.tag]
    return Outcome.EXCUSED if message.startswith("injected pauses") else Outcome.NOT_APPLICABLE


def json_runs(report: dict[str, Any]) -> Outcomes:
    """Of ``test`` and ``gotest``."""
    return {
        (row["id"], row["seed"]): Outcome.EXCUSED
        if row.get("failure", {}).get("kind") == "Inconclusive"
        else JSON_VERDICTS[row["verdict"]]
        for row in report["tests"]
    }


@dataclass(frozen=True)
class Ending:
    """An ending that the model allows. Every output must show it."""

    code: Exit
    outcomes: Outcomes
    findings: int

    @property
    def word(self) -> str:
        return ON_SCREEN[self.code]

    @property
    def counts(self) -> dict[str, int]:
        counts = {each.value: list(self.outcomes.values()).count(each) for each in Outcome}
        counts["inconclusive"] += counts.pop("excused")
        return counts

    @property
    def made(self) -> Outcomes:
        return {run: outcome for run, outcome in self.outcomes.items() if outcome is not Outcome.NOT_RUN}

    def compare_last_line(self, screen: str) -> Iterator[Comparison]:
        """``FAIL  3 passed, 1 failed  idle.py``; a batch has ``4 runs`` in the place of ``3 passed``."""
        word, numbers, *_ = f"{screen.splitlines()[-1]}  ".split("  ")
        shown = Counter(
            {name.replace(" ", "_"): int(n) for n, name in re.findall(r"(\d+) ([a-z ]+)", numbers)}
        )
        if runs := shown["run"] + shown["runs"]:
            shown["passed"] = runs - shown["failed"] - shown["inconclusive"] - shown["not_applicable"]
        yield "the last line's verdict", word, self.word
        findings = sum(map(int, re.findall(rf"(\d+) {FINDING}", numbers)))
        yield "the last line's findings", findings, self.findings
        yield "the last line's counts", {name: shown[name] for name in self.counts}, self.counts

    def compare_json(self, report: dict[str, Any]) -> Iterator[Comparison]:
        yield "JSON's verdict", report["verdict"], IN_REPORTS[self.code]
        yield "JSON's counts", report.get("counts"), self.counts
        yield "JSON's not_run", report["not_run"], self.counts["not_run"]
        if "tests_not_run" in report:
            never = {test for test, _ in self.outcomes} - {test for test, _ in self.made}
            yield "JSON's tests_not_run", set(report["tests_not_run"]), never
        if "all" in report:  # stress and chaos have a row for each test, and the others one for each run
            for row in report["tests"]:
                own = Counter(outcome for (test, _), outcome in self.made.items() if test == row["test"])
                shown = row["runs"], row["passed"], row["failed"]
                yield "JSON's row of a test", shown, (own.total(), own[Outcome.PASSED], own[Outcome.FAILED])
        else:
            runs = json_runs(report)
            yield "JSON's runs", dict.fromkeys(self.outcomes, Outcome.NOT_RUN) | runs, self.outcomes

    def compare_junit(self, suite: Element) -> Iterator[Comparison]:
        tags = Counter(each.tag for each in suite.iter())
        yield "whether JUnit is green", not (tags["failure"] or tags["error"]), self.code is Exit.PASSED
        totals = [int(suite.get(name, 0)) for name in ("tests", "failures", "errors", "skipped")]
        yield "JUnit's totals", totals, [tags[name] for name in ("testcase", *JUNIT_TAGS)]
        cases = [case for case in suite.iter("testcase") if case.get("name", "").startswith("Test")]
        yield (
            "JUnit's findings",
            len(re.findall(f"(?m)^ *{FINDING}: ", "".join(suite.itertext()))),
            self.findings,
        )
        yield "JUnit's number of cases", len(cases), len(self.outcomes)
        yield (
            "JUnit's elements without a time",
            [each.tag for each in (suite, *cases) if not each.get("time")],
            [],
        )
        shown = {each.get("name"): each.get("value") for each in suite.iter("property")}
        right = {"verdict": IN_REPORTS[self.code]} | {name: str(n) for name, n in self.counts.items()}
        yield "JUnit's properties", {name: shown.get(name) for name in right}, right

    def compare_annotations(self, stderr: str) -> Iterator[Comparison]:
        yield "GitHub's findings", len(re.findall(rf"(?m)^::\w+ [^:]*title={FINDING}", stderr)), self.findings
        if self.code in (Exit.PASSED, Exit.FAILED):
            yield "whether GitHub shows an error", "::error " in stderr, self.code is Exit.FAILED

    def compare_listing(self, listing: str, name: str) -> Iterator[Comparison]:
        row = re.search(rf"^{re.escape(name)} .*?:\d\d +(\S.*?) +(\d+)/(\d+)", listing, re.MULTILINE)
        right = self.word, str(self.counts["passed"]), str(len(self.outcomes) - self.counts["not_applicable"])
        yield "the row in `raftkit runs`", row and row.groups(), right


@dataclass(frozen=True)
class Advice:
    """A failure on the screen, and the arguments of the commands below it; ``why`` is empty if none is advised."""

    kind: str
    repeat: str
    why: str

    def compare_why(self, screen: str) -> Iterator[Comparison]:
        shown = [(each.kind, each.runs) for each in advice_on(screen)]
        yield "the failure that `why` opens", shown, [(self.kind, self.runs)]

    def compare_repeat(self, screen: str) -> Iterator[Comparison]:
        yield (
            "whether `repeat` fails in the same way",
            self.kind in {each.kind for each in advice_on(screen)},
            True,
        )

    @property
    def runs(self) -> list[str]:
        """The tests and the seed of ``repeat``. Its paths depend on the folder."""
        return re.findall(r"\bTest[A-Z]\b|--seeds? \d+", self.repeat)


def advice_on(screen: str) -> Iterator[Advice]:
    """A failure begins with a line such as ``CheckFailed: ...`` or ``2 ×  CheckFailed at ...``."""
    # A wrong step has no such line below the sentence of its finding.
    screen = re.sub(rf"(?m)^{FINDING}: (?=.* passed, but)", "WrongStep: ", screen)
    _, *parts = re.split(r"^(?:\d+ ×  )?([A-Z][a-z]\w+)(?::| at | in )", screen, flags=re.MULTILINE)
    for kind, rows in zip(parts[::2], parts[1::2], strict=True):
        if repeat := re.search(r"^ +repeat +.*?raftkit ((?:test|gotest|chaos) .*)", rows, re.MULTILINE):
            why = re.search(r"raftkit (why[^`\n]*)", rows)
            yield Advice(kind, repeat[1], why[1] if why else "")
