module dbft-guest

go 1.27.0

require (
	github.com/nspcc-dev/dbft v0.4.0
	terrarium.invalid/sdk v0.3.0
)

require (
	go.uber.org/multierr v1.10.0 // indirect
	go.uber.org/zap v1.27.0 // indirect
)

replace terrarium.invalid/sdk => ../../sdk/go
