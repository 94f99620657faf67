"""Finds the people whom a decision names, and joins the submissions of those who have worked together."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace

from raftkit.commands.grade.people.decision import Decision, contradiction
from raftkit.commands.grade.submissions.submission import Person, Submission, folded
from raftkit.commands.grade.tables import words_of
from raftkit.suite.yaml_document import Scalar


class PeopleByName:
    """Finds people by the name with which a decision begins."""

    def __init__(self, people: Iterable[Person]) -> None:
        self._by_name: dict[str, list[Person]] = {}
        self._by_words: dict[str, list[Person]] = {}
        self._by_alias: dict[str, list[Person]] = {}
        for person in people:
            for name in person.names:
                self._by_name.setdefault(name, []).append(person)
            if words := words_of(person.name):
                self._by_words.setdefault(words, []).append(person)
            for alias in {folded(alias) for alias in person.aliases if alias}:
                self._by_alias.setdefault(alias, []).append(person)

    def called(self, name: str) -> list[Person]:
        """Return the people with exactly this name; else with the same words, in any order; else with this alias."""
        return (
            self._by_name.get(folded(name))
            or self._by_words.get(words_of(name))
            or self._by_alias.get(folded(name), [])
        )


def by_person(submissions: Iterable[Submission]) -> dict[str, Submission]:
    """Return the submissions by the keys of their authors."""
    return {person.key: one for one in submissions for person in one.people}


def submission_of(work: Mapping[str, Submission], people: PeopleByName, name: Scalar) -> Submission:
    """Return the submission of the student with this name; ``work`` is as from :func:`by_person`.

    Raises:
        SuiteError: It matches no student, or several.
    """
    found = {work[person.key].key: work[person.key] for person in people.called(name.text)}
    if len(found) != 1:
        raise name.place.error(
            f"`{name.text}` matches {len(found)} students" if found else f"there is no student `{name.text}`",
            advice="write the number, login, e-mail address or name as in grades.csv",
        )
    return found.popitem()[1]


def join_groups(
    submissions: Sequence[Submission], people: PeopleByName, lines: Sequence[Decision]
) -> list[Submission]:
    """Return one submission for each group: that of the person before ``group``, with all members as its authors.

    Lines that share a person make one group, in any order.

    Raises:
        SuiteError: A name is unknown, or two lines choose different work for one group.
    """
    by_key, work = {one.key: one for one in submissions}, by_person(submissions)
    group_of = {key: frozenset([key]) for key in by_key}
    heads: dict[str, Decision] = {}
    members: set[str] = set()
    for line in (line for line in lines if line.group):
        head, *others = (submission_of(work, people, name).key for name in (line.who, *line.group))
        heads.setdefault(head, line)
        members |= set(others) - {head}
        joined = group_of[head].union(*(group_of[key] for key in others))
        group_of |= dict.fromkeys(joined, joined)
    for group in dict.fromkeys(group_of[key] for key in heads):
        own_heads = sorted(group & heads.keys())
        # After `a: {group: [b]}` and `b: {group: [c]}`, the work of a counts.
        outermost = [key for key in own_heads if key not in members] or own_heads
        chosen = _counting_work([by_key[key] for key in outermost], heads)
        partners = (person for key in sorted(group - {chosen.key}) for person in by_key.pop(key).people)
        by_key[chosen.key] = replace(chosen, people=(*chosen.people, *partners))
    return list(by_key.values())


def _counting_work(candidates: Sequence[Submission], lines: dict[str, Decision]) -> Submission:
    """Partners may name each other, as long as that leaves no doubt about the files to grade."""
    first, *others = [one for one in candidates if one.attempts] or candidates
    for other in others:
        if other.stamp != first.stamp:
            advice = "write one line for the group, and begin it with the student whose submission counts"
            raise contradiction(lines[other.key], lines[first.key], advice)
    return first
