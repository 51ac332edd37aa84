# Tests a key-value store on hashicorp/raft and bolt, as an ordinary program.
# `make stale-reads` and `make lost-writes` weaken it, find a violation, shrink it and draw it in found/.
TERRARIUM ?= terrarium
GO ?= go
WORLDS ?= 20
PROGRAMS = --program node="./raftkv -name {name} -data {data} -peers {peers} $(NODE_FLAGS)" --program client=./raftkv

test: raftkv
	$(TERRARIUM) sim fuzz raft.scn --strict --seeds 1..$(WORLDS) $(PROGRAMS)

raftkv: $(wildcard *.go) go.mod
	$(GO) build -o $@ .

stale-reads: NODE_FLAGS = -local-reads
lost-writes: NODE_FLAGS = -no-sync
lost-writes: FAULTS = --profile crash
stale-reads lost-writes: raftkv
	rm -rf found/$@ && mkdir -p found
	$(TERRARIUM) sim fuzz raft.scn --findings 1 --plain --budget 10m --save found/$@ $(FAULTS) $(PROGRAMS) || test $$? = 1
	$(TERRARIUM) sim run --quiet found/$@/*.scn --plot found/$@.svg $(PROGRAMS) || test $$? = 1

.PHONY: test stale-reads lost-writes
