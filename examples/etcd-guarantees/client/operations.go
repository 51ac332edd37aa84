// The random operations. They write their own keys, which the check `linearizable` does not know.

package main

import (
	"context"
	"fmt"
	"math/rand"
	"strings"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

// distance returns a number from 0 to 127, and mostly a small one.
func distance() int64 { return rand.Int63n(1 << rand.Intn(8)) }

func pastRevision() int64 { return max(newest()-distance(), 1) }

func randomWrite(key int) etcd.Op {
	name, value := fmt.Sprint("x", key), fmt.Sprint(rand.Int31())
	if uses["delete"] && rand.Intn(2) == 0 {
		return etcd.OpDelete(name)
	}
	if uses["large-value"] {
		value += strings.Repeat(".", rand.Intn(10000))
	}
	return etcd.OpPut(name, value)
}

func randomRead() etcd.Op {
	if uses["past-read"] && rand.Intn(2) == 0 {
		return etcd.OpGet("", etcd.WithPrefix(), etcd.WithRev(pastRevision()))
	}
	return etcd.OpGet("", etcd.WithPrefix())
}

// An error is no violation, since any operation can fail during a fault.
func runRandomOperations(client *etcd.Client) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	for err := error(nil); err == nil && rand.Intn(3) > 0; {
		switch n, key := rand.Intn(100), rand.Intn(3); {
		case n < 45:
			_, err = do(ctx, client, randomWrite(key))
		case n < 60:
			_, err = do(ctx, client, randomRead())
		case n < 75:
			if uses["txn"] {
				_, err = do(ctx, client, etcd.OpTxn(nil, []etcd.Op{randomWrite(key), randomWrite(key + 1), randomRead()}, nil))
			}
		case n < 95:
			if uses["compact"] {
				_, err = client.Compact(ctx, pastRevision())
			}
		case uses["defragment"]:
			_, err = client.Defragment(ctx, client.Endpoints()[0])
		}
	}
}
