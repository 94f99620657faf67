"""Photograph the timeline of the tutorial's failure, for the README and the tutorial: ``python docs/pictures/make.py``.

Needs Chromium and Playwright (``pip install -e '.[dev]'``).
"""

import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from playwright.sync_api import sync_playwright

COMMANDS = ("raftkit new --tutorial --python .", "raftkit test TestFigure82C --impl raft.py --seed 1")
SIZE = {"width": 1400, "height": 900}


def main() -> None:
    """Make the failure in a temporary folder, and write failure.png beside this file."""
    chromium = next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "google-chrome"))), None)
    if chromium is None:
        raise SystemExit("there is no Chromium on the PATH")
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as playwright:
        for command in COMMANDS:
            subprocess.run([sys.executable, "-m", *command.split()], cwd=folder, check=False)
        browser = playwright.chromium.launch(executable_path=chromium)
        page = browser.new_page(viewport=SIZE)
        page.goto(next(Path(folder).glob(".raftkit/runs/last/*/report.html")).as_uri())
        page.wait_for_selector("body[data-ready]")
        page.wait_for_timeout(500)
        page.screenshot(path=Path(__file__).with_name("failure.png"))
        browser.close()


if __name__ == "__main__":
    main()
