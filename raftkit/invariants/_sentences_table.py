"""The table of docs/reference/findings.md: ``python -m raftkit.invariants._sentences_table``."""

from pathlib import Path

from raftkit.invariants.sentences import SENTENCES

PAGE = Path(__file__).parents[2] / "docs" / "reference" / "findings.md"
MARK = "<!-- made by: python -m raftkit.invariants._sentences_table -->\n"
"""What is behind it is made anew."""


def sentences_table() -> str:
    """Return the sentences in Markdown, with one row for each part of the figures."""
    parts: dict[str, list[str]] = {}
    for each in SENTENCES.values():
        parts.setdefault(each.source.rstrip(" 0123456789"), []).append(each.text)
    rows = [("part", "what is checked"), ("---", "---")]
    rows += [(part, " ".join(texts)) for part, texts in parts.items()]
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


if __name__ == "__main__":
    before, mark, _ = PAGE.read_text(encoding="utf-8").partition(MARK)
    PAGE.write_text(before + mark + sentences_table(), encoding="utf-8")
    print(f"wrote {PAGE}")
