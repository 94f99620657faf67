"""Make the README's failure and its picture anew, from a real run: ``python docs/pictures/make.py``.

Needs Chromium and Playwright (``pip install -e '.[dev]'``).
"""

import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
COMMAND = "raftkit test TestRejoin2B --impl my_raft.py --seed 1"
RIGHT = "if index > self.log.last_index or self.log.term_at(index) != entry.term:"
WRONG = "if index > self.log.last_index:"
SIZE = {"width": 1400, "height": 1040}


def failure_text(folder: Path) -> str:
    """Run the reference with one wrong line in a folder; return the command, and its output without real times."""
    (folder / "my_raft.py").write_text((ROOT / "impls/reference/raft.py").read_text().replace(RIGHT, WRONG))
    command = [sys.executable, "-m", *COMMAND.split()]
    output = subprocess.run(command, cwd=folder, check=False, capture_output=True, text=True).stdout
    return f"$ {COMMAND}\n" + output.rpartition("  ")[0] + "\n"


def main() -> None:
    """Put the failure into the README, and photograph its page."""
    from playwright.sync_api import sync_playwright

    chromium = next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "google-chrome"))), None)
    if chromium is None:
        raise SystemExit("there is no Chromium on the PATH")
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as playwright:
        text, readme = failure_text(Path(folder)), ROOT / "README.md"
        readme.write_text(
            re.sub(r"(?s)\$ raftkit test .*?(?=```)", lambda _: text, readme.read_text(), count=1)
        )
        browser = playwright.chromium.launch(executable_path=chromium, args=["--no-sandbox"])
        page = browser.new_page(viewport=SIZE)
        page.goto(next(Path(folder).glob(".raftkit/runs/last/*/report.html")).as_uri())
        page.wait_for_selector("body[data-ready]")
        page.wait_for_timeout(500)
        page.screenshot(path=HERE / "failure.png")
        browser.close()


if __name__ == "__main__":
    main()
