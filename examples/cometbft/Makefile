# `make test` runs unmodified CometBFT with one faulty validator of four. `make fork` shows what two can do.
TERRARIUM ?= terrarium
NODES ?= 4
# The voting power of each node, as in `make test NODES=5 POWER=3,3,2,1,1`. Delete found/keys after a change.
POWER ?=
STAKE = $(if $(POWER),power=$(POWER) tolerates=$(shell echo $$((($$(echo $(POWER) | tr , +) - 1) / 3))))
MODULE = github.com/cometbft/cometbft
VERSION = v0.38.17
export CGO_ENABLED = 0
FUZZ = $(TERRARIUM) sim fuzz bft.scn --with "$(strip nodes=$(NODES) $(STAKE))" --program node="./node.sh {id} {name} {data}" --save found

test: cometbft found/keys
	$(FUZZ) --profile twins --seeds 1..60
fork: cometbft found/keys
	$(FUZZ) --profile twins --faulty 2 --no-strict --omit episode --seeds 1..8

cometbft:
	GOBIN="$$PWD" go install -trimpath $(MODULE)/cmd/cometbft@$(VERSION)
# A copy of its source, in which bugs can be planted.
source: | cometbft
	cp -r --no-preserve=mode "$$(go env GOMODCACHE)/$(MODULE)@$(VERSION)" $@
planted: | source
	cd source && go build -trimpath -buildvcs=false -o ../$@ ./cmd/cometbft
# A finding replays only with the same keys, so they are kept beside it.
found/keys: | cometbft
	./cometbft testnet --v $(NODES) --o $@ $$(seq -f '--hostname n%g' $(NODES))
	sed -i 's/"genesis_time": "[^"]*"/"genesis_time": "2020-01-01T00:00:00Z"/' $@/*/config/genesis.json
	node=0; for power in $$(echo $(POWER) | tr , ' '); do node=$$((node + 1)); \
		sed -zi "s/\"power\": \"[0-9]*\"/\"power\": \"$$power\"/$$node" $@/*/config/genesis.json; done

.PHONY: test fork planted
