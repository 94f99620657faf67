"""The installed packages for gRPC and HTTP, which all servers share."""

from types import FrameType

from raftkit.simulator.instrument import TICK

HTTP_CLIENTS = frozenset({"requests", "urllib3"})
"""Packages that many implementations import but none can use here; a copy for each server would be slow."""
NETWORK_PACKAGES = frozenset({
    "aiohttp", "annotated_types", "anyio", "attr", "attrs", "blinker", "click", "fastapi", "flask", "grpc", "httpcore",
    "httpx", "itsdangerous", "jinja2", "pydantic", "sniffio", "starlette", "typing_extensions", "typing_inspection",
    "uvicorn", "werkzeug", *HTTP_CLIENTS,
})  # fmt: skip
"""Packages of gRPC and HTTP, and what they import. All servers share them: a copy of Flask for each
makes a test four times as slow, and one of FastAPI does not load. Where an app uses one, raftkit connects it."""


def is_in_network_package(frame: FrameType) -> bool:
    """Whether a frame is of such a shared package. Dozens of them lie around each handler, and none is the user's."""
    return (
        TICK not in frame.f_builtins
        and str(frame.f_globals.get("__name__")).partition(".")[0] in NETWORK_PACKAGES
    )
