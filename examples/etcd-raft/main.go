// A key-value service on etcd's raft library. The simulator supplies the clients, the faults and the checks.
package main

import (
	"go.etcd.io/raft/v3"
	"terrarium.invalid/sdk/terrasim"
)

type fields = terrasim.Fields

func main() {
	messages := fields{}
	for _, kind := range []string{"MsgProp", "MsgApp", "MsgAppResp", "MsgPreVote", "MsgPreVoteResp", "MsgVote",
		"MsgVoteResp", "MsgSnap", "MsgHeartbeat", "MsgHeartbeatResp", "MsgReadIndex", "MsgReadIndexResp"} {
		messages[kind] = []string{"term", "index", "commit", "entries", "reject"}
	}
	terrasim.Main(terrasim.Guest{
		Node: func(p *terrasim.Process) terrasim.Node {
			return &node{Process: p, bug: p.Options.Text("bug"), storage: raft.NewMemoryStorage(),
				writes: map[string]terrasim.Request{}, forwarded: map[string]bool{}}
		},
		About: fields{
			"guest":     "etcd-raft",
			"summary":   "a key-value store on etcd's raft library",
			"processes": "n",
			"service":   fields{"kind": "kv", "deduplicates": true, "recovery": "20s"},
			"options": []fields{
				{"name": "tick", "kind": "time", "standard": "50ms", "help": "the interval of raft's clock and heartbeats"},
				{"name": "election", "kind": "number", "standard": "10", "help": "the shortest election timeout, in ticks"},
				{"name": "prevote", "kind": "choice", "words": "off|on", "standard": "off", "help": "raft's PreVote"},
				{"name": "checkquorum", "kind": "choice", "words": "off|on", "standard": "off", "help": "raft's CheckQuorum"},
				{"name": "snapshot", "kind": "number", "standard": "100", "help": "the number of entries between snapshots"},
				{"name": "batch", "kind": "number", "standard": "1024", "help": "the bytes of entries in a message; 0: one entry"},
				{"name": "retry", "kind": "choice", "words": "off|on", "standard": "off",
					"help": "repeat a slow ReadIndex request with the same context, as etcd's server did"},
				{"name": "bug", "kind": "choice", "standard": "none", "planted": true, "help": "a deliberate bug",
					"words": "none|send-before-sync|vote-not-synced|local-reads|no-checksum|no-sync-after-restart|" +
						"applied-twice|vote-forgotten"},
			},
			"messages": messages,
			"states":   []string{"following", "campaigning", "leading"},
			"roles":    fields{"leader": "leading", "follower": "following", "candidate": "campaigning"},
			"looks":    true,
			"probes":   []string{"torn tail", "snapshot taken", "snapshot installed", "duplicate write"},
			"buggify":  []string{"campaign-at-start", "early-snapshot"},
			"worlds": []string{
				"cluster etcd-raft nodes=[3|3|3|5] tick=[60ms..100ms] election=[4..10] prevote=[off|on] " +
					"checkquorum=[off|on] snapshot=[10..300]",
				"run [2s..8s]",
			},
		},
	})
}
