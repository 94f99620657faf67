"""A task that is lost with its workers costs no student a point."""

from grade_fakes import FakePool, graded, hand_in_texts

from raftkit.sessions.batch.workers.task import TaskOutcome


class LosingPool(FakePool):
    def __init__(self, is_lost):
        super().__init__()
        self._is_lost = is_lost

    def outcome(self, task):
        return TaskOutcome(task=task, is_lost=True) if self._is_lost(task) else super().outcome(task)


def test_a_lost_run_leaves_the_grade_open_until_it_is_run_again(tmp_path):
    hand_in_texts(tmp_path, {"alice": "fine", "bob": "also fine"})
    book = graded(tmp_path, LosingPool(lambda task: task.test and (task.student, task.seed) == ("bob", 2)))
    assert [grade.points for grade in book.students] == [40, None]

    pool = FakePool()
    assert [grade.points for grade in graded(tmp_path, pool, resume=True, again=True).students] == [40, 40]
    assert {(student, seed) for student, _, seed in pool.made} == {("bob", 2)}


def test_a_lost_check_that_a_submission_loads_does_not_refuse_it(tmp_path):
    hand_in_texts(tmp_path, {"alice": "fine"})
    (grade,) = graded(tmp_path, LosingPool(lambda task: task.test is None)).students
    assert (grade.points, grade.refused) == (40, "")
