# `make test` runs the next three targets, and fails if one of them does. README.md explains them.
# `make bug` enables a deliberate bug, finds it by fuzzing, shrinks the failing scenario and draws a diagram in found/.
# JARS has Curator and its dependencies. The default is Debian's: apt-get install libcurator-recipes-java.
TERRARIUM ?= terrarium
WORLDS ?= 20
# The first seed. With a BUDGET, such as 5m, the search runs for that time instead of for WORLDS worlds.
SEED ?= 1
SEEDS = $(SEED)..$(if $(BUDGET), --budget $(BUDGET),$$(($(SEED) + $(WORLDS) - 1)))
D = /usr/share/java
JARS ?= $D/slf4j-nop.jar:$D/curator-recipes.jar:$D/curator-framework.jar:$D/curator-client.jar:$D/zookeeper.jar:$D/guava.jar
# The flags only make the JVM start sooner.
APP = java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=10 -cp build:$(JARS) Lease {hosts}

test: smoke replay search

smoke: build/Lease.class
	$(TERRARIUM) sim run --quiet scenarios/isolated.scn --program app="$(APP)"

# For each saved finding, this says whether its bug is fixed.
replay: build/Lease.class
	$(if $(wildcard found/*.scn),$(TERRARIUM) sim run found --quiet --program app="$(APP)")

search: build/Lease.class
	$(TERRARIUM) sim fuzz scenarios/checks.scn --seeds $(SEEDS) --findings 1 --plain --save found --program app="$(APP)"

bug: build/Lease.class
	$(TERRARIUM) sim fuzz scenarios/checks.scn --findings 1 --plain --budget 10m --save found \
	    --program app="$(APP) --ignore-suspension" || test $$? = 1
	$(TERRARIUM) sim run found/*.scn --plot found/bug.svg --program app="$(APP) --ignore-suspension" || test $$? = 1

build/Lease.class: Lease.java
	javac -d build -cp $(JARS) Lease.java

.PHONY: test smoke replay search bug
.NOTPARALLEL:
