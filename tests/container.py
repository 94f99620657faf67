"""Runs a command as a container would: ``python container.py WITHOUT COMMAND...``.

As under Docker, the command cannot make namespaces or mount, and root has only Docker's default capabilities.
WITHOUT lists what else is missing, separated by commas: ``landlock``, ``chroot``, ``seccomp``, or ``-`` for nothing.
Only the command's own processes are affected.
"""

import ctypes
import errno
import os
import platform
import struct
import sys
from contextlib import closing, contextmanager, nullcontext

CALLS = {
    "x86_64": {"namespaces": [272, 308, 165, 155], "chroot": [161], "seccomp": [317]},
    "aarch64": {"namespaces": [97, 268, 40, 41], "chroot": [51], "seccomp": [277]},
}
"""The namespaces' are unshare, setns, mount and pivot_root."""
LANDLOCK_CALLS = [444, 445, 446]
DOCKER_CAPABILITIES = {0, 1, 3, 4, 5, 6, 7, 8, 10, 13, 18, 27, 29, 31}
PR_SET_SECCOMP, PR_CAPBSET_DROP, PR_SET_NO_NEW_PRIVS, MODE_FILTER = 22, 24, 38, 2
LOAD, EQUAL, RETURN, ERRNO, ALLOW = 0x20, 0x15, 0x06, 0x0005_0000, 0x7FFF_0000

CAN_IMITATE = sys.platform == "linux" and platform.machine() in CALLS
CAN_CHROOT = CAN_IMITATE and os.geteuid() == 0


def in_container(*command, without="landlock"):
    """Return the command line that runs a command in an imitated container."""
    return [sys.executable, "-P", __file__, without, *map(str, command)]


def has_level(level):
    """Whether this machine offers a level of isolation."""
    from raftkit.worlds.sandbox._zygote_client import ZygoteClient

    with closing(ZygoteClient(level)) as client:
        return client.isolation().level is level


@contextmanager
def at_level(level):
    """Let this process isolate at a level during the block; skip the test if the machine does not offer it."""
    import pytest

    from raftkit.worlds.sandbox import Level, _zygote_client, allowing_chroot
    from raftkit.worlds.sandbox._zygote_client import ZygoteClient

    with (
        allowing_chroot() if level is Level.CHROOTED else nullcontext(),
        closing(ZygoteClient(level)) as client,
        pytest.MonkeyPatch.context() as patch,
    ):
        if client.isolation().level is not level:
            pytest.skip(f"this machine is {client.isolation()}")
        patch.setattr(_zygote_client, "zygote_client", client)
        yield level


def _prctl(*arguments):
    wide = [ctypes.c_ulong(number) for number in (*arguments, 0, 0, 0, 0)[:5]]
    return ctypes.CDLL(None).prctl(*wide)


def _restrict(without):
    errors = {}
    for name in ("namespaces", *without):
        errors |= dict.fromkeys(CALLS[platform.machine()].get(name, ()), errno.EPERM)
    if "landlock" in without:
        errors |= dict.fromkeys(LANDLOCK_CALLS, errno.ENOSYS)

    lines = [(LOAD, 0, 0, 0)]
    for number, error in errors.items():
        lines += [(EQUAL, 0, 1, number), (RETURN, 0, 0, ERRNO | error)]
    lines.append((RETURN, 0, 0, ALLOW))
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *line) for line in lines))
    program = ctypes.create_string_buffer(struct.pack("HP", len(lines), ctypes.addressof(code)))

    for capability in set(range(64)) - DOCKER_CAPABILITIES:
        _prctl(PR_CAPBSET_DROP, capability)  # an ordinary user may not, and has none
    assert _prctl(PR_SET_NO_NEW_PRIVS, 1) == 0
    assert _prctl(PR_SET_SECCOMP, MODE_FILTER, ctypes.addressof(program)) == 0


if __name__ == "__main__":
    _restrict(sys.argv[1].split(","))
    os.execvp(sys.argv[2], sys.argv[2:])
