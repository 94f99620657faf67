"""The table of events in docs/reference/events.md, made from the types: ``python -m raftkit.trace._events_table``."""

import inspect
from pathlib import Path

import msgspec

from raftkit.trace import _events

PAGE = Path(__file__).parents[2] / "docs" / "reference" / "events.md"
MARK = "<!-- made by: python -m raftkit.trace._events_table -->\n"
"""What is behind it is made anew."""


def events_table() -> str:
    """Every event: its name in the trace, its fields, and what it means, as a Markdown table."""
    lines = ["| event | fields | meaning |", "| --- | --- | --- |"]
    for cls in _events.EVENTS:
        fields = ", ".join(
            f"`{field.name}`" for field in msgspec.structs.fields(cls) if field.name != "at_ns"
        )
        meaning = " ".join(inspect.getdoc(cls).split()) if cls.__doc__ else ""  # type: ignore[union-attr]
        lines.append(f"| `{cls.__struct_config__.tag}` | {fields} | {meaning} |")
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    before, mark, _ = PAGE.read_text(encoding="utf-8").partition(MARK)
    PAGE.write_text(before + mark + events_table(), encoding="utf-8")
    print(f"wrote {PAGE}")
