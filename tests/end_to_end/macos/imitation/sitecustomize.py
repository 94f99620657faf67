"""Makes a Python on Linux look like Python 3.11 on macOS, as far as raftkit can tell."""

import builtins
import ctypes
import io
import os
import resource
import select
import sys
import sysconfig

import psutil

sysconfig.get_config_vars()  # they lie in a file that is named after the real system
sys.platform = "darwin"

for module, names in (
    (os, "sched_getaffinity sched_setaffinity pidfd_open memfd_create unshare setns eventfd pipe2 waitid"),
    (select, "epoll"),
    (resource, "prlimit"),
):
    for name in names.split():
        if hasattr(module, name):
            delattr(module, name)


def without_proc(function):
    def call(path=".", *arguments, **options):
        if str(path).startswith("/proc"):
            raise FileNotFoundError(2, "No such file or directory", str(path))
        return function(path, *arguments, **options)

    return call


builtins.open = io.open = without_proc(io.open)
os.listdir = without_proc(os.listdir)

psutil.PROCFS_PATH = "//proc"  # psutil alone still sees it
real_status = psutil.Process.status


def status(process):
    """On macOS, psutil takes a sleeping process for a running one."""
    return psutil.STATUS_ZOMBIE if real_status(process) == psutil.STATUS_ZOMBIE else psutil.STATUS_RUNNING


psutil.Process.status = status
real_setrlimit = resource.setrlimit


def setrlimit(kind, limits):
    if kind == resource.RLIMIT_AS:
        raise ValueError("current limit exceeds maximum limit")
    real_setrlimit(kind, limits)


resource.setrlimit = setrlimit


class LibraryOfMacos(ctypes.CDLL):
    def __getattr__(self, name):
        if name in ("prctl", "syscall", "unshare"):
            raise AttributeError(name)
        return super().__getattr__(name)


ctypes.CDLL = LibraryOfMacos
