"""The report of ``make coverage``."""

from branch_report import ROOT, deciding_files, share_taken


def test_each_module_that_decides_is_found():
    assert ROOT / "raftkit/oracles/election_safety.py" in deciding_files()


def test_a_file_counts_by_the_number_of_its_branches():
    counts = {"a.py": (2, 2), "b.py": (1, 6), "other.py": (0, 9)}
    measured = {
        name: {"summary": {"covered_branches": taken, "num_branches": branches}}
        for name, (taken, branches) in counts.items()
    }
    assert share_taken(measured, [ROOT / "a.py", ROOT / "b.py"]) == "37.5 % (3 of 8)"
