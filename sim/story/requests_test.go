package story

import (
	"encoding/binary"
	"slices"
	"testing"

	"barnabas/core/protocol"
)

// produceFrame returns the frame of a produce request.
func produceFrame(t *testing.T, version, acks int16, correlation int32) []byte {
	t.Helper()
	m := protocol.NewProduceRequest()
	m.Acks, m.TimeoutMs = acks, 1000
	m.TopicData = []protocol.TopicProduceData{{PartitionData: []protocol.PartitionProduceData{{Records: protocol.Records{Bytes: make([]byte, 100)}}}}}
	if version < 13 {
		m.TopicData[0].Name = "orders"
	}
	w := protocol.NewWriter(nil)
	h := protocol.RequestHeader{RequestApiKey: 0, RequestApiVersion: version, CorrelationId: correlation, ClientId: protocol.NullString{Value: "sim", Valid: true}}
	if err := protocol.EncodeRequest(w, h, m); err != nil {
		t.Fatal(err)
	}
	return w.Bytes()
}

// Requests are recognized however the stream is fragmented, including those with acks=0.
func TestRequestsAreReadFromTheStream(t *testing.T) {
	var bytes []byte
	var want []int32
	for version := int16(3); version <= 13; version++ {
		for _, acks := range []int16{-1, 0, 1} {
			number := int32(version)*10 + int32(acks)
			bytes = append(bytes, produceFrame(t, version, acks, number)...)
			if acks != 0 {
				want = append(want, number)
			}
		}
	}
	for piece := 1; piece < 300; piece += 7 {
		var s frameScanner
		var got []int32
		for part := range slices.Chunk(bytes, piece) {
			s.scan(part, func(head []byte) {
				if !isAcksZeroProduce(head) {
					got = append(got, int32(binary.BigEndian.Uint32(head[8:])))
				}
			})
		}
		if !slices.Equal(got, want) {
			t.Fatalf("in pieces of %d bytes: requests %v, want %v", piece, got, want)
		}
	}
}
