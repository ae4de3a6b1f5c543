//go:build linux

package link

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net"
	"testing"
	"time"
)

func TestNoResponseArrivesBeforeTheRoundTrip(t *testing.T) {
	const roundTrip = 5 * time.Millisecond
	latencies, err := timeRequests(t.Context(), roundTrip, 5, 1)
	if err != nil || latencies[0] < roundTrip {
		t.Errorf("got %v and error %v, want at least %v", latencies, err, roundTrip)
	}
}

func TestForwardsAllBytesAndTheClose(t *testing.T) {
	sent := make([]byte, 1<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
	client, err := connect(t.Context(), time.Millisecond, func(server net.Conn) {
		_, _ = io.CopyN(server, server, int64(len(sent)))
	})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	go func() { _, _ = client.Write(sent) }()
	if got, err := io.ReadAll(client); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("got %d bytes and error %v, want the %d bytes that were sent", len(got), err, len(sent))
	}
}
