"""Writes lines that count up, as with the ports 5000, 5001 and 5002, as expressions for any number of servers."""

import re
from collections.abc import Sequence

from raftkit.commands.new_app_adapter._adapter_text import StartExpressions, dictionary, f_string
from raftkit.commands.new_app_adapter._parameters import Meaning, meaning_of
from raftkit.commands.new_app_adapter._procfile import ProcessLine
from raftkit.commands.new_app_adapter._shell_words import split_at_variables

_COUNTER = re.compile(r"([0-9]{1,9}|(?<![A-Za-z])[A-Z](?![A-Za-z]))")
_QUORUM = re.compile("quorum|majority", re.IGNORECASE)
_SIZE = "len(self.servers)"


class _IrregularError(Exception):
    """The words of the servers do not count up."""


def for_any_size(lines: Sequence[ProcessLine], addresses: Sequence[str]) -> StartExpressions | None:
    """Return None unless all words count up, and some tell the app which or how many servers there are."""
    if len({(len(line.argv), *dict(line.env)) for line in lines}) > 1:
        return None
    # A value of .env, or a quorum, may fit only this number of servers. More would then fail although the app is right.
    for line in lines:
        has_reference = any(is_name for _, is_name in split_at_variables(line.command, line.variables))
        if has_reference or _QUORUM.search(line.command):
            return None
    try:
        argv = _argv([line.argv for line in lines])
        env = {name: _word([dict(line.env)[name] for line in lines], name) for name, _ in lines[0].env}
        address = _counting(addresses, "i")
    except _IrregularError:
        return None
    if not any(re.search(r"self\.(?:servers|others)", word) for word in (*argv, *env.values())):
        # An argument has no name that could say so, but it may be the size. Only a trial confirms that.
        if f'"{len(lines)}"' not in argv:
            return None
        argv[argv.index(f'"{len(lines)}"')] = _SIZE
    return StartExpressions(f"[{', '.join(argv)}]", dictionary(env.items()), address)


def _argv(rows: Sequence[Sequence[str]]) -> list[str]:
    """Each row has the words of one server."""
    expressions: list[str] = []
    position = 0
    while position < len(rows[0]):
        for count in (len(rows), len(rows) - 1):
            if items := _listed([row[position : position + count] for row in rows]):
                expressions.append(f"*({items})")
                position += len(rows[0][position : position + count])
                break
        else:
            before = rows[0][position - 1] if position else ""
            expressions.append(_word([row[position] for row in rows], before))
            position += 1
    return expressions


def _word(words: Sequence[str], name: str) -> str:
    if items := _listed([word.split(",") for word in words]):
        return f'",".join({items})'
    if set(words) == {str(len(words))} and meaning_of(name) is Meaning.SIZE:
        return _SIZE
    return _counting(words, "self.me")


def _listed(rows: Sequence[Sequence[str]]) -> str | None:
    """Return a generator, if each server has an item for all servers, or for all others."""
    size = len(rows)
    has_all = len(rows[0]) == size
    items: set[tuple[int, str]] = set()
    for me, row in enumerate(rows):
        servers = [server for server in range(size) if has_all or server != me]
        if len(row) != len(servers):
            return None
        items.update(zip(servers, row, strict=True))
    words = [word for _, word in sorted(items)]
    if not len(words) == len(set(words)) == size:
        return None
    try:
        return f"{_counting(words, 'i')} for i in {'self.servers' if has_all else 'self.others'}"
    except _IrregularError:
        return None


def _counting(words: Sequence[str], server: str) -> str:
    """Return an expression that gives each server its word. The variable ``server`` has its number."""
    rows = [_COUNTER.split(word) for word in words]
    if len(set(map(len, rows))) > 1:
        raise _IrregularError
    parts = []
    for column in zip(*rows, strict=True):
        is_counter = len(set(column)) > 1
        parts.append((_counter(column, server) if is_counter else column[0], is_counter))
    return f_string(parts)


def _counter(column: tuple[str, ...], server: str) -> str:
    if all(map(_COUNTER.fullmatch, column)) and all(map(str.isdecimal, column)):
        first = int(column[0])
        step = int(column[1]) - first
        if step > 0 and column == tuple(str(first + step * number) for number in range(len(column))):
            steps = server if step == 1 else f"{step} * {server}"
            return f"{first} + {steps}" if first else steps
    elif column == tuple("ABCDEFGHI"[: len(column)]):
        return f"chr({ord('A')} + {server})"
    raise _IrregularError
