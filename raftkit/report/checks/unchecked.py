"""Sums up what the oracles could not judge. It is said once for many runs, because a pass says nothing about it.

For an app, it also says what raftkit reads of it, and so what a pass covers.
"""

import json
from collections import Counter
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from typing import Any

from raftkit.model import APP_PART_UNREAD, APP_UNDECODED, DroppedViolation, NotJudged, unknown_methods_text
from raftkit.report.checks.warning_summary import labelled_rows
from raftkit.support.text import listed, pluralize, sanitize_line

MOST_TOLD = 8
"""Different things seen instead; an implementation could say another one in every run."""
MOST_NAMED = 3
"""Checks in the warning about suspicions. One unread message can stand in the way of nine."""
MOST_ADVICE = 2


def suspicion_lines(suspicions: Collection[DroppedViolation]) -> list[str]:
    """Return the warning that checks were skipped at an apparent violation, and how to find out; mostly nothing."""
    if not suspicions:
        return []
    checks = sorted({each.check for each in suspicions})
    named = listed(checks) if len(checks) <= MOST_NAMED else pluralize(len(checks), "check")
    lines = labelled_rows("warning: ", f"raftkit skipped {named} at an apparent violation")
    for advice in sorted({each.to_find_out for each in suspicions})[:MOST_ADVICE]:
        lines += labelled_rows("  try     ", advice)
    return lines


@dataclass(slots=True)
class _Blind:
    """What follows from messages that were not understood; each in the order of coming, as a dict's keys."""

    wanted: dict[str, None] = field(default_factory=dict)
    oracles: dict[str, None] = field(default_factory=dict)
    missing: dict[str, None] = field(default_factory=dict)
    likely_names: dict[tuple[str, str], None] = field(default_factory=dict)
    wrong_types: dict[str, None] = field(default_factory=dict)
    methods: tuple[str, ...] = ()
    language: str = ""
    runs: int = 0

    @property
    def own_names(self) -> dict[str, str]:
        """The paper's name that each of the implementation's probably means.

        A declaration holds for all messages, so a name that means two things cannot be declared.
        """
        meanings = Counter(own for _, own in self.likely_names)
        return {own: papers for papers, own in self.likely_names if meanings[own] == 1}

    @property
    def type_advice(self) -> str:
        """What to convert. protobuf's ``MessageToDict``, for example, turns each int64 into a text."""
        return (
            f"convert these values in your messages: {'; '.join(self.wrong_types)}"
            if self.wrong_types
            else ""
        )

    @property
    def advice(self) -> str:
        """A line that the author can paste as it is; empty if raftkit has no guess for any name."""
        if not self.own_names:
            return ""
        return f"if raftkit guessed these names correctly, {self._declaration(self.own_names)}"

    @property
    def advice_without_guess(self) -> str:
        """How to declare the missing names for which raftkit has no guess; empty if there are none."""
        unknown = [name for name in self.missing if name not in self.own_names.values()]
        if not unknown:
            return ""
        placeholder = "YourName" if self.language == "Go" else "your_name"
        example = self._declaration({placeholder: unknown[0]})
        return f"no name was found for {', '.join(unknown)}; to declare one, {example}"

    def _declaration(self, own_names: dict[str, str]) -> str:
        """Say where to write which line, to declare the implementation's names."""
        if self.language == "Go":
            pairs = [f"{own}={name.title().replace('_', '')}" for own, name in own_names.items()]
            return f"add this line above `type Raft struct`: //raftkit:names {' '.join(pairs)}"
        names = json.dumps(own_names)
        if self.language == "program":
            return f'when the program gets `init`, write this line to stdout: {{"type": "names", "names": {names}}}'
        return f"add this line to the class: rpc_names = {names}"

    @property
    def enum_advice(self) -> str:
        """How to name a value, where a reply's flag is missing."""
        flags = {"success", "vote_granted"}.difference(self.own_names.values())
        name = next((name for name in self.missing if name in flags), "")
        if not name:
            return ""
        go = f"YourField:1={name.title().replace('_', '')}"
        pair = go if self.language == "Go" else f'"your_field:ok": "{name}"'
        return f"if a reply has an enum, name the value that means yes: {pair}"


class UncheckedSummary:
    """Adds up what runs could not judge."""

    def __init__(self, runs: Iterable[tuple[NotJudged, ...]] = ()) -> None:
        self._known: dict[str, _Blind] = {}
        self._runs = self._blind_runs = 0
        for not_judged in runs:
            self.add(not_judged)

    def add(self, not_judged: tuple[NotJudged, ...]) -> None:
        """Take in one run, which mostly was judged whole."""
        self._runs += 1
        self._blind_runs += bool(not_judged)
        seen = dict.fromkeys(one.instead for one in not_judged)
        for instead in seen:
            if instead in self._known or len(self._known) < MOST_TOLD:
                self._known.setdefault(instead, _Blind()).runs += 1
        for one in not_judged:
            if (blind := self._known.get(one.instead)) is not None:
                blind.wanted[one.what] = None
                blind.oracles.update(dict.fromkeys(one.oracles))
                blind.missing.update(dict.fromkeys(one.missing))
                blind.likely_names.update(dict.fromkeys(one.likely_names))
                blind.wrong_types.update(dict.fromkeys(one.wrong_types))
                blind.methods, blind.language = one.methods, one.language

    def lines(self) -> list[str]:
        """Return which oracles did not judge, in how many runs, for want of what; often nothing."""
        if not self._known:
            return []
        whole = _Blind()
        for blind in self._known.values():
            whole.wanted |= blind.wanted
            whole.oracles |= blind.oracles
            whole.missing |= blind.missing
            whole.likely_names |= blind.likely_names
            whole.wrong_types |= blind.wrong_types
            whole.language = blind.language
        advice = [whole.type_advice, whole.advice, whole.advice_without_guess, whole.enum_advice]
        if all(blind.methods == (APP_UNDECODED,) for blind in self._known.values()):
            advice = ["add a method `decode` to the adapter, so that raftkit can read these messages"]
        runs = f", in {self._blind_runs:,} of {self._runs:,} runs" if self._runs > 1 else ""
        return [
            f"{pluralize(len(whole.oracles), 'check')} skipped data that raftkit cannot interpret{runs}",
            f"  checks  {sanitize_line(', '.join(whole.oracles))}",
            *(f"  seen    {sanitize_line(seen)}" for seen in self._seen()),
            *(f"  wanted  {wanted}" for wanted in whole.wanted),
            *(f"  try     {sanitize_line(line)}" for line in advice if line),
        ]

    def as_json(self) -> list[dict[str, Any]]:
        """Return the same for programs."""
        return [
            {"seen": seen, "wanted": [*blind.wanted], "oracles": [*blind.oracles], "runs": blind.runs}
            for seen, blind in self._known.items()
        ]

    def _seen(self) -> list[str]:
        """What was seen, with all unknown methods in one line: each run meets some of them, in its own order."""
        methods = dict.fromkeys(method for blind in self._known.values() for method in blind.methods)
        others = [seen for seen, blind in self._known.items() if not blind.methods]
        return [unknown_methods_text(methods), *others] if methods else others


def covered_lines(variables: str) -> list[str]:
    """Return the lines that say what a pass covers, if these variables were read."""
    if APP_PART_UNREAD in variables:
        return [
            "tested: elections",
            "not tested: the app's log, its state machine, and its answers to clients",
        ]
    return [
        "tested: elections, the log and the commit index",
        "not tested: the app's state machine, and its answers to clients",
    ]


def variable_lines(variables: str) -> list[str]:
    """Return the lines that name the variables of ``Result.app_variables``."""
    return [
        "the app's state is read from:",
        *(f"  {sanitize_line(each)}" for each in variables.split(", ", 3)),
    ]
