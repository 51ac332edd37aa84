package terrasim

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
)

const (
	fourNodes      = `{"world":"1","options":{"nodes":4}}`
	alteredMessage = `{"resign":"n2","to":"n3","faulty":["n2","n4"],"message":{"type":"VOTE","view":9007199254740993}}`
	alteredPacket  = `{"resign":"n2","to":"n3","faulty":["n2"],"type":"PING","fields":{"term":7},"bytes":"\u0003\u00ff"}`
)

func TestResignSeesTheAlteredMessageAndTheFaultyNodes(t *testing.T) {
	guest := guestOf(nil, nil)
	guest.Resign = func(a Altered) Fields {
		return Fields{"view": a.Fields["view"],
			"saw": fmt.Sprintln(a.From, a.To, a.Kind, a.Options.Int("nodes"), a.IsFaulty("n4"), a.IsFaulty("n3"))}
	}

	got := run(t, guest, fourNodes, alteredMessage)

	expect(t, got[1], `{"message":{"saw":"n2 n3 VOTE 4 true false\n","type":"VOTE","view":9007199254740993}}`)
}

func TestResignPacketEncodesTheAlteredFields(t *testing.T) {
	guest := guestOf(nil, nil)
	guest.ResignPacket = func(a Altered) []byte {
		return append([]byte(a.Kind), byte(a.Fields.Int("term")), a.Bytes[1])
	}

	got := run(t, guest, fourNodes, alteredPacket)

	expect(t, got[1], `{"bytes":"PING\u0007ÿ"}`)
}

func TestNilLeavesAnAlteredMessageAsItIs(t *testing.T) {
	guest := guestOf(nil, nil)
	guest.Resign = func(Altered) Fields { return nil }
	guest.ResignPacket = func(Altered) []byte { return nil }

	got := run(t, guest, fourNodes, alteredMessage, alteredPacket)

	if got[1] != "{}" || got[2] != "{}" {
		t.Errorf("responses: %v", got)
	}
}

func TestAMissingResignCallbackIsAnError(t *testing.T) {
	got := run(t, guestOf(nil, nil), fourNodes, alteredMessage, alteredPacket)

	expect(t, got[1], `"error"`, "Guest.Resign is nil")
	expect(t, got[2], `"error"`, "Guest.ResignPacket is nil")
}

func TestTheDeclarationIsPassedThroughWithResigns(t *testing.T) {
	resign := func(Altered) Fields { return nil }
	for _, test := range []struct {
		declared any
		resign   func(Altered) Fields
		want     string
	}{
		{Fields{"tolerates": 2, "new": []int{1}}, nil, `"byzantine":{"new":[1],"tolerates":2}`},
		{map[string]string{"tolerates": "third"}, resign, `"byzantine":{"resigns":true,"tolerates":"third"}`},
		{nil, resign, `"byzantine":{"resigns":true}`},
		{Fields{"resigns": false}, resign, `"byzantine":{"resigns":false}`},
		{"third", resign, `"byzantine" in Guest.About must be an object`},
	} {
		guest := guestOf(nil, nil)
		guest.About["byzantine"], guest.Resign = test.declared, test.resign
		var out bytes.Buffer

		if err := serve(guest, strings.NewReader(""), &out); err != io.EOF {
			out.WriteString(err.Error())
		}

		expect(t, out.String(), test.want)
	}
}

func TestIntReadsEveryIntegerType(t *testing.T) {
	type height uint16
	for _, seven := range []any{7, int8(7), int64(7), uint(7), uint64(7), height(7)} {
		if got := (Fields{"n": seven}).Int("n"); got != 7 {
			t.Errorf("a %T reads as %d", seven, got)
		}
	}
	if got := (Fields{"n": "7"}).Int("n"); got != 0 {
		t.Errorf("a string reads as %d", got)
	}
}
