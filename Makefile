# Two commands set everything up on a machine with Python 3.11+ and make:
#   make lab    the main job: the lab's suites 2A-2D on the reference implementation
#   make test   raftkit's own quick tests, in about three minutes on two cores

PYTHON ?= python3
VENV   := .venv
BIN    := $(VENV)/bin
IMPL   ?= impls/reference
SEEDS  ?= 1..50
SHARD  ?= 1/1

.PHONY: help lab test test-slow test-ci test-all durations digests coverage check bench bench-go isolation repeats stress zoo schema clean

help:
	@sed -n 's/^# \{0,1\}//p' Makefile | head -3
	@echo "make test-ci    the quick tests, and the slow ones that are not marked nightly"
	@echo "make test-slow  those of them that make test leaves out"
	@echo "make test-all   every test, and the lowest dependencies; or one part of that: make test-all SHARD=2/5"
	@echo "make durations  record the time of slow tests: make durations TESTS=tests/oracles"
	@echo "make digests    record the runs of some seeds, after a change that gives them other runs"
	@echo "make coverage   which branches the tests take; needs Python 3.14 or newer"
	@echo "make check   style, types and architecture"
	@echo "make bench   the CPU time of whole commands; writes the tables of docs/bench.md and the README's times"
	@echo "make bench-go  only the table for Go labs"
	@echo "make isolation  check that isolation changes no trace"
	@echo "make repeats    how many runs of a Go lab are the same twice: make repeats SEEDS=1..100 IMPL=impls/go/2022"
	@echo "make stress  many seeds, and a hundred failures repeated: make stress SEEDS=1..200 IMPL=my_raft.py"
	@echo "make zoo     which suites convict which wrong Raft (impls/mutants/zoo.md); takes an hour or two"
	@echo "make schema  write what is made from the code: schemas, docs/reference/steps.md, docs/reference/commands.md, docs/reference/events.md, docs/reference/findings.md"

PIP     := $(BIN)/python -m pip install --disable-pip-version-check --no-compile
UV      ?= $(shell command -v uv)
INSTALL := $(if $(UV),"$(UV)" pip install --python $(BIN)/python,$(PIP)) --quiet --editable

$(BIN)/pip:
	$(PYTHON) -c 'import sys; sys.exit(sys.version_info < (3, 11) and "raftkit needs Python 3.11 or newer: make PYTHON=python3.12 lab")'
	$(PYTHON) -m venv $(VENV)

# Each target installs only what it needs. An empty file records that, and is out of date when pyproject.toml changes.
$(VENV)/.raftkit: pyproject.toml | $(BIN)/pip
	$(INSTALL) .
	touch $@

$(VENV)/.with-%: pyproject.toml | $(BIN)/pip
	$(INSTALL) '.[$*]'
	touch $@ $(VENV)/.raftkit

HAS_GO := $(shell find $(IMPL) -name '*.go' 2>/dev/null | head -1)

lab: $(VENV)/$(if $(HAS_GO),.with-go,.raftkit)
	$(BIN)/raftkit test 2A 2B 2C 2D --impl $(IMPL)

# `make check` has tests/architecture.
test: $(VENV)/.with-test
	$(BIN)/python tests/compile_ahead.py
	$(BIN)/python -m pytest -n 2 --dist loadfile -m "not slow" --ignore=tests/architecture

test-slow: CHOSEN := -m "slow and not nightly"
test-ci:   CHOSEN := -m "not nightly" --ignore=tests/architecture
test-all:  CHOSEN := --shard=$(SHARD)
test-all:  AFTERWARDS := $(if $(filter 1/%,$(SHARD)),.ci/lowest-dependencies)

# Many of these tests wait for a time limit, a browser or a cluster. A third worker uses the core meanwhile.
# tests/tiers.py puts the longest files first, and pytest-xdist must keep that order.
test-slow test-ci test-all: $(VENV)/.with-dev
	$(BIN)/python tests/compile_ahead.py
	$(BIN)/python -m pytest -n 3 --dist loadfile --no-loadscope-reorder $(CHOSEN) -k "$(KEYWORDS)" $(TESTS)
	$(AFTERWARDS)

durations: $(VENV)/.with-dev
	$(BIN)/python tests/compile_ahead.py
	$(BIN)/python tests/durations.py $(TESTS)

digests: $(VENV)/.with-dev
	$(BIN)/python tests/end_to_end/repeatability/seed_digests.py

# `make coverage TESTS=tests/oracles` measures only some tests.
coverage: export COVERED_ROOT := $(CURDIR)
coverage: $(VENV)/.with-dev
	@$(BIN)/python -c 'import sys; sys.exit(sys.version_info < (3, 14) and "This needs Python 3.14 or newer: make clean, then make PYTHON=python3.14 coverage")'
	$(BIN)/python tests/compile_ahead.py
	rm -rf build/coverage
	COVERAGE_PROCESS_START="$(CURDIR)/tests/branches/coverage.ini" $(BIN)/python -m pytest -n 2 --dist loadfile $(TESTS); \
	code=$$?; $(BIN)/python tests/branches/branch_report.py && exit $$code

check: $(VENV)/.with-dev
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/mypy
	$(BIN)/python tests/lint/lint_new_files.py
	$(BIN)/python -m pytest -q tests/architecture

bench: $(VENV)/.with-dev
	$(BIN)/python bench/bench.py

bench-go: $(VENV)/.with-dev
	$(BIN)/python bench/bench.py go

isolation: $(VENV)/.with-dev
	$(BIN)/python bench/isolation.py --impl $(IMPL) --seeds $(SEEDS)

repeats: $(VENV)/.with-dev
	$(BIN)/python bench/repeats.py --impl $(IMPL) --seeds $(SEEDS)

stress: $(VENV)/.with-dev
	$(BIN)/raftkit stress --impl $(IMPL) --seeds $(SEEDS)
	$(BIN)/python bench/replays.py

zoo: $(VENV)/.with-dev
	$(BIN)/raftkit zoo --resume --headers --update impls/mutants/zoo.json --out impls/mutants/zoo.md

schema: $(VENV)/.with-dev
	$(BIN)/python -m raftkit.suite
	$(BIN)/python -m raftkit.commands.grade.rubric._editor_schema
	$(BIN)/python -m raftkit.cli.commands_page
	$(BIN)/python -m raftkit.trace._events_table
	$(BIN)/python -m raftkit.invariants._sentences_table

clean:
	rm -rf $(VENV) .raftkit .pytest_cache .mypy_cache .ruff_cache build dist
