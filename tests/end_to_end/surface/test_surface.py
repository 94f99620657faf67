"""Each name that the manual shows exists: other people's scripts, suites, rubrics and programs use these."""

from importlib import import_module
from pathlib import Path

import pytest
import yaml
from surface import surface

NAMES = yaml.load(Path(__file__).with_name("names.yaml").read_text(), yaml.BaseLoader)
MODULES = [heading for heading in NAMES if heading.startswith("raftkit.")]


def test_each_command_option_key_and_field_exists():
    offered = surface()
    missing = []
    for heading in NAMES.keys() - MODULES:
        if heading not in offered:
            missing.append(heading)
        else:
            missing += [
                f"{heading}: {name}" for name in NAMES[heading].split() if name not in offered[heading]
            ]
    assert missing == []


@pytest.mark.parametrize("module_name", MODULES)
def test_each_python_name_exists(module_name):
    module = import_module(module_name)
    for dotted_name in NAMES[module_name].split():
        name, _, member = dotted_name.partition(".")
        value = getattr(module, name)
        assert not member or member in dir(value), dotted_name
