"""What a variable stands for follows from where its value comes from."""

import pytest

from raftkit.course.python_tree import outline_of_text
from raftkit.course.syntax_tree import DEEPEST_TREE, Form
from raftkit.invariants.recording.program import Outline

SOURCE = """
class Raft:
    def __init__(node, peers, me, persister, out):
        node.service = out
        node.queue = Queue()
    def progress_of(node, peer):
        return node.progress[peer]
    def note(node, progress, reply):
        progress.by_argument = 1
        reply.of_a_parameter = 1
    def lead(node, progress, args):
        progress.in_a_thread = 1
    def handle(this, args):
        this.own = 1
        reply = this.disk
        reply.by_alias = 1
        state = Reply(this.term)
        state.of_a_new_object = 1
        args.of_a_request = 1
        for each in this.progress.values():
            each.in_a_loop = 1
        this.progress_of(1).of_a_result = 1
        this.note(this.progress[1], state)
        Thread(target=this.lead, args=(this.progress[1], args)).start()
        message = this.queue.get()
        message.from_a_queue = 1
        this.service.put(message)
        this.queue.put(message)
    @staticmethod
    def fill(self):
        self.of_a_static_method = 1
"""
OUTLINE = Outline({"raft.py": outline_of_text(SOURCE)})


def test_the_state_of_a_server_is_known_by_the_way_to_it():
    targets = [
        (target, function) for _, function, tree in OUTLINE.statements for target, _ in tree.assigned()
    ]
    own = {target.field for target, function in targets if OUTLINE.is_state(target.owner, function)}
    assert own == {
        "service",
        "queue",
        "own",
        "by_alias",
        "by_argument",
        "in_a_thread",
        "in_a_loop",
        "of_a_result",
    }


def test_the_apply_channel_is_the_one_that_the_constructor_has_got():
    puts = [(tree.owner, function) for _, function, tree in OUTLINE.statements if tree.method == "put"]
    assert [(str(each[0]), OUTLINE.is_apply_channel(*each)) for each in puts] == [
        ("this.service", True),
        ("this.queue", False),
    ]


def test_a_function_without_statements_is_declared_and_a_text_declares_nothing():
    outline = Outline(
        {"a.py": outline_of_text('"""\ndef ghost():\n"""\nWAIT = 3\ndef persist(\n  a,\n): "To do."')}
    )
    assert [(each.name, each.line) for _, each in outline.declarations] == [("persist", 5)]
    assert outline.definition("WAIT", "a.py") == ("a.py", 4)
    assert outline.definition("a", "a.py") is None


@pytest.mark.parametrize("text", ["def f(:", "\0", "(" * 500, "x = " + "-" * 100_000 + "1"], ids=range(4))
def test_a_source_that_python_refuses_has_no_outline(text):
    assert outline_of_text(text) == ()


def test_a_deep_expression_is_cut():
    _, statement = outline_of_text("def f(a):\n    return " + " + ".join("a" * 200))
    assert statement.form is Form.RETURN
    assert statement.is_deeper_than(DEEPEST_TREE - 1)
    assert not statement.is_deeper_than(DEEPEST_TREE)
