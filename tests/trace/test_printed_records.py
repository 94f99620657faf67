"""A printed line of JSON keeps its own message and level, whatever its other keys are called."""

import pytest

from raftkit.trace.log_lines import level_of, line_text, printed_line


@pytest.mark.parametrize(
    ("printed", "text"),
    [
        ('{"level":"ERROR","msg":"own","msg":"mine"}', "own msg=mine"),
        ('{"level":"ERROR","msg":"own","msg":{"Term":1}}', 'own msg={"Term": 1}'),
        ('{"level":"ERROR","msg":"own","level":2}', "own level=2"),
        ('{"level":"ERROR","msg":"own","level":"debug"}', "own level=debug"),
        ('{"level":"ERROR","msg":"own","level":"error","topic":"vote"}', "own level=error"),
        ('{"severity":"ERROR","msg":"own","level":2,"topic":"vote"}', "own level=2"),
        ('{"level":"ERROR","msg":"own","rpc":{"msg":"inner"}}', 'own rpc={"msg": "inner"}'),
    ],
)
def test_a_field_replaces_neither_and_is_kept(printed: str, text: str) -> None:
    event = printed_line(0, 0, printed)
    assert (event.text, level_of(event), line_text(event)) == ("own", "error", text)
