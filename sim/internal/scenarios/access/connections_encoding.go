package access

import (
	"encoding/binary"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// malformedFields sends bodies that break one rule of the encoding each. Each must close its connection.
func (w *connectionsRun) malformedFields() {
	const classic, flexible = 0, 5 // versions of DescribeGroups: an array of strings, and then a flag and tags
	for _, c := range []struct {
		defect  string
		version int16
		body    []byte
	}{
		{"a null array", classic, []byte{0xff, 0xff, 0xff, 0xff}},
		{"a negative array length", classic, []byte{0xff, 0xff, 0xff, 0xfe}},
		{"a null string", classic, []byte{0, 0, 0, 1, 0xff, 0xff}},
		{"a negative string length", classic, []byte{0, 0, 0, 1, 0xff, 0xfe}},
		{"a string of 32,768 bytes", flexible, slices.Concat([]byte{2}, binary.AppendUvarint(nil, 1<<15+1), make([]byte, 1<<15+2))},
		{"a varint of six bytes", flexible, []byte{0x81, 0x80, 0x80, 0x80, 0x80, 0, 0, 0}},
		{"a varint beyond 32 bits", flexible, []byte{0x81, 0x80, 0x80, 0x80, 0x10, 0, 0}},
		{"missing tagged fields", flexible, []byte{1, 0, 9}},
		{"a truncated tagged field", flexible, []byte{1, 0, 1, 7, 9, 0}},
	} {
		w.r.Step("send a request with %s", c.defect)
		l, empty := w.dial(), &protocol.DescribeGroupsRequest{Groups: []string{}}
		body := protocol.NewWriter(nil)
		empty.Encode(body, c.version)
		request := l.prepare(empty, c.version).bytes
		l.write(framed(slices.Concat(request[:len(request)-body.Len()], c.body)))
		l.awaitImmediateClose()
	}
}

// truncatedRequests checks that no proper prefix of a request is served.
func (w *connectionsRun) truncatedRequests() {
	for range 24 {
		l := w.dial()
		request := scenario.Pick[protocol.Message](w.r, w.longPollRequest(0), w.produceRequest(1, 1))
		p := l.prepare(request, scenario.Latest).bytes
		p = p[:w.r.Between(1, len(p)-1)]
		w.r.Step("send the first %d bytes of %T", len(p), request)
		l.write(framed(p))
		l.awaitImmediateClose()
	}
}

// unknownTags checks that a tagged field from a later release is skipped (KIP-482).
func (w *connectionsRun) unknownTags() {
	const tag = 40
	l := w.dial()
	for _, request := range []protocol.Message{protocoltest.Metadata(pipelineTopic), w.longPollRequest(0), protocol.NewDescribeClusterRequest()} {
		w.r.Step("send %T with an unknown tagged field", request)
		c := l.prepare(request, scenario.Latest)
		l.write(framed(append(c.bytes[:len(c.bytes)-1], 1, tag, 2, 0xff, 0xff))) // replaces the tag count 0
		w.r.Expect(l.mustReceive(c))
	}
	l.close()
}
