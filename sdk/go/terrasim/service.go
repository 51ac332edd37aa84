// This file has the requests and replies of a service. Terrarium's docs/your-system/protocols.md defines the operations.

package terrasim

// A Request is one attempt at an operation by one of the simulator's clients. It is plain data, so a Node can keep it
// or write it to a log. Values that the operation does not have are zero.
type Request struct {
	Client   string
	ID       int64 // increases with each operation of the client; a retry has the same ID
	Op       string
	Key      string
	Expected int64
	Value    int64
}

// Reply reports that the operation succeeded. The value is ignored for put and add, which have no result.
func (p *Process) Reply(request Request, value int64) {
	out := p.reply(request)
	if request.Op != "put" && request.Op != "add" {
		out.integer("value", value)
	}
	out.end()
}

// ReplyValues reports the result of reading a log or a set.
func (p *Process) ReplyValues(request Request, values []int64) {
	out := p.reply(request)
	out.list("values")
	for _, value := range values {
		out.integer("", value)
	}
	out.end()
	out.end()
}

// ReplyFailed reports that this attempt certainly had no effect. The leader is the process to try next, or "".
func (p *Process) ReplyFailed(request Request, leader string) {
	out := p.reply(request)
	out.text("fate", "failed")
	if leader != "" {
		out.text("leader", leader)
	}
	out.end()
}

// ReplyUnknown reports that this attempt may or may not take effect.
func (p *Process) ReplyUnknown(request Request) {
	out := p.reply(request)
	out.text("fate", "unknown")
	out.end()
}

func (p *Process) reply(request Request) encoder {
	out := p.effect("reply")
	out.text("client", request.Client)
	out.integer("id", request.ID)
	return out
}
