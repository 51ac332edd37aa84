# `make test` runs the targets smoke, replay and search, and fails if one of them does. README.md explains them.
# `make bug` enables a deliberate bug, finds it by fuzzing, shrinks the failing scenario and draws a diagram in planted/.
RUN = java -cp build Lease
WORLDS ?= 500
# The first seed. With a BUDGET, such as 5m, the search runs for that time instead of for WORLDS worlds.
SEED ?= 1
SEEDS = $(SEED)..$(if $(BUDGET), --budget $(BUDGET),$$(($(SEED) + $(WORLDS) - 1)))

build/Lease.class: $(wildcard *.java)
	javac -encoding UTF-8 -d build *.java

test: smoke replay search

smoke: build/Lease.class
	$(RUN) run --quiet scenarios/*.scn
	$(RUN) twice scenarios/first.scn
	$(RUN) mutants

# For each saved finding, this says whether its bug is fixed.
replay: build/Lease.class
	$(if $(wildcard found/*.scn),$(RUN) run found --quiet)

search: build/Lease.class
	$(RUN) fuzz --seeds $(SEEDS) --findings 1 --save found

bug: build/Lease.class
	$(RUN) fuzz --with bug=forgets --seeds 1..5000 --findings 1 --save planted || test $$? = 1
	$(RUN) run planted/*.scn --plot planted/bug.svg || test $$? = 1

.PHONY: test smoke replay search bug
.NOTPARALLEL:
