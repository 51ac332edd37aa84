# Searches a release of etcd for violations of its documented guarantees (results/track-record.md).
#   make find                      builds etcd 3.5.2, finds a bug and shrinks it
#   make search RELEASE=3.7.5      lists all groups of findings; BUDGET and FLAGS go to `sim fuzz`
#   make upgrade RELEASE=3.6.18 NEXT=3.7.5    searches with a rolling upgrade, and the actions of ../etcd
#   make release RELEASE=3.5.12    only builds releases/3.5.12/
RELEASE ?= 3.5.2
override RELEASE := $(RELEASE:v%=%)
SCENARIO = etcd.scn
NEXT ?= 3.6.18
BUDGET ?= 10m
TERRARIUM ?= ../../build/terrarium
GO ?= go
RELEASES ?= releases
FOUND ?= found/$(RELEASE)
FOLDER = $(RELEASES)/$(RELEASE)
BUILD = CGO_ENABLED=0 $(GO) build -trimpath -buildvcs=false
# The guarantees say nothing about disks that report errors.
FUZZ = $(TERRARIUM) sim fuzz $(SCENARIO) --programs $(FOLDER)/etcd.programs --omit eio,full,fail-fsync --plain --budget $(BUDGET)

find: release $(filter ../../build/terrarium,$(TERRARIUM))
	mkdir -p $(FOUND)
	$(FUZZ) --findings 1 --save $(FOUND) $(FLAGS) || test $$? = 1

search: release $(filter ../../build/terrarium,$(TERRARIUM))
	$(FUZZ) $(FLAGS)

upgrade: SCENARIO = upgrade.scn
upgrade: release $(filter ../../build/terrarium,$(TERRARIUM))
	$(MAKE) release RELEASE=$(NEXT)
	$(FUZZ) --programs ../etcd/actions.programs --programs $(RELEASES)/$(NEXT:v%=%)/next.programs $(FLAGS)

release: $(FOLDER)/etcd $(FOLDER)/etcd.programs $(FOLDER)/next.programs $(RELEASES)/client

../../build/terrarium:
	../../dev build

$(RELEASES)/client: $(wildcard client/*)
	cd client && $(BUILD) -o $(abspath $@) .

# Each release is its own module, so that it gets the libraries that it has shipped with.
$(FOLDER)/etcd: server/main.go
	mkdir -p $(FOLDER) && cp $< $(FOLDER) && echo 'module etcd' >$(FOLDER)/go.mod
	cd $(FOLDER) && $(GO) get go.etcd.io/etcd/server/v3/etcdmain@v$(RELEASE) && $(BUILD) -o etcd .

# Release 3.6 has renamed the experimental options.
$(FOLDER)/etcd.programs: etcd.programs
	mkdir -p $(FOLDER)
	sed '$(if $(filter 3.5.%,$(RELEASE)),,s/EXPERIMENTAL_//g)' $< >$@

$(FOLDER)/next.programs: $(FOLDER)/etcd.programs
	sed 's/^node =/node.next =/; /^client =/d' $< >$@

.PHONY: find search upgrade release
