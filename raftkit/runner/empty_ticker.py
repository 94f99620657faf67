"""Names the empty loop in the ``ticker`` of the handouts of 2021 and 2022. It stops time, so it cannot be watched."""

import re
from dataclasses import replace
from pathlib import Path

from raftkit.course.go.functions import heads
from raftkit.course.go.loops import open_loops
from raftkit.course.go.text import bare_code, built_files, read_text
from raftkit.explain.unwritten import ELECTIONS
from raftkit.model import Code, CodeBasis, Explanation, Result, SourceLine
from raftkit.model.stack_text import stack_frames


def with_empty_ticker(result: Result, package: Path) -> Result:
    """Name the election as not written, if no server has sent a request and the busy loop has no statement."""
    failure = result.failure
    if failure is None or failure.kind != "BusyLoop" or result.rpcs:
        return result
    frames = {(Path(each.file).name, int(each.line)) for each in stack_frames(failure.details)}
    for file in built_files(package):
        code = bare_code(text := read_text(file))
        for loop in open_loops(code):
            first, last = (code.count("\n", 0, offset) + 1 for offset in (loop.start, loop.end))
            is_running = any(name == file.name and first <= line <= last for name, line in frames)
            # An empty loop with statements after it waits for something, as in `for !due.Load() {}`.
            is_last = re.match(r"\s*\n}", code[loop.end :])
            if is_running and is_last and not code[loop.body : loop.end - 1].strip():
                head = [each for each in heads(code) if each.start() < loop.start][-1]
                name, line = head["name"], code.count("\n", 0, head.start("name")) + 1
                lines = tuple(
                    SourceLine(file=file.name, line=number, function=name, text=text.split("\n")[number - 1])
                    for number in sorted({line, first, last})
                )
                explanation = Explanation(
                    source=ELECTIONS.rule.source,
                    rule=ELECTIONS.rule.text,
                    broken_by=f"No server has sent a request. The loop in {name} is empty, so it never waits either",
                    cause=ELECTIONS.name,
                )
                headline, basis = f"{name} {ELECTIONS.words}", CodeBasis.UNWRITTEN
                found = Code(
                    file=file.name, line=line, function=name, lines=lines, basis=basis, headline=headline
                )
                return replace(
                    result,
                    failure=replace(failure, explanation=explanation, code=found, advice=ELECTIONS.task),
                )
    return result
