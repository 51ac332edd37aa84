# `make test` runs unmodified CometBFT with one faulty validator of four. `make fork` shows what two can do.
TERRARIUM ?= terrarium
NODES ?= 4
FUZZ = $(TERRARIUM) sim fuzz bft.scn --with nodes=$(NODES) --program node="./node.sh {id} {name} {data}" --save found

test: cometbft found/keys
	$(FUZZ) --profile twins --strict --seeds 1..60
fork: cometbft found/keys
	$(FUZZ) --profile twins --faulty 2 --seeds 1..4

cometbft:
	GOBIN="$$PWD" go install github.com/cometbft/cometbft/cmd/cometbft@v0.38.17
# A finding replays only with the same keys, so they are kept beside it.
found/keys: | cometbft
	./cometbft testnet --v $(NODES) --o $@ $$(seq -f '--hostname n%g' $(NODES))
	sed -i 's/"genesis_time": "[^"]*"/"genesis_time": "2020-01-01T00:00:00Z"/' $@/*/config/genesis.json

.PHONY: test fork
