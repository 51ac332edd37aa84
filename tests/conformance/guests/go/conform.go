// The conformance guest in Go. ../python/conform.py specifies it.
package main

import (
	cryptorand "crypto/rand"
	"fmt"
	"math/rand"
	"os"
	"sort"
	"strings"

	"terrarium.invalid/sdk/terrasim"
)

type fields = terrasim.Fields

func pattern(offset, size int64) []byte {
	data := make([]byte, size)
	for i := range data {
		at := offset + int64(i)
		data[i] = byte(at + at/256)
	}
	return data
}

func checksum(total int64, data []byte) int64 {
	for _, one := range data {
		total = (total*31 + int64(one)) % 1000000007
	}
	return total
}

type conform struct {
	*terrasim.Process
	value, deadline          int64
	listeners, dialed        int64
	text                     string
	conn, size, sum, written int64
	store                    map[string]int64
	log                      []int64
}

func (c *conform) Start() {
	for index, folder := range []string{"data", "log", "conf"} {
		files := c.In(folder).BootFiles()
		var names []string
		for name := range files {
			names = append(names, name)
		}
		sort.Strings(names)
		for _, name := range names {
			c.Say("file", fields{"text": name, "folder": index, "size": len(files[name]), "sum": checksum(0, files[name])})
		}
	}
}

func (c *conform) Wake() { c.Say("woke", fields{"late": c.Now - c.deadline}) }

func (c *conform) Ask(client terrasim.Client, verb string, words fields) {
	switch {
	case words["file"] != nil:
		c.fileVerb(client, verb, words)
	case c.networkVerb(verb, words):
		client.Answer("")
	default:
		c.otherVerb(client, verb, words)
	}
}

func (c *conform) fileVerb(client terrasim.Client, verb string, words fields) {
	folder, file, offset, size := c.In(words.Text("folder")), words.Text("file"), words.Int("offset"), words.Int("size")
	finish := func(failed string) {
		if failed != "" {
			client.Fail(failed)
		} else {
			client.Answer("")
		}
	}
	switch verb {
	case "freplace":
		folder.Write(file, pattern(0, size), finish)
		c.Say("replaced", nil)
	case "fappend":
		folder.Append(file, offset, pattern(offset, size), finish)
	case "fscribble":
		folder.Append(file, offset, pattern(offset, size), nil)
		client.Answer("")
	case "fsync":
		folder.Sync(file, finish)
	case "ftruncate":
		folder.Truncate(file, size, finish)
	case "frename":
		folder.Rename(file, words.Text("to"), finish)
	case "fremove":
		folder.Remove(file, finish)
	case "fread":
		folder.Read(file, offset, size, func(data []byte, failed string) {
			if failed != "" {
				client.Fail(failed)
			} else {
				client.Answer(fmt.Sprintf("size=%d sum=%d", len(data), checksum(0, data)))
			}
		})
	}
}

// networkVerb reports whether the verb is one of its own.
func (c *conform) networkVerb(verb string, words fields) bool {
	switch verb {
	case "note":
		c.Send(words.Text("to"), "NOTE", fields{"number": words["number"], "text": words["text"]})
	case "blob":
		c.SendPacket(words.Text("to"), "BLOB", pattern(0, words.Int("size")), words.Int("term"))
	case "listen":
		c.listeners++
		c.Listen(c.listeners, words.Text("address"))
	case "dial":
		c.dialed++
		c.Dial(c.dialed, words.Text("address"), words.Int("limit"))
	case "stream":
		c.WriteConn(c.conn, pattern(c.written, words.Int("size")))
		c.written += words.Int("size")
	case "throttle":
		c.Throttle(c.conn, words.Text("how") == "stop")
	case "drain":
		c.Drained(c.conn)
	case "hangup":
		c.CloseConn(c.conn, words.Text("how") == "reset")
	default:
		return false
	}
	return true
}

func (c *conform) otherVerb(client terrasim.Client, verb string, words fields) {
	switch verb {
	case "sleep":
		c.deadline = c.Now + words.Int("time")
		c.WakeAt = c.deadline
		client.Answer(fmt.Sprintf("now=%d wall=%d", c.Now, c.WallMs))
	case "quit":
		c.Halt(int(words.Int("code")), words.Text("why"))
	case "assign":
		c.value = words.Int("number")
		c.State(map[bool]string{false: "zero", true: "set"}[c.value != 0])
		c.Say("assigned", fields{"text": "by verb", "number": c.value})
		client.Answer("")
	case "echo":
		outcomes := map[string]func(string){"ok": client.Answer, "failed": client.Fail, "unknown": client.Lose}
		outcomes[words.Text("fate")](words.Text("text"))
	case "garble":
		c.Say("garbled", fields{"text": "a\xffb"})
		client.Answer("a\xffb")
	case "roll":
		results := ""
		for i := int64(0); i < words.Int("count"); i++ {
			results += map[bool]string{false: "0", true: "1"}[c.Buggify("rare")]
		}
		client.Answer(results)
	case "dice":
		key := make([]byte, 4)
		cryptorand.Read(key)
		client.Answer(fmt.Sprintf("%d %d %x", c.Random.Intn(1000000), rand.Intn(1000000), key))
	case "explode":
		if words.Text("where") == "own" {
			panic("boom") // explode own
		}
		c.Buggify("undeclared") // explode sdk
	}
}

func (c *conform) Message(from, kind string, message fields) {
	c.text = message.Text("text")
	c.Say("noted", fields{"text": kind + " from " + from + " " + c.text, "number": message["number"]})
}

func (c *conform) Receive(packet terrasim.Packet) {
	c.Say("unpacked", fields{"text": packet.Kind + " from " + packet.From, "term": packet.Int("term"),
		"size": len(packet.Bytes), "sum": checksum(0, packet.Bytes)})
}

func (c *conform) Event(kind string, event fields) {
	switch kind {
	case "listening", "closed":
		c.Say(kind, fields{"text": event.Text("error")})
	case "opened":
		c.conn, c.size, c.sum, c.written = event.Int("conn"), 0, 0, 0
		c.Say(kind, fields{"text": event.Text("peer"), "accepted": event.Int("listener") != 0})
	case "bytes":
		data := event.Bytes("bytes")
		c.size, c.sum = c.size+int64(len(data)), checksum(c.sum, data)
		c.Say("received", fields{"size": c.size, "sum": c.sum})
	case "drained":
		c.Say(kind, nil)
	default:
		c.Say("unclaimed", fields{"text": event.Text("error")})
	}
}

func (c *conform) Look(show func(group, name string, value any)) {
	show("node", "value", c.value)
	show("node", "text", c.text)
}

func (c *conform) Serve(request terrasim.Request) {
	c.Probe("request")
	stale := c.Options.Text("bug") == "stale" && (request.Op == "get" || request.Op == "read")
	previous := c.store[request.Key]
	switch {
	case c.Name != "n1" && !stale:
		c.ReplyFailed(request, "n1")
	case request.Op == "append":
		c.log = append(c.log, request.Value)
		c.Reply(request, int64(len(c.log)-1))
	case request.Op == "read":
		c.ReplyValues(request, c.log)
	case request.Op == "put" && request.Value == 13:
		c.store[request.Key] = request.Value
		c.ReplyUnknown(request)
	default:
		if request.Op == "put" || request.Op == "cas" && previous == request.Expected {
			c.store[request.Key] = request.Value
		}
		c.Reply(request, previous)
	}
}

type limits struct {
	allowed int64
	seen    map[string]int64
}

func (l limits) Saw(trace, process string, now int64, event fields) (string, string) {
	l.seen[trace]++
	if trace == "assigned" && event.Int("number") == 666 {
		return "harmless", fmt.Sprintf("%s was assigned 666 %s at %d µs", process, event.Text("text"), now)
	}
	if trace == "end" && l.seen["crash"] > l.allowed {
		return "few-crashes", fmt.Sprintf("%d starts and %d crashes", l.seen["start"], l.seen["crash"])
	}
	return "", ""
}

func equal(query terrasim.Query) terrasim.Result {
	result := terrasim.Result{Holds: true}
	for _, node := range query.Up {
		c := node.(*conform)
		if c.value != query.Args.Int("number") {
			return terrasim.Result{Why: fmt.Sprintf("%s has %d", c.Name, c.value)}
		}
		result.Process = c.Name
	}
	return result
}

// params turns words of the form NAME or NAME:KIND into parameters. The default kind is number.
func params(words string) []fields {
	list := []fields{}
	for _, word := range strings.Fields(words) {
		name, kind, _ := strings.Cut(word, ":")
		switch {
		case name == "folder":
			list = append(list, fields{"name": name, "kind": "choice", "words": "data|log|conf", "optional": true, "standard": "data"})
		case strings.Contains(kind, "|"):
			list = append(list, fields{"name": name, "kind": "choice", "words": kind})
		case kind == "":
			list = append(list, fields{"name": name, "kind": "number"})
		default:
			list = append(list, fields{"name": name, "kind": kind})
		}
	}
	return list
}

func about() fields {
	verbs := fields{}
	for verb, words := range map[string]string{
		"freplace": "file:word size folder", "fappend": "file:word offset size folder",
		"fscribble": "file:word offset size folder", "fsync": "file:word folder", "ftruncate": "file:word size folder",
		"frename": "file:word to:word folder", "fremove": "file:word folder", "fread": "file:word offset size folder",
		"note": "to:word number text:text", "blob": "to:word term size", "listen": "address:word",
		"dial": "address:word limit:time", "stream": "size", "throttle": "how:stop|go", "drain": "",
		"hangup": "how:orderly|reset", "sleep": "time:time", "quit": "code why:text", "assign": "number",
		"echo": "fate:ok|failed|unknown text:text", "garble": "", "roll": "count", "dice": "", "explode": "where:own|sdk",
	} {
		verbs[verb] = fields{"params": params(words)}
	}
	service := os.Getenv("CONFORM_SERVICE")
	if service == "" {
		service = "kv"
	}
	return fields{
		"guest":     "conform",
		"summary":   "exercises every operation of an SDK",
		"processes": "n",
		"options": []fields{
			{"name": "crashes", "kind": "number", "standard": "100"},
			{"name": "bug", "kind": "choice", "words": "none|stale", "standard": "none", "planted": true},
		},
		"verbs":    verbs,
		"messages": map[string][]string{"NOTE": {"number"}, "BLOB": {"term"}},
		"traces": map[string][]string{"file": {"folder", "size", "sum"}, "replaced": {}, "unclaimed": {}, "noted": {"number"},
			"unpacked": {"term", "size", "sum"}, "listening": {}, "opened": {"accepted"}, "received": {"size", "sum"},
			"drained": {}, "closed": {}, "woke": {"late"}, "assigned": {"number"}, "garbled": {}},
		"states": []string{"zero", "set"},
		"roles":  fields{"setter": "set"},
		"checks": fields{"harmless": "no process is assigned 666", "few-crashes": "the crashes do not exceed the option crashes"},
		"conditions": fields{
			"equal": fields{"help": "every running process has the value {number}", "params": params("number")},
		},
		"probes":  []string{"request", "never reached"},
		"buggify": []string{"rare", "unused"},
		"looks":   true,
		"service": fields{"kind": service},
	}
}

func main() {
	terrasim.Main(terrasim.Guest{
		About: about(),
		Node:  func(p *terrasim.Process) terrasim.Node { return &conform{Process: p, store: map[string]int64{}} },
		Checks: func(options fields) terrasim.Checks {
			return limits{options.Int("crashes"), map[string]int64{}}
		},
		Conditions: map[string]terrasim.Condition{"equal": equal},
		Resign: func(altered terrasim.Altered) fields {
			altered.Fields["text"] = fmt.Sprintf("%s %d of %s for %s by %s", altered.Kind, altered.Fields.Int("number"),
				altered.From, altered.To, strings.Join(altered.Faulty, "+"))
			return altered.Fields
		},
		ResignPacket: func(altered terrasim.Altered) []byte {
			return pattern(0, int64(len(altered.Bytes))+altered.Fields.Int("term"))
		},
	})
}
