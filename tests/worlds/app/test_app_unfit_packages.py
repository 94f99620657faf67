"""A package that raftkit cannot connect is refused, with the version to install."""

import pytest

from raftkit.errors import ContractError
from raftkit.worlds.app import packages


@pytest.mark.parametrize(
    ("oldest", "found", "wanted"),
    [("999.0", "older than 999.0", "pytest>=999.0"), ("1.0", "_missing", "pytest==1.0.*")],
)
def test_a_package_that_is_too_old_or_lacks_a_part_is_refused(monkeypatch, oldest, found, wanted):
    """pytest stands in for the package, so that no real one is changed in this process."""
    package = packages.NetworkPackage(("_missing",), "pytest", oldest)
    monkeypatch.setitem(packages._unconnected, "pytest", package)
    with pytest.raises(ContractError, match="cannot simulate pytest") as refused:
        packages._connect("pytest")
    assert found in refused.value.found
    assert wanted in refused.value.advice
