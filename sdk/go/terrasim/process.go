// This file has the Process, and its effects other than file and connection operations.

package terrasim

import (
	"fmt"
	"math/rand"
)

// Process gives a Node its name, clocks and files, and the methods that produce effects.
type Process struct {
	Name    string
	Options Fields
	Now     int64 // the monotonic clock of this process, in microseconds
	WallMs  int64 // the wall clock, in milliseconds since 1970; it can jump
	WakeAt  int64 // set this to the time at which Wake should be called; 0 means never
	Random  *rand.Rand
	Files   map[string][]byte // the files of all folders when the process started
	Folder                    // the file operations, in the folder "data"

	world      *world
	node       Node
	bootFiles  []bootFile
	operations []operation // the file operations that have not completed
	tag        int64
	buggify    splitMix
	entropy    splitMix // the stream behind crypto/rand
}

// Message fails the step. A Node that receives the messages of Send defines its own.
func (p *Process) Message(from, kind string, fields Fields) {
	panic(fmt.Sprintf("%T received a message, but has no method Message(from, kind string, fields Fields)", p.node))
}

// Ask fails the step. A Node with verbs defines its own.
func (p *Process) Ask(client Client, verb string, words Fields) {
	panic(fmt.Sprintf("%T received a verb, but has no method Ask(client Client, verb string, words Fields)", p.node))
}

// effect begins an effect. The caller adds its members and calls end.
func (p *Process) effect(name string) encoder {
	w := p.world
	if w.current != p {
		panic("an effect of " + p.Name + " is allowed only in a step of that process")
	}
	if !w.hasEffects {
		w.hasEffects = true
		w.out.list("do")
	}
	w.out.object("")
	w.out.text("do", name)
	return w.out
}

// Do produces any of the effects that sdk/pipe.md lists. Completions go to the Node's Event method.
func (p *Process) Do(effect string, fields Fields) {
	out := p.effect(effect)
	out.fields(fields)
	out.end()
	if tag, has := fields["tag"]; has && effect != "answer" {
		p.reserve(tag, effect == "read")
	}
}

func newMessage(kind string, fields Fields) Fields {
	message := Fields{"type": kind}
	for name, value := range fields {
		message[name] = value
	}
	return message
}

// Send sends a message to the named process. The fields are encoded with encoding/json.
func (p *Process) Send(to, kind string, fields Fields) {
	out := p.effect("send")
	out.text("to", to)
	out.json("message", newMessage(kind, fields))
	out.end()
}

// SendPacket sends bytes in the protocol's own format to the named process. It copies data.
//
// The kind and the numbers appear in traces, and scenarios can wait for them. The numbers are the fields that About
// declares for this kind in "messages", in that order.
func (p *Process) SendPacket(to, kind string, data []byte, numbers ...int64) {
	names := p.world.declared.Messages[kind]
	if len(numbers) > len(names) {
		panic(fmt.Sprintf(`the packet %s has %d numbers, but About declares %d fields for it in "messages"`,
			kind, len(numbers), len(names)))
	}
	out := p.effect("packet")
	out.text("to", to)
	out.text("type", kind)
	if len(numbers) > 0 {
		out.object("fields")
		for i, value := range numbers {
			out.integer(names[i], value)
		}
		out.end()
	}
	out.bytes("bytes", data)
	out.end()
}

// A Packet has arrived from SendPacket. The Node may keep it.
type Packet struct {
	From, Kind string
	Bytes      []byte
	numbers    []number
}

type number struct {
	name  string
	value int64
}

// Int returns the named field of the packet, or 0 if there is none.
func (p Packet) Int(name string) int64 {
	for _, one := range p.numbers {
		if one.name == name {
			return one.value
		}
	}
	return 0
}

// Say reports a trace event to the timeline and the checks.
func (p *Process) Say(trace string, numbers Fields) {
	all := Fields{"name": trace}
	for name, value := range numbers {
		all[name] = value
	}
	p.Do("trace", all)
}

// State sets the state of this process to one of the protocol's states.
func (p *Process) State(state string) {
	out := p.effect("state")
	out.text("state", state)
	out.end()
}

// Probe reports that the process has reached one of the "probes" of About. The fuzzer counts them as coverage.
func (p *Process) Probe(name string) {
	out := p.effect("probe")
	out.text("name", name)
	out.end()
}

// Buggify reports whether to take a rare but legal branch. The site is one of the names in the "buggify" of About.
// The result is always false unless the world enables the site.
func (p *Process) Buggify(site string) bool {
	for i, name := range p.world.declared.Buggify {
		if name == site {
			ppm := p.world.buggifyPPM[i]
			return ppm >= 0 && int64(p.buggify.next()%1000000) < ppm
		}
	}
	panic(fmt.Sprintf(`the site %q is not declared: add it to "buggify" in About`, site))
}

// Halt makes the process exit after this step, as a server does when it cannot use its disk.
func (p *Process) Halt(code int, why string) {
	out := p.effect("halt")
	out.integer("code", int64(code))
	out.text("why", why)
	out.end()
}

// A Client has requested an operation and waits for its result.
type Client struct {
	process *Process
	tag     int64
}

// Answer reports that the operation succeeded.
func (c Client) Answer(text string) { c.end("ok", text) }

// Fail reports that the operation failed and certainly had no effect.
func (c Client) Fail(text string) { c.end("failed", text) }

// Lose reports that the outcome is unknown: the operation may or may not have taken effect.
func (c Client) Lose(text string) { c.end("unknown", text) }

func (c Client) end(fate, text string) {
	c.process.Do("answer", Fields{"tag": c.tag, "fate": fate, "text": text})
}
