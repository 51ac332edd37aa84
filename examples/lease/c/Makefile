# `make test` runs the targets smoke, replay and search, and fails if one of them does. README.md explains them.
# `make bug` enables a deliberate bug, finds it by fuzzing, shrinks the failing scenario and draws a diagram in planted/.
#
# The build uses the installed simulator library. The optional variable TERRARIUM selects another one:
#   - If it is the `terrarium` program, the build prefers the library that was installed with that program.
#   - Otherwise it is the URL or path of Terrarium's git repository, and the build compiles the library from source.
ifneq ($(TERRARIUM),)
PROGRAM := $(shell file=$$(command -v "$(TERRARIUM)") && test -f "$$file" && test -x "$$file" && realpath "$$file")
ifneq ($(PROGRAM),)
CMAKE_OPTIONS = -Dterrarium-sim_ROOT="$$(dirname "$(PROGRAM)")/.."
else
CMAKE_OPTIONS = -DTERRARIUM="$(TERRARIUM)"
endif
endif

RUN = build/lease
WORLDS ?= 2000
# The first seed. With a BUDGET, such as 5m, the search runs for that time instead of for WORLDS worlds.
SEED ?= 1
SEEDS = $(SEED)..$(if $(BUDGET), --budget $(BUDGET),$$(($(SEED) + $(WORLDS) - 1)))

build/lease: CMakeLists.txt $(wildcard *.c *.h)
	@test -f build/CTestTestfile.cmake || { rm -f build/CMakeCache.txt; cmake -S . -B build $(CMAKE_OPTIONS); }
	@cmake --build build

test: smoke replay search

smoke: build/lease
	cd build && ctest --output-on-failure

# For each saved finding, this says whether its bug is fixed.
replay: build/lease
	$(if $(wildcard found/*.scn),$(RUN) run found --quiet)

search: build/lease
	$(RUN) fuzz --seeds $(SEEDS) --findings 1 --save found

bug: build/lease
	$(RUN) fuzz --with bug=forgets --seeds 1..5000 --findings 1 --save planted || test $$? = 1
	$(RUN) run planted/*.scn --plot planted/bug.svg || test $$? = 1

clean:
	rm -rf build planted

.PHONY: test smoke replay search bug clean
.NOTPARALLEL:
