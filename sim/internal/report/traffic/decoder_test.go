package traffic

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/sim/kernel"
)

// piece is a part of a stream, like a chunk of package simnet.
type piece struct {
	from  *kernel.Node
	end   uint64
	bytes []byte
}

func (p piece) Happen()                                {}
func (p piece) Stream() (*kernel.Node, uint64, []byte) { return p.from, p.end, p.bytes }

func TestCallsAreDecodedHoweverTheStreamIsSplit(t *testing.T) {
	id, requests, responses := protocol.UUID{1}, protocol.NewWriter(nil), protocol.NewWriter(nil)
	exchange := func(version int16, request, response protocol.Message) {
		h := protocol.RequestHeader{RequestApiVersion: version, CorrelationId: int32(request.APIKey())}
		err := protocol.EncodeRequest(requests, h, request)
		if err == nil && response != nil {
			err = protocol.EncodeResponse(responses, version, h.CorrelationId, response)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	produce := protocol.NewProduceRequest()
	produce.TopicData = []protocol.TopicProduceData{{TopicId: id, PartitionData: []protocol.PartitionProduceData{{Index: 2}}}}
	exchange(13, produce, nil)
	exchange(4, &protocol.HeartbeatRequest{GroupId: "a\nb"}, &protocol.HeartbeatResponse{ErrorCode: protocol.ErrNotCoordinator})
	exchange(3, &protocol.EndTxnRequest{TransactionalId: "tx"}, nil)
	want := []string{
		"1 request Produce; topic orders; partition orders-2",
		"0 request Heartbeat; group a\nb",
		"0 request EndTxn; transactional ID tx",
		"0 ",
		"2 request Heartbeat; group a\nb; error NOT_COORDINATOR",
		"3 request EndTxn; transactional ID tx",
		"3 ",
	}
	node := kernel.New(env.Random{}).Add()
	for size := 1; size < 200; size += 3 {
		var got []string
		var fields string
		d := NewDecoder(func(c *Call) {
			got, fields = append(got, fmt.Sprint(c.State, " ", c.Subject.String())), fields+c.Request+"|"+c.Response+"|"
		})
		d.TopicName = func(protocol.UUID) string { return "orders" }
		for end, stream := range [][]byte{slices.Concat(requests.Bytes(), []byte{0, 0, 0, 1, 7}), responses.Bytes()} {
			for part := range slices.Chunk(stream, size) {
				d.Observe(kernel.Event{Kind: kernel.KindBytes}, piece{node, uint64(end), part})
			}
		}
		if pending := d.Pending(); len(pending) != 2 || pending[0].Name != "EndTxn" {
			t.Fatalf("pieces of %d bytes: pending calls: got %v, want EndTxn and the malformed one", size, pending)
		}
		d.Observe(kernel.Event{Kind: kernel.KindConnection}, piece{node, 1, nil})
		if !slices.Equal(got, want) {
			t.Fatalf("pieces of %d bytes:\ngot  %q\nwant %q", size, got, want)
		}
		for _, want := range []string{"Acks=0 ", "(orders) PartitionData=[{Index=2", `GroupId="a\nb"|ErrorCode=NOT_COORDINATOR|`, "1 bytes that cannot be decoded"} {
			if !strings.Contains(fields, want) {
				t.Fatalf("fields lack %q: %s", want, fields)
			}
		}
	}
}
