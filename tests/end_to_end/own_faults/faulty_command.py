"""A launcher for ``run_raftkit`` that gives it one fault at one point: ``ARGUMENTS... FOLDER FAULT POINT NTH``.

A *point* is the start of a program, the writing of a file, or the beginning of some work that follows a verdict.
Python's audit events show the first two, so raftkit needs no code for this. Forked children inherit the hook.
Each point that is passed gets a line in ``FOLDER/points``. ``FOLDER/struck`` exists once the fault has come.
"""

import errno
import functools
import os
import pkgutil
import re
import signal
import sys
import time
from pathlib import Path

AFTER_VERDICT = {
    "explain the trace": ["raftkit.explain.failure:explain"],
    "run again": [
        "raftkit.runner.child.client:RunnerClient.rerun_instrumented",
        "raftkit.runner.gotest.tracing.tracer:Tracer.explain",
    ],
    "draw": ["raftkit.report.timeline._page:write_report"],
}
FILES = re.compile(
    r"(trace|result|run|stress|grades|report|journal|causes|output|overlay|index)\.(jsonl|json|html|txt|csv|states)"
)
"""The files whose writing is a point. A temporary file has such a name inside its own."""
NOTICE_SECONDS = 0.6
"""The work pauses so long after a fault, so that the command can notice it at this very point."""


class Injector:
    def arm(self, folder, fault, point, nth):
        """Choose the fault of the command that runs in this process."""
        from raftkit.sessions.batch.tally.progress import RunProgress

        self.folder, self.fault, self.point, self.nth = Path(folder), fault, point, int(nth)
        self.command = os.getpid()
        if self.fault == "end of --for":
            real = RunProgress.seconds.fget
            RunProgress.seconds = property(lambda progress: real(progress) + 100_000 * self.has_struck)
        sys.addaudithook(self.on_audit_event)

    def passes(self, point):
        with open(self.folder / "points", "a") as points:
            points.write(f"{point}\n")
        passed = (self.folder / "points").read_text().split("\n").count(point)
        is_due = point == self.point and passed >= self.nth and self._is_first()
        is_still_full = self.fault == "full disk" and point.startswith("write ") and self.has_struck
        if is_due or is_still_full:
            self._strike()

    @property
    def has_struck(self):
        return (self.folder / "struck").exists()

    def _is_first(self):
        try:
            (self.folder / "struck").mkdir()
        except FileExistsError:
            return False
        return True

    def _strike(self):
        if self.fault in ("failing write", "full disk"):
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        if self.fault in ("SIGINT", "SIGTERM"):
            if os.getpid() != self.command:  # what this child has sent so far counts as said
                time.sleep(NOTICE_SECONDS)
            os.kill(self.command, signal.Signals[self.fault])
        if self.fault != "killed child":  # the test does that, as soon as there is a child
            time.sleep(NOTICE_SECONDS)

    def on_audit_event(self, event, arguments):
        if (
            event == "open"
            and isinstance(arguments[0], str | Path)
            and arguments[2] & (os.O_WRONLY | os.O_RDWR)
        ):
            if file := FILES.search(os.path.basename(arguments[0])):
                self.passes(f"write {file[0]}")
        elif event == "subprocess.Popen":
            program, *words = map(str, arguments[1])
            if program.endswith("/go") and words[0] in ("build", "test"):
                self.passes("start the compiler")
            elif any(word.startswith("-test.") for word in words):
                self.passes("start the tests")

    def wrap(self, name, point):
        """Make the call of a function a point."""
        module, _, inside = name.partition(":")
        *owners, function = inside.split(".")
        owner = pkgutil.resolve_name(":".join([module, *owners]))
        original = getattr(owner, function)

        @functools.wraps(original)
        def at_point(*arguments, **options):
            self.passes(point)
            return original(*arguments, **options)

        setattr(owner, function, at_point)

    def install(self):
        """Wrap the functions, before other modules import them by name."""
        for point, names in AFTER_VERDICT.items():
            for name in names:
                self.wrap(name, point)
        self.wrap("raftkit.sessions.batch.record.journal:Journal.append", "write a line of the journal")
        self.wrap("raftkit.runner.child.client:RunnerClient.run", "start a test")


if __name__ == "__main__":
    injector = Injector()
    injector.install()

    sys.path.append(str(Path(__file__).parents[2]))
    from raftkit_command import serve_forks

    from raftkit.cli import main

    serve_forks()
    injector.arm(*sys.argv[-4:])
    main(sys.argv[1:-4])
