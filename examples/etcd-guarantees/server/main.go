// The server of etcd, as its own main package starts it. The Makefile chooses the release.
package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() { etcdmain.Main(os.Args) }
