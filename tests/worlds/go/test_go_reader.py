"""Where Go's parser runs, and how often."""

from pathlib import Path
from uuid import uuid4

import pytest
from variants import needs_go

from raftkit.worlds.go import _helpers, go_reader

pytestmark = needs_go


@pytest.mark.slow
@pytest.mark.parametrize("isolate", [False, True])
@pytest.mark.sandbox
def test_a_text_is_parsed_once_and_isolated_like_its_build(
    isolate: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    runs, run_helper = [], _helpers.run_helper

    def counted(*arguments, **options):
        runs.append(options["isolate"])
        return run_helper(*arguments, **options)

    monkeypatch.setattr(_helpers, "run_helper", counted)
    reader, text = go_reader(tmp_path, isolate=isolate), f"package a // {uuid4()}\nfunc Make() {{}}\n"
    for folder in ("one", "other"):
        (file,) = reader.parse({tmp_path / folder / "a.go": text})
        assert (file.path.parent.name, list(file.declared)) == (folder, ["Make"])
    assert runs == [isolate]
    assert list(reader.parse({file.path: text.replace("Make", "New")})[0].declared) == ["New"]
