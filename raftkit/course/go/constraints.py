"""Whether Go builds a file, as far as its text tells. A build asks Go; a search for a lab must work without Go."""

import platform
import re
import sys

_LINE = re.compile(r"^\ufeff?[ \t]*//(?:go:build|[ \t]*(\+)build)[ \t]+(.{0,500})", re.MULTILINE)
# fmt: off
_SYSTEMS = ("aix", "android", "darwin", "dragonfly", "freebsd", "illumos", "ios", "js", "linux", "netbsd", "openbsd",
            "plan9", "solaris", "wasip1", "windows")
_PROCESSORS = ("386", "amd64", "arm", "arm64", "loong64", "mips", "mips64", "ppc64", "ppc64le", "riscv64",
               "s390x", "wasm")
# fmt: on
_PROCESSOR = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine())
_SET_BY_GO = re.compile(rf"{sys.platform}|unix|amd64|arm64|gc|go1\.\d+")
"""The tags that are set. Others, such as ``ignore`` and ``race``, are set only on request."""


def is_built(name: str, head: str) -> bool:
    """Whether a file's name allows it, and the constraint before its package clause: ``//go:build !race && unix``."""
    *_, system, last = ["", "", *name.partition(".")[0].removesuffix("_test").split("_")[1:]]
    named = {system, last} if last in _PROCESSORS else {last}
    if named & {*_SYSTEMS, *_PROCESSORS} - {sys.platform, _PROCESSOR}:
        return False
    lines = _LINE.findall(head)
    # Without that line, Go reads the older form, in which the same is `// +build !race,unix`.
    old = (" || ".join(line.split()).replace(",", "&&") for _, line in lines)
    return all(map(_holds, [line for is_old, line in lines if not is_old] or old))


def _holds(expression: str) -> bool:
    while inner := re.search(r"\(([^()]*)\)", expression):
        expression = expression.replace(inner[0], "gc" if _holds(inner[1]) else "ignore")
    return any(
        all(
            term.count("!") % 2 != bool(_SET_BY_GO.fullmatch(term.strip("! \t\r")))
            for term in part.split("&&")
        )
        for part in expression.split("||")
    )
