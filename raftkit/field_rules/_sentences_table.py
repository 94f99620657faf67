"""The table of docs/reference/findings.md: ``python -m raftkit.field_rules._sentences_table``."""

from pathlib import Path

from raftkit.field_rules.sentences import SENTENCES

PAGE = Path(__file__).parents[2] / "docs" / "reference" / "findings.md"
MARK = "<!-- made by: python -m raftkit.field_rules._sentences_table -->\n"
"""What is behind it is made anew."""


def sentences_table() -> str:
    """Return each sentence with its checks and its test, in Markdown."""
    rows = [("in the figure", "sentence", "rules on fields", "oracles", "reached by"), ("---",) * 5]
    rows += [
        (each.source, each.text, _names(each.rules), _names(each.oracles), each.test)
        for each in SENTENCES.values()
    ]
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def _names(names: str) -> str:
    return ", ".join("the test's service" if name == "service" else f"`{name}`" for name in names.split())


if __name__ == "__main__":
    before, mark, _ = PAGE.read_text(encoding="utf-8").partition(MARK)
    PAGE.write_text(before + mark + sentences_table(), encoding="utf-8")
    print(f"wrote {PAGE}")
