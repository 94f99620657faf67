"""A map that notes when other code gets its memory to write to, as ``memoryview`` and ``readinto`` do.

A class in Python can see that only from Python 3.12 on. So this class is made by Python's stable interface for C.
"""

import ctypes
import mmap
from ctypes import POINTER, PYFUNCTYPE, c_char_p, c_int, c_uint, c_void_p, py_object
from typing import Any

_GET_BUFFER_SLOT, _MAY_BE_BASE = 1, 1 << 10
"""``Py_bf_getbuffer`` and ``Py_TPFLAGS_BASETYPE``."""
_GetBuffer = PYFUNCTYPE(c_int, py_object, c_void_p, c_int)


class _TypeSlot(ctypes.Structure):
    _fields_ = (("slot", c_int), ("function", _GetBuffer))


class _TypeSpec(ctypes.Structure):
    _fields_ = (("name", c_char_p), ("sizes", c_int * 2), ("flags", c_uint), ("slots", POINTER(_TypeSlot)))


_get_slot = PYFUNCTYPE(c_void_p, py_object, c_int)(("PyType_GetSlot", ctypes.pythonapi))
_make_type = PYFUNCTYPE(py_object, POINTER(_TypeSpec), py_object)(
    ("PyType_FromSpecWithBases", ctypes.pythonapi)
)
_real_get_buffer = _GetBuffer(_get_slot(mmap.mmap, _GET_BUFFER_SLOT))


def _get_buffer(lender: Any, view: int, flags: int) -> int:
    try:
        # Functions that only read, such as crc32 and unpack_from, ask with PyBUF_SIMPLE, which is 0.
        if flags:
            lender.was_lent = True
        return int(_real_get_buffer(lender, view, flags))
    except BaseException:  # no exception can pass through C; the caller raises its own
        return -1


_SLOTS = (_TypeSlot * 2)(_TypeSlot(_GET_BUFFER_SLOT, _GetBuffer(_get_buffer)))
_SPEC = _TypeSpec(b"mmap.mmap", (0, 0), _MAY_BE_BASE, _SLOTS)
ctypes.pythonapi.Py_IncRef(
    py_object(_SPEC)
)  # Python closes maps while it exits, and may have freed this module
LendingMap: Any = _make_type(_SPEC, mmap.mmap)
"""A subclass of ``mmap.mmap`` that sets the attribute ``was_lent``."""
