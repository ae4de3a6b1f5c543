package server_test

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/net/brokertest"
)

// servedOf opens n connections at once, and returns how many get a response.
func servedOf(t *testing.T, address string, n int) int {
	var served atomic.Int32
	var all sync.WaitGroup
	for range n {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		all.Go(func() {
			defer conn.Close()
			_, _ = conn.Write(new(kmsg.RequestFormatter).AppendRequest(nil, &kmsg.ApiVersionsRequest{}, 1))
			n, _ := conn.Read(make([]byte, 1))
			served.Add(int32(n))
		})
	}
	all.Wait()
	return int(served.Load())
}

func TestConnectionQuotas(t *testing.T) {
	t.Parallel()
	b := brokertest.Start(t, "listeners=PLAINTEXT://127.0.0.1:0", "quota.window.num=31")
	admin, err := kgo.NewClient(kgo.SeedBrokers(b.Address()), kgo.DisableClientMetrics())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	set := func(ip *string, rate float64) {
		t.Helper()
		request := kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "ip", Name: ip}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "connection_creation_rate", Value: rate, Remove: rate == 0}},
		}}}
		response, err := request.RequestWith(t.Context(), admin.SeedBrokers()[0]) // on one connection
		if err != nil || response.Entries[0].ErrorCode != 0 {
			t.Fatal(response, err)
		}
	}
	expect := func(what string, want int) {
		t.Helper()
		// More are rejected than the broker holds open.
		if got := servedOf(t, b.Address(), 60); got != want {
			t.Errorf("served %s: got %d, want %d", what, got, want)
		}
	}
	set(new("192.0.2.1"), 1)
	expect("with another address's quota", 60)
	set(nil, 1)
	expect("with the default", 30)
	set(new("::ffff:127.0.0.1"), 3)
	expect("with its own quota", 60)
	set(new("::ffff:127.0.0.1"), 0)
	set(new("localhost"), 100)
	for deadline := time.Now().Add(20 * time.Second); servedOf(t, b.Address(), 1) == 0; {
		if time.Now().After(deadline) {
			t.Fatal("the quota of a host name does not apply")
		}
	}
	set(new("localhost"), 0)
	admin.Close()
	b.Stop()
	b.Restart()
	expect("after a restart", 30)
}
