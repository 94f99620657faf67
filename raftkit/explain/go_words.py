"""Explanations for the author of a Go lab: names as Go writes them, and nothing that only Python has.

The checks and causes are written once, for Python. What people wrote or printed themselves is left as it is.
"""

import re
from dataclasses import replace

from raftkit.course.forks import MIT, CourseFork
from raftkit.model import BehaviourWarning, Explanation, Failure, Result

_PHRASES = {
    "no apply_ch.put": "no send on applyCh",
    "call() returns None": "Call returns false",
}
_METHODS = re.compile(r"\b(start|snapshot|kill|call|get_state|read_index|change_members|get_members)\(\)")
_NAMES = re.compile(
    r"\b(?:apply_ch|candidate_id|commit_index|current_term|last_applied|last_included_index|last_included_term"
    r"|last_log_index|last_log_term|leader_commit|leader_id|match_index|next_index|prev_log_index|prev_log_term"
    r"|vote_granted|voted_for)\b"
)
_INTERFACE = re.compile(r"(?<![\w.])(?:(?:Make|[Ss]tart|[Kk]ill|GetState|get_state)(?=\(\))|ApplyMsg\b)")
_THREADS = re.compile(r"\bthread(s?)\b(?! ')")
_WORDS = re.compile("|".join(re.escape(phrase) for phrase in _PHRASES))


def go_text(text: str, fork: CourseFork = MIT) -> str:
    """Return a sentence of raftkit's own in Go's words."""
    text = _WORDS.sub(lambda found: _PHRASES[found[0]], text)
    text = _METHODS.sub(lambda found: f"{_exported(found[1])}()", text)
    return _in_fork(_go_names(_THREADS.sub(r"goroutine\1", text)), fork)


def _in_fork(text: str, fork: CourseFork) -> str:
    """Only what the fork has renamed changes: ``start()`` and ``Start()`` become ``PutCommand()``."""
    own = {name: each for name, each in fork.names.items() if name != each}
    return _INTERFACE.sub(lambda found: own.get(found[0]) or own.get(_exported(found[0]), found[0]), text)


def _go_names(text: str) -> str:
    """Only the names: the text may quote what the implementation printed."""
    return _NAMES.sub(lambda found: re.sub("_(.)", lambda letter: letter[1].upper(), found[0]), text)


def _exported(name: str) -> str:
    return name.title().replace("_", "")


def result_in_go(result: Result, fork: CourseFork = MIT) -> Result:
    """Return the result of a Go lab, its failure and its warnings for the lab's author."""
    return replace(
        result,
        failure=result.failure and _failure_in_go(result.failure, fork),
        remarks=tuple(_warning_in_go(behaviour_warning, fork) for behaviour_warning in result.remarks),
        warnings=tuple(_in_fork(warning, fork) for warning in result.warnings),
    )


def _failure_in_go(failure: Failure, fork: CourseFork) -> Failure:
    return replace(
        failure,
        summary=_in_fork(failure.summary, fork),
        expected=go_text(failure.expected, fork),
        observed=_go_names(failure.observed),
        advice=go_text(failure.advice, fork),
        explanation=failure.explanation and _explanation_in_go(failure.explanation, fork),
    )


def _explanation_in_go(explanation: Explanation, fork: CourseFork) -> Explanation:
    findings = (
        replace(step, text=go_text(step.text, fork), advice=go_text(step.advice, fork))
        for step in explanation.findings
    )
    return replace(
        explanation.with_findings(findings),
        hints=tuple(go_text(text, fork) for text in explanation.hints),
        rule=go_text(explanation.rule, fork),
        broken_by=go_text(explanation.broken_by, fork),
        added_hint=go_text(explanation.added_hint, fork),
        own_advice=go_text(explanation.own_advice, fork),
        moments=tuple(replace(moment, text=go_text(moment.text, fork)) for moment in explanation.moments),
        look=go_text(explanation.look, fork),
        also_seen=tuple(go_text(text, fork) for text in explanation.also_seen),
    )


def _warning_in_go(warning: BehaviourWarning, fork: CourseFork) -> BehaviourWarning:
    return replace(warning, expected=go_text(warning.expected, fork), advice=go_text(warning.advice, fork))
