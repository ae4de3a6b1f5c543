package net_test

import (
	stdnet "net"
	"testing"
	"time"

	"barnabas/net"
)

// Partial frames want four times the budget, and none of them is dropped as stalled (rule T9).
func TestSlowUploadsDelayNoPromptClient(t *testing.T) {
	const size, sentBytes = 256 << 10, 70 << 10
	w := newHarness(t, net.Options{FrameMemoryMax: 16 * size, StalledTimeout: time.Hour, PartialFrameTimeout: time.Hour})
	address, p := w.listenRetaining(t, defaultOptions), frame(make([]byte, size))
	prompt := connect(t, address)
	var slow []stdnet.Conn
	for range 64 {
		_, _ = prompt.Write(p)
		if err := awaitResponse(prompt); err != nil {
			t.Fatalf("beside %d partial frames: %v", len(slow), err)
		}
		slow = append(slow, connect(t, address))
		_, _ = slow[len(slow)-1].Write(p[:sentBytes])
	}
	for _, socket := range slow {
		go func() { _, _ = socket.Write(p[sentBytes:]) }()
	}
	for _, socket := range slow {
		if err := awaitResponse(socket); err != nil {
			t.Fatal(err)
		}
	}
}
