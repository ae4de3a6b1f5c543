package api_test

import (
	"strings"
	"testing"

	"barnabas/core/protocol"
)

func TestMaxDecompressedMessageBytesLimitsEachCompressedRecord(t *testing.T) {
	r := newScriptedHarness(t)
	r.publish(topic("limited", 1, []int32{1}, []int32{1}, "max.decompressed.message.bytes", "1000", "compression.type", "gzip")...)
	small, large := strings.Repeat("x", 900), strings.Repeat("x", 1000)
	for _, c := range []struct {
		name  string
		batch []byte
		want  protocol.Error
	}{
		{"small records in a large batch", zstdBatch(t, batch(small, small, small)), protocol.ErrNone},
		{"one large record", zstdBatch(t, batch(small, large, small)), protocol.ErrInvalidRecord},
		{"compressed only by the broker", batch(large), protocol.ErrNone},
	} {
		if got := codeIn(r.request(produce("limited", -1, c.batch, 12), 12)); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
