"""Names a field that Go does not send as the cause of a failure."""

from dataclasses import replace
from pathlib import Path

from raftkit.model import Code, CodeBasis, Explanation, Result, Verdict
from raftkit.runner.watch_limits import UNSENT_FIELD
from raftkit.trace.messages import ENTRY_FIELDS, REPLY_FIELDS, REQUEST_FIELDS, key_of
from raftkit.worlds.go import unsent_fields

_SENT_FIELDS = frozenset(ENTRY_FIELDS).union(*REQUEST_FIELDS.values(), *REPLY_FIELDS.values())


def with_unsent_field(result: Result, package: Path) -> Result:
    """Name a field as the cause, if the run's messages lack one of Figure 2 and the lab declares it in lowercase.

    A crash or a deadlock keeps its own cause. The advice on naming the field is dropped, since it cannot help.
    """
    failure = result.failure
    missing = [name for each in result.not_judged for name in each.missing if name in _SENT_FIELDS]
    if (
        not (missing and failure and failure.explanation and result.verdict is Verdict.FAILED)
        or failure.blame
    ):
        return result
    unsent = unsent_fields(package)
    field = next((each for name in missing for each in unsent if key_of({each.name: None}, name)), None)
    if field is None:
        return result
    line, known = field.declared, failure.explanation
    explanation = Explanation(
        source="Go's package encoding/gob",
        rule="An RPC carries only the exported fields of a struct.",
        broken_by=f"{field.headline}, since its name begins with a lowercase letter",
        cause=UNSENT_FIELD,
        moments=known.moments,
        also_seen=(*(each.headline for each in unsent if each != field), *filter(None, [known.broken_by])),
    )
    code = Code(
        file=line.file,
        line=line.line,
        function=line.function,
        lines=(line,),
        basis=CodeBasis.RULE,
        headline=field.headline,
    )
    advice = f"{field.name} should arrive, but the receiver gets its zero value: begin its name with a capital letter"
    return replace(
        result,
        failure=replace(failure, explanation=explanation, code=code, advice=advice),
        not_judged=tuple(replace(each, missing=()) for each in result.not_judged),
    )
