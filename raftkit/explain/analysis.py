"""Decides what a report adds to the facts of a failure. This is the only place that chooses between cause and hint.

The facts come first: the check's kind, summary, expected and observed values, and the line of a crash. Finders never
get to change them. A finder returns a ``Cause``, the causes add up to an ``Analysis``, and that has no field for any
of the facts.

* A fact that raftkit has recorded, or a violation that leads to this very failure, is the cause. It replaces an earlier
  cause, because each finder knows more than those before it.
* Anything else is a hint. It replaces an earlier hint, but never a cause, the line of a crash, or their advice.
  The one exception is a cause that was read from a message which the sender's own fields contradict. It is withdrawn.
"""

from dataclasses import dataclass, replace

from raftkit.explain.cause import Cause, Grounds, Hint
from raftkit.explain.from_trace.votes import vote_of_clone
from raftkit.explain.go_words import go_text
from raftkit.explain.story import context_of
from raftkit.model import BareCause, Code, CodeBasis, Explanation, Failure, FieldFact
from raftkit.model.failure_kinds import Trait, has_trait, is_crash, rule_of
from raftkit.trace.history import RunHistory


@dataclass(frozen=True, slots=True, kw_only=True)
class Analysis:
    """Everything that the finders so far have added to a failure.

    Attributes:
        shown: The cause whose excerpt is ``code``. It tells where in the recording those lines ran.
        headline: A fact that goes before the check's summary, such as "server 0 held a lock during a call; ".
        thread: A stack that goes before the check's details.
    """

    explanation: Explanation
    advice: str
    code: Code | None = None
    shown: Cause | None = None
    fields: tuple[FieldFact, ...] = ()
    witness: str = ""
    headline: str = ""
    thread: str = ""

    @property
    def has_cause(self) -> bool:
        """Whether it has a proved cause that says more than the check did."""
        known = self.explanation
        return bool(known.broken_by) and not known.is_hint and known.bare_cause is None

    @property
    def shows_crash(self) -> bool:
        return self.code is not None and self.code.basis is CodeBasis.CRASH


def analysis_of(failure: Failure) -> Analysis:
    """Return what an earlier search has added to a failure. If there was none, it has only the check's rule."""
    rule = rule_of(failure.kind)
    blank = Explanation(source=rule.source, rule=rule.text, look=rule.look, own_advice=failure.advice)
    # A test that runs out of time in a call of the tester says only that it took too long.
    hung_call = failure.any_evidence.unreturned_call if failure.kind == "TestLimitExceeded" else ""
    return Analysis(
        explanation=failure.explanation or blank,
        headline=f"{hung_call} has not returned; " if hung_call and not failure.explanation else "",
        advice=failure.advice,
        code=failure.code,
        fields=failure.fields,
        witness=failure.witness,
    )


def with_analysis(failure: Failure, analysis: Analysis) -> Failure:
    """Return a failure with its facts as they are, and with the analysis beside them."""
    summary, details = failure.summary, failure.details
    # A failure is explained from its trace first, and again with a recording. Both searches can find the same headline.
    if analysis.headline not in summary:
        summary = (analysis.headline + summary).removesuffix("; ")
    if analysis.thread not in details:
        details = f"{analysis.thread}\n{details}".removesuffix("\n")
    return replace(
        failure,
        summary=summary,
        details=details,
        explanation=analysis.explanation,
        advice=analysis.advice,
        code=analysis.code,
        fields=analysis.fields,
        witness=analysis.witness,
    )


def is_cause(failure: Failure, cause: Cause) -> bool:
    """Whether a finder's result may be called the cause of a failure, and be its headline."""
    if cause.grounds is Grounds.INFERENCE:
        return False
    # An unwritten function is a fact, but nothing in the recording leads from it to a crash in another function.
    is_unwritten = cause.code is not None and cause.code.basis is CodeBasis.UNWRITTEN
    return not (is_unwritten and is_crash(failure.kind))


def add_cause(analysis: Analysis, cause: Cause, failure: Failure, history: RunHistory) -> Analysis:
    """Return an analysis with what one more finder has found."""
    known = analysis.explanation
    known = replace(
        known,
        also_seen=tuple(cause.also_seen),
        hints=tuple(cause.hints),
        evidence=tuple(sorted({*known.evidence, *cause.evidence})),
        call=cause.call or known.call,
    )
    analysis = replace(analysis, explanation=known.with_findings(cause.findings))
    if not cause.name:
        return _with_addition(analysis, cause)
    if is_cause(failure, cause) or _is_proved_already(analysis, cause, history):
        return _with_cause(analysis, cause, failure, history)
    if is_crash(failure.kind) and known.own_advice:
        return analysis  # the error says what is wrong, as when call() has returned None
    analysis = _with_excerpt_of_hint(analysis, cause)
    hint = Hint(_hint_text(cause, analysis.code), cause.advice)
    if analysis.has_cause and not cause.doubts_messages:
        return _with_added_hint(analysis, hint)
    explanation = _explanation_of(analysis.explanation, replace(cause, text=hint.text), failure, history)
    return replace(
        analysis,
        explanation=replace(explanation, is_proved=False),
        advice=advice_in_order(known.own_advice, hint.advice),
        witness=cause.witness or analysis.witness,
    )


def as_hint(failure: Failure) -> Failure:
    """Return an explained failure with its cause as a hint, for the report of another failure in the same run."""
    known = failure.explanation
    return replace(
        failure, explanation=known and replace(known, is_proved=False), code=_as_hint(failure.code)
    )


def advice_in_order(for_fact: str, for_hint: str) -> str:
    """Return the advice for a fact or a cause, followed by the advice for a hint."""
    if not for_fact or not for_hint:
        return for_fact or for_hint
    if _is_part_of(for_hint, for_fact):
        return for_fact
    if for_hint.startswith(for_fact):
        return for_hint
    return f"{for_fact.removesuffix('.')}. If the hint is right: {for_hint}"


def _is_part_of(text: str, earlier: str) -> bool:
    """For a Go lab, the text of an earlier search already has Go's names."""
    return text in earlier or go_text(text) in earlier


def _is_proved_already(analysis: Analysis, cause: Cause, history: RunHistory) -> bool:
    """Whether an earlier finder has proved the same mistake at the same event. The later one adds its line."""
    known = analysis.explanation
    is_same_step = cause.step is not None and history.line(cause.step) == known.cause_line
    return analysis.has_cause and cause.name == known.cause and is_same_step


def _with_cause(analysis: Analysis, cause: Cause, failure: Failure, history: RunHistory) -> Analysis:
    """Replace the earlier cause or hint."""
    explanation = replace(_explanation_of(analysis.explanation, cause, failure, history), is_proved=True)
    if cause.is_bare:  # it only says where the check has failed, so its advice is for the failure itself
        explanation = replace(explanation, own_advice=cause.advice or explanation.own_advice)
    analysis = replace(
        analysis,
        explanation=explanation,
        advice=cause.advice or explanation.own_advice,
        witness=cause.witness or analysis.witness,
        headline=_headline(cause, failure, history) or analysis.headline,
        thread=cause.thread or analysis.thread,
    )
    if cause.code or not analysis.shows_crash:
        analysis = _with_excerpt(analysis, cause, cause.code)
    return _with_added_hint(analysis, cause.hint) if cause.hint else analysis


def _headline(cause: Cause, failure: Failure, history: RunHistory) -> str:
    """Return the words of a cause that go before the check's summary, with their separator; mostly none."""
    if cause.wrong_field and cause.step and has_trait(failure.kind, Trait.IN_MESSAGES):
        # A check believes the fields of a request. If one is wrong, "server 1 leads term 0" is false on its own.
        convicted_calls = map(history.call_of, context_of(failure, history).ends)
        if history.call_of(cause.step) in convicted_calls:
            return f"{cause.wrong_field}, which would mean that "
    return f"{cause.headline}; " if cause.headline else ""


def _with_added_hint(analysis: Analysis, hint: Hint) -> Analysis:
    known = analysis.explanation
    # The trace and the recording can show the same thing.
    news = [sentence for sentence in hint.text.split(". ") if not _is_part_of(sentence, known.broken_by)]
    return replace(
        analysis,
        explanation=replace(known, added_hint=". ".join(news)),
        advice=advice_in_order(analysis.advice, hint.advice),
    )


def _with_addition(analysis: Analysis, addition: Cause) -> Analysis:
    """Add the story, the line or the advice of a result that names no cause. These are about the failure itself."""
    known = _with_story(analysis.explanation, addition)
    analysis = replace(
        analysis,
        explanation=replace(
            known, waits=addition.waits or known.waits, own_advice=addition.advice or known.own_advice
        ),
        advice=addition.advice or analysis.advice,
    )
    if addition.code is None:
        return analysis
    is_of_hint = known.is_hint and addition.code.basis is not CodeBasis.CRASH
    return _with_excerpt(analysis, addition, _as_hint(addition.code) if is_of_hint else addition.code)


def _with_excerpt_of_hint(analysis: Analysis, hint: Cause) -> Analysis:
    """Show the lines of a hint, unless the report has those of a crash."""
    if hint.code is None:
        return analysis
    if analysis.code and analysis.shows_crash:
        return replace(analysis, code=replace(hint.with_crash or analysis.code, pattern=hint.code.pattern))
    return _with_excerpt(analysis, hint, _as_hint(hint.code))


def _with_excerpt(analysis: Analysis, cause: Cause, code: Code | None) -> Analysis:
    return replace(analysis, code=code, shown=cause, fields=cause.fields)


def _as_hint(code: Code | None) -> Code | None:
    """Return an excerpt that gives the defect no name, and whose mark does not call a line wrong."""
    return replace(code, headline="", is_hint=True) if code else None


def _hint_text(cause: Cause, shown: Code | None) -> str:
    """Return the sentences of a hint. They name its line if the excerpt shows another one."""
    text = cause.text_beside(shown)
    return f"{text}. {cause.hint.text}" if cause.hint else text


def _with_story(known: Explanation, cause: Cause) -> Explanation:
    """Take the moments and the key lines of a cause that has its own."""
    return replace(
        known,
        moments=known.moments if cause.moments is None else tuple(cause.moments),
        key_lines=known.key_lines if cause.key_lines is None else tuple(cause.key_lines),
    )


def _explanation_of(known: Explanation, cause: Cause, failure: Failure, history: RunHistory) -> Explanation:
    """Return an explanation with the text and the step of a cause or a hint."""
    rule = cause.rule or rule_of(failure.kind)
    is_first = failure.explanation is None
    copy_reply = vote_of_clone(failure) if is_first and cause.step else known.copy_reply
    return replace(
        _with_story(known, cause),
        source=rule.source,
        rule=rule.text,
        broken_by=cause.text,
        added_hint="",
        # The rule's general words on where to look are left out beside advice: the two may point to different places.
        look=rule.look if is_first and not cause.advice else "",
        cause_line=history.line(cause.step) if cause.step else 0,
        cause_ns=cause.step_ns,
        copy_reply=None if cause.is_final else copy_reply,
        bare_cause=_bare_cause(failure, cause),
        cause=cause.name,
        servers=cause.servers,
        waits=cause.waits,
        is_final=cause.is_final,
        clock_factor=cause.clock_factor,
    )


def _bare_cause(failure: Failure, cause: Cause) -> BareCause | None:
    """Return the server and the moment of a cause that names no more. An exception's moment is when it was raised."""
    if not cause.is_bare or cause.step is None:
        return None
    raised = failure.where if has_trait(failure.kind, Trait.RAISED) else None
    return BareCause(cause.servers[0], (raised or cause.step).at_ns)
