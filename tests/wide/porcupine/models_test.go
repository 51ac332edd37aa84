package porcupinetest

import (
	"fmt"
	"sort"

	"github.com/anishathalye/porcupine"
)

// call is an operation with its arguments.
type call struct {
	client, op, key string
	expected, value int64
}

// reply is the result of an operation. Porcupine gets a nil *reply if the outcome is unknown.
type reply struct {
	number int64
	list   []int64
}

// state is the state of one key, or of a service that has no keys.
type state struct {
	number int64
	holder string
	list   []int64
}

func oneIf(condition bool) reply {
	if condition {
		return reply{number: 1}
	}
	return reply{}
}

func sorted(list []int64) []int64 {
	list = append([]int64{}, list...)
	sort.Slice(list, func(i, j int) bool { return list[i] < list[j] })
	return list
}

func sameList(a, b []int64) bool {
	for i := range a {
		if i >= len(b) || a[i] != b[i] {
			return false
		}
	}
	return len(a) == len(b)
}

// apply is the sequential specification in docs/reference/formats/service-history.md. It never changes a list in place.
func apply(service string, s state, c call) (state, reply) {
	switch service + " " + c.op {
	case "kv get", "counter read":
		return s, reply{number: s.number}
	case "kv put":
		return state{number: c.value}, reply{}
	case "kv cas":
		if s.number == c.expected {
			return state{number: c.value}, reply{number: s.number}
		}
		return s, reply{number: s.number}
	case "log append":
		return state{list: append(s.list[:len(s.list):len(s.list)], c.value)}, reply{number: int64(len(s.list))}
	case "log read", "set read":
		return s, reply{list: s.list}
	case "set add":
		for _, value := range s.list {
			if value == c.value {
				return s, reply{}
			}
		}
		return state{list: sorted(append([]int64{c.value}, s.list...))}, reply{}
	case "counter add":
		return state{number: s.number + c.value}, reply{}
	case "lock acquire":
		if s.holder == "" {
			s.holder = c.client
		}
		return s, oneIf(s.holder == c.client)
	case "lock release":
		if s.holder == c.client {
			return state{}, oneIf(true)
		}
		return s, oneIf(false)
	}
	panic(fmt.Sprintf("the service %q has no operation %q", service, c.op))
}

// operation is a call with the lines of its events. The outcome is "" if it has no completion.
type operation struct {
	call
	reply
	outcome            string
	invoked, completed int
}

// ask returns Porcupine's verdict on the events up to and including line `last`. It gives up after a number of steps instead
// of a time, so that the test has the same result on every machine.
func ask(service string, operations []operation, last int) porcupine.CheckResult {
	keys := map[string][]porcupine.Operation{}
	for i := range operations {
		o := operations[i]
		if o.completed > last {
			o.outcome = ""
		}
		if service == "set" {
			o.list = sorted(o.list)
		}
		// An unknown operation stays open forever. If it had no effect, Porcupine can place it after all others.
		p := porcupine.Operation{Input: o.call, Call: int64(o.invoked), Output: (*reply)(nil), Return: 1 << 40}
		if o.outcome == "ok" {
			p.Output, p.Return = &o.reply, int64(o.completed)
		} else if o.outcome == "failed" || o.op == "get" || o.op == "read" {
			continue
		}
		if o.invoked <= last {
			keys[o.key] = append(keys[o.key], p)
		}
	}
	verdict := porcupine.Ok
	for _, history := range keys {
		steps := 0
		model := porcupine.Model{
			Init: func() interface{} { return state{} },
			Step: func(s, input, output interface{}) (bool, interface{}) {
				if steps++; steps > stepsMax {
					return false, s
				}
				next, want := apply(service, s.(state), input.(call))
				got := output.(*reply)
				return got == nil || (got.number == want.number && sameList(got.list, want.list)), next
			},
			Equal: func(a, b interface{}) bool {
				steps++ // Porcupine compares a new state with all that the same operations have produced
				x, y := a.(state), b.(state)
				return x.number == y.number && x.holder == y.holder && sameList(x.list, y.list)
			},
		}
		if porcupine.CheckOperations(model, history) {
			continue
		}
		if steps <= stepsMax {
			return porcupine.Illegal
		}
		verdict = porcupine.Unknown
	}
	return verdict
}
