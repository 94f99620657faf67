"""A runner child without a kernel: the implementation is a file with ``behave(request, on_log)``.

``behave`` returns the fields of the Result that it wants to differ from a pass, or misbehaves for real. If the file
has ``explain()``, that is called after the verdict has been sent.
"""

import builtins
import runpy

from raftkit.errors import ContractError
from raftkit.model import SECOND, Result, Verdict
from raftkit.runner.child.main import Child, load_harness, main


def run_case(request, *, on_log, on_failure):
    # Like a server, it gets builtins of its own: by these, the child tells its time from the harness's.
    module = runpy.run_path(request.implementation, {"__builtins__": dict(vars(builtins))})
    if "behave" not in module:
        raise ContractError("no class here has the lab's methods", where=request.implementation)
    if request.trace_file:
        with open(request.trace_file, "w") as file:
            file.write('{"at_ns": 0, "event": "run_started"}\n{"at_ns": 1500000000, "event": "sent"}\n')
    fields = module["behave"](request, on_log) or {}
    base = {
        "id": request.test,
        "part": "2A",
        "title": request.test.lower(),
        "verdict": Verdict.PASSED,
        "seed": request.seed,
        "lab_ns": 3 * SECOND,
        "servers": 3,
        "rpcs": 58,
        "bytes": 16840,
        "trace_digest": "0" * 64,
        "trace_file": request.trace_file,
    }
    result = Result(**{**base, **fields})
    if "explain" in module:
        on_failure(result)
        module["explain"]()
    return result


def check(implementation, isolate, replace_persister):
    if isolate:
        return load_harness()[1](implementation, isolate, replace_persister)
    module = runpy.run_path(implementation)
    if "behave" not in module:
        raise ContractError(
            "no class here has the lab's methods",
            where=implementation,
            found="nothing",
            wanted="class Raft: ...",
            advice="raftkit new DIR writes a skeleton",
        )
    return implementation


if __name__ == "__main__":
    Child._rerun_instrumented = lambda self, request, result: (
        result
    )  # a real instrumented run would differ, and say so
    main(lambda: (run_case, check))
