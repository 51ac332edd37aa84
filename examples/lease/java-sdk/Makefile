# `make test` runs the targets smoke, replay and search, and fails if one of them does. README.md explains them.
# `make bug` enables a deliberate bug, finds it by fuzzing, shrinks the failing scenario and draws a diagram in planted/.
RUN = java -cp 'target/classes:target/dependency/*' Lease
WORLDS ?= 500
# The first seed. With a BUDGET, such as 5m, the search runs for that time instead of for WORLDS worlds.
SEED ?= 1
SEEDS = $(SEED)..$(if $(BUDGET), --budget $(BUDGET),$$(($(SEED) + $(WORLDS) - 1)))

target/classes/Lease.class: pom.xml $(wildcard *.java)
	mvn -q -B compile dependency:copy-dependencies
	touch $@

test: smoke replay search

smoke: target/classes/Lease.class
	$(RUN) run --quiet scenarios/*.scn
	$(RUN) twice scenarios/first.scn
	$(RUN) mutants

# For each saved finding, this says whether its bug is fixed.
replay: target/classes/Lease.class
	$(if $(wildcard found/*.scn),$(RUN) run found --quiet)

search: target/classes/Lease.class
	$(RUN) fuzz --seeds $(SEEDS) --findings 1 --save found

bug: target/classes/Lease.class
	$(RUN) fuzz --with bug=forgets --seeds 1..5000 --findings 1 --save planted || test $$? = 1
	$(RUN) run planted/*.scn --plot planted/bug.svg || test $$? = 1

.PHONY: test smoke replay search bug
.NOTPARALLEL:
