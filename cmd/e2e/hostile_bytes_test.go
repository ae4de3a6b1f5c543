//go:build e2e

package e2e

import (
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// disconnectCounter counts the connections a client loses.
type disconnectCounter struct{ count atomic.Int64 }

func (d *disconnectCounter) OnBrokerDisconnect(kgo.BrokerMetadata, net.Conn) { d.count.Add(1) }

// TestRealHostileBytes sends malformed frames while another client produces. That client must lose
// neither records nor its connection.
func TestRealHostileBytes(t *testing.T) {
	t.Parallel()
	b := startBroker(t, t.TempDir())
	lost := &disconnectCounter{}
	good := newClient(t, b, kgo.AllowAutoTopicCreation(), kgo.DefaultProduceTopic("topic"), kgo.WithHooks(lost))
	ctx, sent := testContext(t), int64(0)
	produce := func() {
		t.Helper()
		result := good.ProduceSync(ctx, kgo.StringRecord("value"))
		if r, err := result.First(); err != nil || r.Offset != sent {
			t.Fatalf("the other client: %v, offset %d, want %d", err, r.Offset, sent)
		}
		sent++
	}
	produce()

	metadata := kmsg.NewPtrMetadataRequest()
	metadata.SetVersion(12)
	whole := string(kmsg.NewRequestFormatter().AppendRequest(nil, metadata, 1))
	for _, c := range []struct{ name, bytes string }{
		{"text", "hello, is anybody there?\n"},
		{"TLS", "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03"},
		{"greatest frame", "\x7f\xff\xff\xff"},
		{"negative frame", "\xff\xff\xff\xff"},
		{"frame above socket.request.max.bytes", "\x06\x40\x00\x01"},
		{"empty frame", "\x00\x00\x00\x00"},
		{"frame too short for a header", "\x00\x00\x00\x02\x00\x03"},
		{"frame of noise", "\x00\x00\x00\x20" + strings.Repeat("\xa5", 32)},
		{"huge count in a known request", "\x00\x00\x00\x10\x00\x03\x00\x00\x00\x00\x00\x01\xff\xff\x7f\xff\xff\xff\x00\x00"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := dialRaw(t, b)
			if _, err := r.Write([]byte(c.bytes)); err != nil {
				t.Fatal(err)
			}
			produce()
			r.expectClosed()
			produce()
		})
	}

	// A partial frame may come from a slow client. The broker waits for the rest without blocking
	// other clients, and then responds.
	slow := dialRaw(t, b)
	half := len(whole) / 2
	fmt.Fprint(slow, whole[:half])
	produce()
	fmt.Fprint(slow, whole[half:])
	slow.CorrelationID = 1
	slow.receive(metadata)

	// A client that disconnects in the middle of a frame does not affect others.
	gone := dialRaw(t, b)
	fmt.Fprint(gone, whole[:half])
	must(t, gone.Conn.Conn.(*net.TCPConn).CloseWrite())
	gone.expectClosed()
	produce()

	if n := lost.count.Load(); n != 0 {
		t.Errorf("the other client lost %d connections", n)
	}
	if output := b.stderr(); strings.Contains(output, "panic") || strings.Contains(output, "goroutine") {
		t.Error(output)
	}
}
