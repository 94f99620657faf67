"""Lets values that need no conversion pass typer's validation, which imports pydantic: a tenth of a short command."""

from functools import partial
from typing import Any


class PassesPlainValues:
    """A mixin for commands. It changes nothing with a version of typer that does not validate with pydantic."""

    def get_params(self, ctx: Any) -> Any:
        """Return the command's parameters, with ``--help``."""
        parameters = super().get_params(ctx)  # type: ignore[misc]
        for parameter in parameters:
            annotation = getattr(getattr(parameter, "type_descriptor", None), "validation_annotation", None)
            if annotation is not None and not parameter.required:
                parameter.process_value = partial(_process, parameter, annotation)
        return parameters


def _process(parameter: Any, annotation: Any, ctx: Any, value: Any) -> Any:
    is_single = parameter.nargs == 1 and not parameter.multiple
    is_typed = type(value) is annotation and (annotation is str or value is parameter.default)
    if not is_single and annotation == list[str] and isinstance(value, tuple | None):
        value = () if value is None else list(value)
    elif not (is_single and (value is None or is_typed)):
        return type(parameter).process_value(parameter, ctx, value)
    return parameter.callback(ctx, parameter, value) if parameter.callback else value
