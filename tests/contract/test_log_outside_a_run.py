"""A Raft that uses ``log`` can also run in its author's own unit tests."""

from raftkit.contract import log


def test_the_log_prints_its_topic_text_and_fields(capsys):
    log.warn("no vote from S%d", 2, term=3)
    assert capsys.readouterr().out == "WARN no vote from S2 term=3\n"
