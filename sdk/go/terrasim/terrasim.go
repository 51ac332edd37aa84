// Package terrasim tests a distributed protocol that is written in Go with Terrarium's deterministic simulator.
//
// Implement the protocol as a Node that embeds a *Process, and call Main. The simulator calls the Node's methods to
// deliver inputs. The protocol must get time, files and messages only from Process. Otherwise runs are not
// reproducible. A world is one simulated run, with its cluster, workload and faults.
//
// These two commands are equivalent:
//
//	./lease run scenarios/first.scn
//	terrarium sim run --guest ./lease scenarios/first.scn
//
// # Determinism
//
// Main replaces crypto/rand.Reader with a seeded stream for each simulated process. It also seeds the global functions
// of math/rand whenever a process starts. Libraries that use either are therefore reproducible. Keys and tokens that
// such a program generates are predictable, so never call Main in a program that handles real secrets. Importing the
// package changes nothing.
//
// The package cannot control the iteration order of maps, goroutines, select, time.Now, hash/maphash or the global
// functions of math/rand/v2. Sort the keys of a map before you act on them. "sim twice" detects such mistakes.
//
// Terrarium's sdk/pipe.md describes how this package communicates with the simulator.
package terrasim

import (
	"encoding/json"
	"reflect"
	"strconv"
)

// Fields are the named values of a message, an operation, a trace event or the cluster's options.
type Fields map[string]any

// Int returns the named integer, or 0 if there is none. It can have any integer type. An unsigned one above the range
// of int64 keeps its bits, so that uint64(f.Int(name)) restores it.
func (f Fields) Int(name string) int64 {
	if number, ok := f[name].(json.Number); ok {
		if large, err := strconv.ParseUint(string(number), 10, 64); err == nil {
			return int64(large)
		}
		value, _ := number.Int64()
		return value
	}
	switch value := reflect.ValueOf(f[name]); {
	case value.CanInt():
		return value.Int()
	case value.CanUint():
		return int64(value.Uint())
	}
	return 0
}

// Text returns the named string, or "" if there is none.
func (f Fields) Text(name string) string {
	value, _ := f[name].(string)
	return value
}

// Bool returns the named flag, or false if there is none.
func (f Fields) Bool(name string) bool {
	value, _ := f[name].(bool)
	return value
}

// Bytes returns the named byte string of an event, such as the "bytes" that arrived on a connection.
func (f Fields) Bytes(name string) []byte { return toBytes(f.Text(name)) }

// A Node is one simulated process. After a crash, a new Node starts with the files that survived on its disk.
//
// A Node that embeds a *Process can leave out Message and Ask if it never receives these inputs. It can also implement
// Receiver, Server, Eventer and Looker.
type Node interface {
	// Start is called when the process starts or restarts.
	Start()
	// Wake is called when the clock reaches WakeAt.
	Wake()
	// Message is called when a message from Send arrives. Messages may be lost, duplicated or delayed.
	Message(from, kind string, fields Fields)
	// Ask is called when a client requests an operation. The verb is one of the protocol's verbs.
	Ask(client Client, verb string, words Fields)
}

// A Receiver is a Node that receives the packets of SendPacket. Packets may be lost, duplicated or delayed.
type Receiver interface {
	Receive(packet Packet)
}

// A Server is a Node that implements the "service" that About declares.
type Server interface {
	Serve(request Request)
}

// An Eventer is a Node that also receives connection events (opened, bytes, closed, listening, drained), and the
// completions of file operations that have no callback (done, data).
type Eventer interface {
	Event(kind string, fields Fields)
}

// A Looker is a Node that shows its state on the web page of a run. Declare "looks": true in About.
type Looker interface {
	// Look calls show once for each value, which is formatted like fmt.Sprint. It must not change the Node.
	Look(show func(group, name string, value any))
}

// Checks are the invariants of the protocol. One value observes all processes of a world.
type Checks interface {
	// Saw is called for each trace event, and with "start" or "crash" when a process starts or crashes. The last call
	// has the trace "end" and no process. Saw returns the name of the violated check and an explanation, or two empty
	// strings if no check is violated.
	Saw(trace, process string, now int64, numbers Fields) (check, why string)
}

// A Condition decides whether a line such as "within 5s expect converged" holds. It must not change any Node.
type Condition func(query Query) Result

// A Query is the input of a Condition.
type Query struct {
	Args Fields // the parameters in the scenario line
	Now  int64  // the simulator's global time, in microseconds
	Up   []Node // the processes that are running; only the honest ones if About claims to tolerate Byzantine nodes
}

// A Result is the output of a Condition.
type Result struct {
	Holds   bool
	Process string // optional: the process that made the condition true, for "as NAME"
	Why     string // optional: an explanation for the report
}

// A Guest is a protocol under test. About describes it to the simulator: guest, summary, processes, options and so on.
type Guest struct {
	About      Fields
	Node       func(*Process) Node
	Checks     func(options Fields) Checks
	Conditions map[string]Condition // one for each name in the "conditions" of About

	// Resign signs a message of Send again after the simulator has altered it for a Byzantine node. It returns the
	// fields to send, and may change and return those of its argument. If it returns nil, the altered message is sent
	// as it is. It must use only the keys of the faulty nodes, and must not change any Node.
	//
	// Setting Resign or ResignPacket adds "resigns": true to the "byzantine" of About.
	Resign func(altered Altered) Fields
	// ResignPacket does the same for a packet of SendPacket. It encodes the altered fields into the packet's bytes,
	// signs them and returns them. If it returns nil, the packet keeps its original bytes.
	ResignPacket func(altered Altered) []byte
}
