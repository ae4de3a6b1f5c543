package wire_test

import (
	"testing"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// Kafka ignores trailing bytes after a request, and some clients send them.
func TestBytesBehindARequestAreLetBe(t *testing.T) {
	w := protocol.NewWriter(nil)
	m := protocol.NewMetadataRequest()
	m.Topics = nil
	if err := protocol.EncodeRequest(w, protocol.RequestHeader{RequestApiVersion: 12, CorrelationId: 7}, m); err != nil {
		t.Fatal(err)
	}
	frame := append(w.Bytes()[4:], 0, 0, 0)
	f := wire.NewInspect(env.InlineWorkers{}, 1<<20, nil, nil)(frame, nil).(*wire.Facts)
	if f.Err != nil || f.Header.CorrelationId != 7 || f.Message.(*protocol.MetadataRequest).Topics != nil {
		t.Errorf("%+v", f)
	}
}
