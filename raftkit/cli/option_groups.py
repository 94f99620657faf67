"""Lets several commands share a group of options, which is declared once, as a dataclass.

typer reads a command's options from the parameters of its function, and has no such groups.
"""

import copy
import functools
import inspect
from collections.abc import Callable
from dataclasses import is_dataclass
from inspect import Parameter
from typing import Annotated, Any, get_args

Command = Callable[..., int]


def with_option_groups(**own_help: str) -> Callable[[Command], Command]:
    """Turn each field of a dataclass among the command's parameters into an option.

    The command gets each such parameter as one object, with the values that the user has given.

    Args:
        own_help: By the name of a field, the text that this command shows in the place of the usual help.
    """

    def decorate(command: Command) -> Command:
        groups: dict[str, type] = {}
        options: list[Parameter] = []
        for parameter in _parameters(command):
            if isinstance(parameter.annotation, type) and is_dataclass(parameter.annotation):
                groups[parameter.name] = parameter.annotation
                options += _parameters(parameter.annotation)
            else:
                options.append(parameter)
        options = [_with_help(option, own_help.get(option.name, "")) for option in options]

        @functools.wraps(command)
        def run(**values: Any) -> int:
            for name, group in groups.items():
                fields = {field.name: values.pop(field.name) for field in _parameters(group)}
                values[name] = group(**fields)
            return command(**values)

        # typer reads a command's options from these two attributes.
        run.__dict__["__signature__"] = inspect.Signature(options)
        run.__annotations__ = {option.name: option.annotation for option in options}
        return run

    return decorate


def _parameters(function: Callable[..., object]) -> list[Parameter]:
    """Return them as keyword-only, so that one without a default may follow one that has a default."""
    parameters = inspect.signature(function, eval_str=True).parameters.values()
    return [parameter.replace(kind=Parameter.KEYWORD_ONLY) for parameter in parameters]


def _with_help(option: Parameter, text: str) -> Parameter:
    if not text:
        return option
    value_type, shared_declaration = get_args(option.annotation)
    declaration = copy.copy(shared_declaration)
    declaration.help = text
    return option.replace(annotation=Annotated[value_type, declaration])
