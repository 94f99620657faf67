"""Fields of a lab's messages that gob leaves out, since their names begin with a lowercase letter.

The course's ``labgob`` warns of them. Under raftkit messages do not pass through it, so they are found in the text.
"""

from dataclasses import dataclass

from raftkit.course.go.syntax import GoField, GoFile
from raftkit.model import SourceLine

MOST_TOLD = 4
"""More warnings would push the first from the screen, and have the same cure."""


@dataclass(frozen=True, slots=True)
class UnsentField:
    """A field, and the line that declares it; the line's ``function`` is the field's type."""

    name: str
    declared: SourceLine

    @property
    def headline(self) -> str:
        """``RequestVoteReply.voteGranted is never sent``."""
        return f"{self.declared.function}.{self.name} is never sent"

    def __str__(self) -> str:
        return (
            f"{self.declared.file}:{self.declared.line}: {self.headline}: "
            "Go does not send fields whose names begin with a lowercase letter"
        )


def unsent_fields(files: list[GoFile]) -> tuple[UnsentField, ...]:
    """Return such fields in what a package's handlers of RPCs take and return, and in what that contains."""
    declared = [(file, each) for file in files for each in file.declarations]
    if any(each.name.endswith(".GobEncode") for _, each in declared):
        return ()  # it says itself what is sent
    types = {each.name: (file, each) for file, each in declared if each.kind == "struct"}
    called = {each.value.partition(".")[2] for file in files for each in file.strings}  # "Raft.RequestVote"
    sent, unsent = list[str](), list[UnsentField]()
    for file, each in declared:
        is_handler = len(each.parameters) == 2 and each.parameters[1].type.startswith("*")
        if (
            is_handler
            and each.receiver
            and (name := each.name.partition(".")[2]) in called
            and name[0].isupper()
        ):
            sent += [kind for field in each.parameters for kind in _types(file, field)]
    for kind in sent:
        if kind not in types:
            continue
        file, struct = types.pop(kind)
        for field in (field for field in struct.fields if field.name):
            if not field.name[0].islower():
                sent += _types(file, field)
            elif len(unsent) < MOST_TOLD:
                line = file.line_at(field.start)
                text = file.code.split("\n")[line - 1].rstrip()
                unsent.append(
                    UnsentField(
                        field.name, SourceLine(file=file.path.name, line=line, function=kind, text=text)
                    )
                )
    return tuple(unsent)


def _types(file: GoFile, field: GoField) -> list[str]:
    return [each.name for each in file.names_in(field.type_at, field.end)]
