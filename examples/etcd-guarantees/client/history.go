// The key-value guarantees. Revisions put all operations into one durable order, so everyone must see
// the same changes and the same contents at a revision. A client must also never see revisions go back.

package main

import (
	"context"
	"fmt"
	"hash/crc32"
	"log"
	"strings"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	etcd "go.etcd.io/etcd/client/v3"
)

var seen struct {
	sync.Mutex
	revision int64 // the highest of any reply
}

func newest() int64 {
	seen.Lock()
	defer seen.Unlock()
	return seen.revision
}

// change describes a put, or a delete if the value is empty.
func change(key, value []byte) string {
	if len(value) == 0 {
		return fmt.Sprintf("delete(%s)", key)
	}
	return fmt.Sprintf("put(%s,%s)", key, strings.TrimRight(string(value), "."))
}

func printContents(server string, read etcd.Op, revision int64, found *pb.RangeResponse) {
	if !read.IsOptsWithPrefix() {
		return
	}
	if read.Rev() > 0 {
		revision = read.Rev()
	}
	sum := crc32.NewIEEE()
	for _, kv := range found.Kvs {
		fmt.Fprintln(sum, change(kv.Key, kv.Value), kv.CreateRevision, kv.ModRevision, kv.Version)
	}
	log.Printf("revision=%d contents=%08x read at %s", revision, sum.Sum32(), server)
}

// printResults returns the revision of a reply, and the changes that it reports.
func printResults(server string, op etcd.Op, result etcd.OpResponse) (revision int64, changes string) {
	switch {
	case op.IsPut():
		return result.Put().Header.Revision, change(op.KeyBytes(), op.ValueBytes())
	case op.IsDelete() && result.Del().Deleted > 0:
		return result.Del().Header.Revision, change(op.KeyBytes(), nil)
	case op.IsDelete():
		return result.Del().Header.Revision, ""
	case op.IsGet():
		printContents(server, op, result.Get().Header.Revision, (*pb.RangeResponse)(result.Get()))
		return result.Get().Header.Revision, ""
	}
	txn := result.Txn()
	_, steps, otherwise := op.Txn()
	if !txn.Succeeded {
		steps = otherwise
	}
	for i, step := range steps {
		if step.IsGet() { // it is the last step
			printContents(server, step, txn.Header.Revision, txn.Responses[i].GetResponseRange())
		} else if step.IsPut() || txn.Responses[i].GetResponseDeleteRange().Deleted > 0 {
			changes += change(step.KeyBytes(), step.ValueBytes())
		}
	}
	return txn.Header.Revision, changes
}

// do runs an operation, and prints what its reply says about the history.
func do(ctx context.Context, client *etcd.Client, op etcd.Op) (etcd.OpResponse, error) {
	server, before := client.Endpoints()[0], newest()
	result, err := client.Do(ctx, op)
	if err != nil {
		return result, err
	}
	revision, changes := printResults(server, op, result)
	if changes != "" {
		log.Printf("revision=%d changes=%s written at %s", revision, changes, server)
	}
	if revision < before {
		log.Printf("violation: the revision went back from %d to %d at %s", before, revision, server)
	}
	seen.Lock()
	defer seen.Unlock()
	seen.revision = max(seen.revision, revision)
	return result, nil
}
