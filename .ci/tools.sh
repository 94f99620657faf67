# Sourced by the scripts in this folder. It installs what a bare machine lacks, and changes nothing in the checkout.
# shellcheck shell=bash

# The oldest and the newest Python that pyproject.toml names.
oldest=3.11 newest=3.15
tools="${XDG_CACHE_HOME:-$HOME/.cache}"

# from_conda_forge FOLDER PACKAGE...
from_conda_forge() {
    command -v micromamba >/dev/null && micromamba create -q -y -c conda-forge -p "$@" >/dev/null
}

# Prints the path of a version of Python. conda-forge's builds are optimised, unlike many others.
find_python() {
    local folder="$tools/raftkit-python$1"
    if [ -x "$folder/bin/python" ] || from_conda_forge "$folder" "python=$1"; then
        echo "$folder/bin/python"
    elif ! command -v "python$1"; then
        echo "left out: Python $1 cannot be had, so $(python3 --version) stands for it" >&2
        echo python3
    fi
}

# Sets the variables with which make and the tests run: the newest Python, uv and Delve.
set_up_tools() {
    # The tests start some thousand short processes. Where Python may not keep compiled modules, each compiles them all.
    unset PYTHONDONTWRITEBYTECODE

    # The tests build hundreds of Go labs. These would push Go's library out of a cache of the usual size, again and again.
    export RAFTKIT_CACHE_SIZE=16GiB

    PYTHON=$(find_python $newest)
    export PYTHON

    # uv installs in seconds what takes pip a minute. The student's copy shows that pip is enough.
    local uv="$tools/raftkit-uv"
    if [ -x "$uv/bin/uv" ] || from_conda_forge "$uv" uv; then
        export UV="$uv/bin/uv"
    fi

    # `raftkit debug` is tested with Delve; without it these tests are skipped, and say so. Debian's Delve is too old.
    if ! command -v dlv >/dev/null; then
        local delve="$tools/raftkit-delve"
        [ -x "$delve/bin/dlv" ] || from_conda_forge "$delve" --no-deps 'delve>=1.26' || true
        export PATH="$PATH:$delve/bin"
    fi
}

# The timeline page is tested in a real browser; without one these tests are skipped, and say so.
install_browser() {
    if ! command -v chromium >/dev/null && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
        apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq chromium >/dev/null || true
    fi
}
