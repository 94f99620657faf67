"""Reads the cells of a spreadsheet: .xlsx, .xls or .ods.

A file of a few kilobytes can unpack to gigabytes, or have one cell so far out that calamine allocates millions of empty
ones. It then aborts the process. Instead of a check for each such case in each format, a child process with limits on
memory and CPU time reads the file.
"""

import contextlib
import io
import json
import resource
import subprocess
import sys
from datetime import datetime, timedelta

SIGNATURES = (b"PK\x03\x04", b"\xd0\xcf\x11\xe0")
"""How a spreadsheet's file begins: as a zip file, or as an OLE file."""
MOST_CELLS = 2_000_000
MOST_CHARACTERS = 16 << 20
MOST_MEMORY_BYTES = 512 << 20
MOST_CPU_SECONDS = 5
_REFUSED = 3
"""The child's exit code if it has printed a reason instead of the cells."""
_TOO_LARGE = "it is too large, or has a cell far outside its table"


class SpreadsheetError(Exception):
    """A spreadsheet cannot be read; the text says why."""


def read_spreadsheet(data: bytes) -> list[list[str]]:
    """Return the rows of the first visible sheet that has any, or raise SpreadsheetError."""
    command = [sys.executable, "-P", "-m", __name__]
    child = subprocess.run(command, input=data, capture_output=True, check=False)
    if child.returncode == _REFUSED:
        raise SpreadsheetError(json.loads(child.stdout))
    if child.returncode < 0:  # the signal of a limit
        raise SpreadsheetError(_TOO_LARGE)
    if child.returncode != 0:
        last_line = child.stderr.decode(errors="replace").strip().rpartition("\n")[2]
        raise SpreadsheetError(last_line)
    rows: list[list[str]] = json.loads(child.stdout)
    return rows


def _first_sheet(data: bytes) -> list[list[str]]:
    from python_calamine import CalamineError, CalamineWorkbook, SheetTypeEnum, SheetVisibleEnum

    try:
        workbook = CalamineWorkbook.from_filelike(io.BytesIO(data))
        for tab in workbook.sheets_metadata:
            if tab.visible != SheetVisibleEnum.Visible or tab.typ != SheetTypeEnum.WorkSheet:
                continue
            sheet = workbook.get_sheet_by_name(tab.name, load_merged_cells=False)
            if sheet.height * sheet.width > MOST_CELLS:
                raise SpreadsheetError(_TOO_LARGE)
            rows = [[_cell_text(cell) for cell in row] for row in sheet.to_python()]
            if sum(len(cell) for row in rows for cell in row) > MOST_CHARACTERS:
                raise SpreadsheetError(_TOO_LARGE)
            if rows:
                return rows
    except MemoryError:
        raise SpreadsheetError(_TOO_LARGE) from None
    except CalamineError as error:
        raise SpreadsheetError(_TOO_LARGE if "limit exceeded" in str(error) else str(error)) from None
    return []


def _cell_text(cell: object) -> str:
    """Return a cell as a spreadsheet shows it by default, but with dates in ISO order."""
    if isinstance(cell, float):
        return f"{cell:.15g}"  # a spreadsheet keeps 15 digits; this gives 1002, not 1002.0
    if isinstance(cell, datetime):
        # It is stored as a fraction of a day, so 23:59 may come back as 23:58:59.999.
        rounded = cell + timedelta(milliseconds=500)
        return rounded.isoformat(" ", "seconds").removesuffix(":00")
    return str(cell)


def _main() -> int:
    limits = {
        resource.RLIMIT_AS: MOST_MEMORY_BYTES,
        resource.RLIMIT_CPU: MOST_CPU_SECONDS,
        resource.RLIMIT_CORE: 0,
    }
    for kind, most in limits.items():
        with contextlib.suppress(ValueError, OSError):  # the limit is already lower, or macOS has none
            resource.setrlimit(kind, (most, most))
    try:
        json.dump(_first_sheet(sys.stdin.buffer.read()), sys.stdout)
    except SpreadsheetError as error:
        json.dump(str(error), sys.stdout)
        return _REFUSED
    return 0


if __name__ == "__main__":
    sys.exit(_main())
