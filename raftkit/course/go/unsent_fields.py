"""Fields of a lab's messages that gob leaves out, since their names begin with a lowercase letter.

The course's ``labgob`` warns of them. Under raftkit messages do not pass through it, so they are found in the text.
"""

import re
from dataclasses import dataclass
from pathlib import Path

from raftkit.course.go.functions import heads
from raftkit.course.go.text import built_files, read_text, structs, without_comments
from raftkit.model import SourceLine

MOST_TOLD = 4
"""More warnings would push the first from the screen, and have the same cure."""
_CALLED = re.compile(r'"\w+\.([A-Z]\w*)"')  # "Raft.RequestVote", as labrpc's Call takes it
_OF_HANDLER = re.compile(r"\s*\w+\s+\*?(\w+),\s*\w+\s+\*(\w+)\s*")  # args *VoteArgs, reply *VoteReply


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


def unsent_fields(package: Path) -> tuple[UnsentField, ...]:
    """Return such fields in what handlers of RPCs take and return, and in what that contains."""
    texts = {file: without_comments(read_text(file)) for file in built_files(package)}
    if any("GobEncode" in text for text in texts.values()):
        return ()  # it says itself what is sent
    types = {name: (file, struct) for file, text in texts.items() for name, struct in structs(text).items()}
    called = {name for text in texts.values() for name in _CALLED.findall(text)}
    handlers = (
        head for text in texts.values() for head in heads(text) if head["type"] and head["name"] in called
    )
    taken = (_OF_HANDLER.fullmatch(head["parameters"]) for head in handlers)
    sent, unsent = [kind for found in taken if found for kind in found.groups()], list[UnsentField]()
    for kind in sent:
        if kind not in types:
            continue
        file, struct = types.pop(kind)
        for name, (holds, offset) in struct.fields.items():
            if not name[0].islower():
                sent += re.findall(r"\w+", holds)
            elif len(unsent) < MOST_TOLD:
                before = texts[file].count("\n", 0, offset)
                text = texts[file].split("\n")[before].rstrip()
                unsent.append(
                    UnsentField(name, SourceLine(file=file.name, line=before + 1, function=kind, text=text))
                )
    return tuple(unsent)
