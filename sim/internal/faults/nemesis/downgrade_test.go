package nemesis

import (
	"bytes"
	"testing"

	"barnabas/core/protocol"
)

func TestAWrongNodeResponseIsNotRewritten(t *testing.T) {
	w := protocol.NewWriter(nil)
	header := protocol.ResponseHeader{CorrelationId: 17, WrongNode: "2"}
	header.Encode(w, 1)
	for _, m := range []protocol.Message{&protocol.ApiVersionsRequest{}, &protocol.DescribeQuorumRequest{}} {
		request := rewrittenRequest{key: m.APIKey(), version: 2}
		if got := request.rewriteResponse(w.Bytes()); !bytes.Equal(got, w.Bytes()) {
			t.Errorf("%T: got %x, want %x", m, got, w.Bytes())
		}
	}
}
