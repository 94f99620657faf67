"""The race detector knows which variable a name means in comprehensions, ``:=`` and ``match``."""

import pytest

PROGRAM = """
import threading

class Role:
    LEADER = 2

def main():
    votes = 0
    def count():
        nonlocal votes
        votes = 1
    def other():
        nonlocal votes
        {}
    threads = [threading.Thread(target=count), threading.Thread(target=other)]
    for thread in threads: thread.start()
    for thread in threads: thread.join()

main()
"""
MATCH = "match 2:\n            case Role.LEADER"


@pytest.mark.parametrize(
    ("statement", "is_race"),
    [
        ("print(*{votes for votes in [7]})", False),
        ("print(*{max(votes, each) for each in [7]})", True),
        ("print(sum(votes for votes in [7]))", False),
        ("print(sum(max(votes, each) for each in [7]))", True),
        ("print(own := 7)", False),
        ("print(votes := 7)", True),
        (f"{MATCH}: print(7)", False),
        (f"{MATCH} if votes < 7: print(7)", True),
        (f"{MATCH}: print(max(votes, 7))", True),
    ],
)
def test_only_a_use_of_the_shared_variable_is_a_race(lab, statement, is_race):
    races = lab.races(PROGRAM.format(statement))
    assert {race.attribute for race in races} == ({"votes"} if is_race else set())
    assert "".join(lab.printed) == "7\n"
