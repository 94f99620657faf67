"""A new option must not change how a command ends without the model's knowledge."""

from endings_options import DRAWN, WITHOUT_EFFECT
from typer.main import get_command

from raftkit.cli import app
from raftkit.cli.help_text import options


def test_each_option_is_drawn_or_listed():
    commands = get_command(app).commands
    spellings = {
        tuple(each.opts) for name in ("test", "stress", "gotest", "chaos") for each in options(commands[name])
    }
    known = DRAWN | {name for names in WITHOUT_EFFECT.values() for name in names.split()}
    unknown = sorted(names for names in spellings if known.isdisjoint(names))
    assert not unknown, f"draw {unknown} in test_endings_model.py, or list them in endings_options.py"
    assert known <= {name for names in spellings for name in names}
