// A client that tests the guarantees of etcd: https://etcd.io/docs/latest/learning/api_guarantees/
//
// It translates the simulator's requests, which the check `linearizable` judges. Next to them, it
// runs further operations and watches. It prints what it sees, and etcd.scn judges those lines.
//
// usage: client SERVER,SERVER,... FEATURE,FEATURE,...
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

// Maelstrom's error codes.
const (
	indefinite = 13
	mismatch   = 22
)

type request struct {
	Type, Key       string
	Value, From, To json.Number
	ID              int64 `json:"msg_id"`
	TimeoutMs       int64 `json:"timeout_ms"`
}

// Each world enables some of these; see `features=` in etcd.scn.
var uses = map[string]bool{
	"none": false, "delete": false, "txn": false, "past-read": false, "large-value": false,
	"compact": false, "defragment": false,
	"past-watch": false, "future-watch": false, "many-watches": false, "slow-watch": false, "progress": false,
}

func enable(features []string) {
	for _, feature := range features {
		if _, known := uses[feature]; !known {
			log.Fatalf("error: there is no feature %q; etcd.scn lists them", feature)
		}
		uses[feature] = true
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func connect(server string) *etcd.Client {
	// By default, gRPC waits for up to two minutes between its attempts.
	retries := grpc.ConnectParams{MinConnectTimeout: time.Second,
		Backoff: backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 2, MaxDelay: time.Second}}
	client, err := etcd.New(etcd.Config{Endpoints: []string{server + ":2379"}, Logger: zap.NewNop(),
		DialOptions: []grpc.DialOption{grpc.WithConnectParams(retries)}})
	check(err)
	return client
}

// number returns the value of a key, or 0 if it does not exist.
func number(found *etcd.GetResponse) int {
	if len(found.Kvs) == 0 {
		return 0
	}
	value, err := strconv.Atoi(string(found.Kvs[0].Value))
	check(err)
	return value
}

func operationOf(r request) etcd.Op {
	switch r.Type {
	case "read":
		return etcd.OpGet(r.Key)
	case "write":
		return etcd.OpPut(r.Key, r.Value.String())
	}
	expected := etcd.Compare(etcd.Value(r.Key), "=", r.From.String())
	if r.From == "0" {
		expected = etcd.Compare(etcd.Version(r.Key), "=", 0)
	}
	return etcd.OpTxn([]etcd.Cmp{expected}, []etcd.Op{etcd.OpPut(r.Key, r.To.String())}, []etcd.Op{etcd.OpGet(r.Key)})
}

func translate(client *etcd.Client, r request) map[string]any {
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(r.TimeoutMs)*time.Millisecond)
	defer cancel()
	switch result, err := do(ctx, client, operationOf(r)); {
	case err != nil:
		return map[string]any{"type": "error", "code": indefinite, "text": err.Error()}
	case r.Type == "read":
		return map[string]any{"type": "read_ok", "value": number(result.Get())}
	case r.Type == "cas" && !result.Txn().Succeeded:
		found := (*etcd.GetResponse)(result.Txn().Responses[0].GetResponseRange())
		return map[string]any{"type": "error", "code": mismatch, "value": number(found)}
	}
	return map[string]any{"type": r.Type + "_ok"}
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: client SERVER,SERVER,... FEATURE,FEATURE,...")
	}
	enable(strings.Split(os.Args[2], ","))
	servers := strings.Split(os.Args[1], ",")
	var clients []*etcd.Client
	for _, server := range servers {
		clients = append(clients, connect(server))
	}
	go keepWatching(clients)

	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for input.More() {
		var message struct {
			Dest string
			Body request
		}
		check(input.Decode(&message))
		client := clients[slices.Index(servers, message.Dest)]
		reply := translate(client, message.Body)
		go runRandomOperations(client) // so they follow the pace of the world's workload
		reply["in_reply_to"] = message.Body.ID
		check(output.Encode(map[string]any{"body": reply}))
	}
}
