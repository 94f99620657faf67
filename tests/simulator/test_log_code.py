"""Which code of a Python Raft only logs. The Raft's own work must keep its pauses, whatever it is called."""

import ast

import pytest

from raftkit.model.logger_names import is_logger_name
from raftkit.simulator.instrument._log_code import LogCode

OF_LOGGERS = ["DPrintf", "dprint", "dlog", "DLog", "_debug", "log_file", "printMu", "Logger.mu", "stderr"]
OF_RAFTS = ["log", "Raft.logMu", "appendLog", "send_log", "ReplicatedLog.mu", "fingerprint", "backtrace"]


@pytest.mark.parametrize("name", OF_LOGGERS + OF_RAFTS)
def test_only_whole_words_name_a_logger(name):
    assert is_logger_name(name) == (name in OF_LOGGERS)


SOURCE = """
import logging, threading
log = logging.getLogger()  # logs
print_lock = threading.Lock()  # logs
debug_lock = Lock(name="own")

class Raft:
    def appendLog(self, entry):
        log = self.entries
        log.append(entry)
        print(entry)  # logs

    def tell(self):
        log.info("told")  # logs
"""


def test_the_rafts_own_work_is_not_taken_for_logging():
    code = LogCode(ast.parse(SOURCE))
    marked = [number for number, line in enumerate(SOURCE.splitlines(), 1) if line.endswith("# logs")]
    assert sorted(statement.lineno for statement in code.statements) == marked
    assert [function.name for function in code.functions] == ["tell"]
    assert [maker.lineno for maker in code.lock_makers] == [4]
