"""The error tree. One root, few leaves; each carries its evidence as fields.

RaftkitError
├── SuiteError       a suite is not well formed: file, line, column
├── ContractError    an implementation is out of shape: what is there, what is wanted
├── MachineFault     a full disk, a lack of memory: says nothing about the implementation
├── NoIsolation      the code must be isolated, and this machine cannot do that
├── RunFailed        a test ran, and something broke: carries a verdict and a Failure
└── KernelBug        ours: says what can no longer be trusted
"""

from collections.abc import Iterable
from enum import StrEnum
from pathlib import Path

from raftkit.model import MACHINE_FAULT, SIMULATOR_VERSION, Failure, Verdict
from raftkit.model.evidence import Evidence
from raftkit.model.simulator_version import releases_with


class RaftkitError(Exception):
    """The root of everything that raftkit raises on purpose."""

    def __reduce__(self) -> tuple[object, ...]:
        """A worker process pickles its error. Python's default would call ``__init__`` without its keywords."""
        return type(self).__new__, (type(self), *self.args), vars(self)


class RunCancelled(Exception):
    """The caller cancelled a running test."""


class SuiteError(RaftkitError):
    """A suite file is refused, and nothing of it runs; or a name means no test (then ``file`` is empty).

    The text is ``file:line:column: message``, then a line ``try: ...`` when there is advice.
    """

    def __init__(self, message: str, *, file: str, line: int = 1, column: int = 1, advice: str = "") -> None:
        self.message = message
        self.file = file
        self.line = line
        self.column = column
        self.advice = advice
        self.others: tuple[SuiteError, ...] = ()
        """Further mistakes in the same file."""
        super().__init__(message)

    def __str__(self) -> str:
        place = f"{self.file}:{self.line}:{self.column}: " if self.file else ""
        text = place + self.message
        return f"{text}\n  try: {self.advice}" if self.advice else text


class Refusal(StrEnum):
    """Why an implementation was refused, as far as that decides about a second try, or the form of the text."""

    UNFINISHED = "unfinished"  # its import loops, or the machine is too busy
    MISSING_MODULE = "missing_module"
    COMPILE_ERROR = "compile_error"  # ``found`` has the compiler's words, which need no labels
    OTHER = "other"


class ContractError(RaftkitError):
    """An implementation cannot be plugged in: it is missing, broken, or has the wrong shape.

    ``found`` is the implementer's own code or file, ``wanted`` what the contract asks for.
    """

    def __init__(
        self,
        message: str,
        *,
        where: str = "",
        found: str = "",
        wanted: str = "",
        advice: str = "",
        refusal: Refusal = Refusal.OTHER,
    ) -> None:
        self.message = message
        self.where = where
        self.found = found
        self.wanted = wanted
        self.advice = advice
        self.refusal = refusal
        super().__init__(message)

    @classmethod
    def unfinished(cls, implementation: str, found: str) -> "ContractError":
        """Return the refusal of an implementation whose import did not end in time."""
        return cls(
            "loading the implementation did not finish",
            where=implementation,
            found=found.strip(),
            wanted="a module that only defines a class, and runs no other code when it is imported",
            refusal=Refusal.UNFINISHED,
        )

    @classmethod
    def does_not_compile(cls, error: SyntaxError, implementation: Path) -> "ContractError":
        """Return the refusal of Python code with a syntax error, which may be in a file that it imports."""
        file = Path(error.filename or implementation)
        return cls(
            f"{file.name} does not compile: {error.msg}",
            where=f"{file}:{error.lineno}" if error.lineno else str(file),
            found=(error.text or "").rstrip(),
        )

    def __str__(self) -> str:
        if self.refusal is Refusal.COMPILE_ERROR:
            advice = [f"try: {self.advice}"] if self.advice else []
            return "\n  ".join([self.message, *self.found.splitlines(), *advice])
        lines = [f"ContractError: {self.message}"]
        for label, value in (
            ("where", self.where),
            ("found", self.found),
            ("wanted", self.wanted),
            ("try", self.advice),
        ):
            if value:
                lines.append(f"  {label:<10} " + value.replace("\n", "\n" + " " * 13))
        return "\n".join(lines)


class MachineFault(RaftkitError):
    """The machine has stopped raftkit's work, so there is no verdict. It never counts against an implementation."""

    def __init__(self, message: str, *, advice: str = "") -> None:
        self.message = message
        self.advice = advice
        super().__init__(message)

    def __str__(self) -> str:
        return f"{self.message}\n  try: {self.advice}" if self.advice else self.message

    @property
    def failure(self) -> Failure:
        """The failure of a run that it has ended."""
        return Failure(
            kind=MACHINE_FAULT,
            summary=self.message,
            observed="this is a problem with the machine, not a result about the implementation",
            advice=self.advice,
        )


class NoIsolation(RaftkitError):
    """The code must be isolated, and this machine cannot do that. None of it has run."""


class RunFailed(RaftkitError):
    """A test ran and something broke. The runner turns it into a Result.

    Raised by the cluster's checks, by steps and by oracles. The step interpreter fills in
    ``failure.where`` when it is still None. ``unless`` names a fact: where the run shows it, the test is not
    applicable.
    """

    def __init__(self, failure: Failure, verdict: Verdict = Verdict.FAILED, *, unless: str = "") -> None:
        self.failure = failure
        self.verdict = verdict
        self.unless = unless
        super().__init__(f"{failure.kind}: {failure.summary}")

    @classmethod
    def of(
        cls,
        kind: str,
        summary: str,
        *,
        variant: str = "",
        expected: str = "",
        observed: str = "",
        advice: str = "",
        details: str = "",
        servers: Iterable[int] = (),
        term: int | None = None,
        index: int | None = None,
        evidence: Evidence | None = None,
        verdict: Verdict = Verdict.FAILED,
        unless: str = "",
    ) -> "RunFailed":
        """Make one of what is to be said; the fields are those of ``Failure``."""
        failure = Failure(
            kind=kind,
            summary=summary,
            variant=variant,
            expected=expected,
            observed=observed,
            advice=advice,
            details=details,
            servers=tuple(dict.fromkeys(servers)),
            term=term,
            index=index,
            evidence=evidence,
        )
        return cls(failure, verdict, unless=unless)


class KernelBug(RaftkitError):
    """Something that cannot happen happened: this run proves nothing. Please report it."""


class NothingToRepeat(RaftkitError):
    """``--last-failed`` has found no failed test."""

    def __init__(self, message: str, *, advice: str) -> None:
        super().__init__(f"{message}\n  try: {advice}")


class NoSuchRun(RaftkitError):
    """A name means no run, or more than one."""

    def __init__(self, message: str, *, advice: str = "") -> None:
        self.message = message
        self.advice = advice
        super().__init__(f"{message}\n  try: {advice}" if advice else message)


def refuse_other_simulator(version: int, setting: str) -> None:
    """Do nothing if a setting, such as ``--schedule 8``, asks for today's simulator.

    Raises:
        RaftkitError: It asks for another one.
    """
    if version == SIMULATOR_VERSION:
        return
    raise RaftkitError(
        f"{setting} asks for simulator version {version}, but this raftkit has version {SIMULATOR_VERSION}\n"
        f"  for the same runs: use {releases_with(version)} (see CHANGELOG.md)\n"
        f"  for new runs:      remove {setting}"
    )
