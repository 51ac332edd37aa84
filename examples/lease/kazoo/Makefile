# `make test` runs the next three targets, and fails if one of them does. README.md explains them.
# `make bug` enables a deliberate bug, finds it by fuzzing, shrinks the failing scenario and draws a diagram in found/.
# The Python must have kazoo: pip install kazoo, or apt-get install python3-kazoo.
TERRARIUM ?= terrarium
PYTHON ?= python3
WORLDS ?= 40
# The first seed. With a BUDGET, such as 5m, the search runs for that time instead of for WORLDS worlds.
SEED ?= 1
SEEDS = $(SEED)..$(if $(BUDGET), --budget $(BUDGET),$$(($(SEED) + $(WORLDS) - 1)))
APP = $(PYTHON) lease.py {hosts}

test: smoke replay search

smoke:
	$(TERRARIUM) sim run --quiet scenarios/isolated.scn --program app="$(APP)"
	$(TERRARIUM) sim run --quiet scenarios/fenced.scn --program app="$(APP) --store store1" \
	    --program store="$(PYTHON) store.py --check-tokens"

# For each saved finding, this says whether its bug is fixed.
replay:
	$(if $(wildcard found/*.scn),$(TERRARIUM) sim run found --quiet --program app="$(APP)")

search:
	$(TERRARIUM) sim fuzz scenarios/checks.scn --seeds $(SEEDS) --findings 1 --plain --save found --program app="$(APP)"

bug:
	$(TERRARIUM) sim fuzz scenarios/checks.scn --findings 1 --plain --budget 10m --save found \
	    --program app="$(APP) --ignore-suspension" || test $$? = 1
	$(TERRARIUM) sim run found/*.scn --plot found/bug.svg --program app="$(APP) --ignore-suspension" || test $$? = 1

.PHONY: test smoke replay search bug
.NOTPARALLEL:
