package simnet_test

import (
	"testing"
	"time"

	"barnabas/sim/simnet"
)

// Two connections send 500 kB each in both directions, which takes a second at 1 MB/s per direction.
func TestConnectionsShareTheBandwidthOfTheirLink(t *testing.T) {
	for _, chunkPercent := range []uint64{0, 100} {
		w := newTestNetwork(1, 2)
		w.net.SetFaults(simnet.Faults{BytesPerSecond: 1_000_000, ChunkPercent: chunkPercent})
		var ends []*recordingConn
		for range 2 {
			server, client := w.connectPair(t)
			ends = append(ends, server, client)
		}
		received := 0
		for i, end := range ends {
			end.onFrame = func() { received++ }
			w.do(i%2, func() { end.conn.Send([][]byte{frame(payload(i, 500_000))}, nil) })
		}
		isDone := func() bool { return received == len(ends) }
		if w.runUntil(980*time.Millisecond, isDone) {
			t.Errorf("%d%% chunked: the frames arrived within 980ms", chunkPercent)
		}
		if !w.runUntil(40*time.Millisecond, isDone) {
			t.Errorf("%d%% chunked: frames after 1.02s: got %d, want %d", chunkPercent, received, len(ends))
		}
	}
}
