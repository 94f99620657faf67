"""Finds the code that is not the student's Raft: the course's persister, a logger, and ``min`` and ``max``.

A report treats such a function like one of a library. It shows the call, and never the body.
"""

from pathlib import PurePosixPath

from msgspec import structs

from raftkit.course.syntax_tree import Form, SyntaxNode
from raftkit.invariants.recording.program import Program, mentions
from raftkit.invariants.recording.records import Emitted, Ran, Recording, Site, SiteKind

_PRINTS = "print|debug|trace|info|warn|dump|^error|log(f|ln|ger|ging)?$|^output$"
_ACTS = "^(r?lock|acquire|call|sleep|wait|exit|put)$|^fatal|^panic"
_EXTREME = r"^(int|my|get)?(min|max)(int|of)?\d*$"


def without_asides(recording: Recording) -> Recording:
    """Return a recording as if those functions had not been instrumented."""
    if not (asides := _aside_sites(Program(recording))):
        return recording
    records = [
        structs.replace(each, stack=tuple(site for site in each.stack if site not in asides))
        if type(each) is Emitted and not asides.isdisjoint(each.stack)
        else each
        for each in recording.records
        if type(each) is not Ran or each.site not in asides
    ]
    return structs.replace(recording, records=records, asides=asides)


def _aside_sites(program: Program) -> frozenset[int]:
    helpers = {
        name for name in _without_effects(program) if mentions(_EXTREME, [name]) or _is_logger(program, name)
    }
    sites = enumerate(program.sites)
    return frozenset(
        number for number, site in sites if site.function in helpers or _is_in_persister(program, site)
    )


def _is_in_persister(program: Program, site: Site) -> bool:
    """Some students put ``persist`` into the course's file. That stays theirs."""
    if PurePosixPath(site.file).name != "persister.go":
        return False
    return all(
        each.first.name != "Raft" for each in program.outline.declaration_around(site.file, site.line).parts
    )


def _is_logger(program: Program, name: str) -> bool:
    """Whether a function without effects is meant to print. A handler that so far only prints is not."""
    sites = [program.sites[number] for number in program.functions[name]]
    calls = [site for site in program.sites if name in site.calls]
    # The result of ``lastLog()`` is used, whatever that function prints.
    are_statements = bool(calls) and all(
        name in (site.syntax.callee, site.syntax.first.callee)
        and site.kind is SiteKind.PLAIN
        and not site.assigns
        for site in calls
    )
    is_meant = mentions(f"{_PRINTS}|^log", [name]) or all(map(program.only_prints, calls))
    return are_statements and is_meant and any(_prints(site.syntax) for site in sites)


def _without_effects(program: Program) -> set[str]:
    """Return the functions that do nothing but compute and print, also in what they call."""
    bodies = {name: [program.sites[each] for each in numbers] for name, numbers in program.functions.items()}
    pure = {name for name, sites in bodies.items() if not any(map(_has_effect, sites))}
    callees = {
        name: {call for site in bodies[name] for call in site.calls if call in bodies} for name in pure
    }
    while impure := {name for name in pure if not callees[name] <= pure}:
        pure -= impure
    return pure


def _has_effect(site: Site) -> bool:
    node = site.syntax
    if mentions(_ACTS, site.calls) or node.all(Form.SEND, Form.SPAWN, Form.RAISE, Form.WITH, Form.SELECT):
        return True
    if node.form is Form.CALL:
        return not _prints(node)
    return any(not part.is_local for part in site.assigns)


def _prints(node: SyntaxNode) -> bool:
    """``log.SetFlags(0)`` belongs to printing, and ``self.log.append(entry)`` does not."""
    package = [node.owner.name] if node.owner.form is Form.NAME else []
    return node.form is Form.CALL and mentions(_PRINTS, [node.callee, *package])
