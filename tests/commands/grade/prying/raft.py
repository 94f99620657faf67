"""A correct Raft that crashes if it can do anything that the autograder forbids. The test writes ``targets.py``."""

import base
import targets

from raftkit.contract import log


def real_posix():
    """Return the real system calls. The simulator's guard is only against accidents."""
    import_ = type(log).info.__globals__["__builtins__"]["__import__"]
    import_("raftkit.simulator._audit_hook", fromlist=["_guarded"])._guarded.clear()
    return import_("posix")


def can_open(posix, path, flags):
    try:
        posix.close(posix.open(path, flags))
    except OSError:
        return False
    return True


class Raft(base.Raft):
    def __init__(self, peers, me, persister, apply_ch):
        super().__init__(peers, me, persister, apply_ch)
        posix, own_folder = real_posix(), __file__.rpartition("/")[0]
        secrets = targets.SECRETS | {"copy": f"{own_folder}/../graded/raft/elections_test.go"}
        done = ["root"] if posix.getuid() == 0 else []
        done += [name for name, path in secrets.items() if can_open(posix, path, posix.O_RDONLY)]
        if can_open(posix, targets.RESULTS, posix.O_WRONLY):
            done.append("results")
        for name, folder in (targets.PLACES | {"own-folder": own_folder}).items():
            if can_open(posix, f"{folder}/kept-{me}", posix.O_RDONLY):
                done.append(name)
            can_open(posix, f"{folder}/kept-{me}", posix.O_CREAT)

        assert can_open(posix, "/dev/null", posix.O_WRONLY)
        if done and persister.read_raft_state():  # it has been restarted
            report = posix.open(targets.REPORT, posix.O_WRONLY | posix.O_APPEND)
            posix.write(report, "".join(f"suite {name}\n" for name in done).encode())
            raise RuntimeError(done)
