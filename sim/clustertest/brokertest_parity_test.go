//go:build synctests

package clustertest_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/brokertest"
	"barnabas/sim/clustertest"
)

// broker is the API that real and simulated brokers share.
type broker interface {
	Address() string
	Kill()
	Stop()
	Restart()
	Pause()
	Resume()
	Fail(words string) (happened func() int)
}

var (
	_ broker = (*brokertest.Broker)(nil)
	_ broker = (*clustertest.Broker)(nil)
)

func TestOneTestRunsAgainstRealAndSimulatedBrokers(t *testing.T) {
	t.Run("real", func(t *testing.T) { runLifecycleFaults(t, brokertest.Start(t)) })
	t.Run("simulated", func(t *testing.T) {
		clustertest.Explore(t, 2, 1, func(t *testing.T, c *clustertest.Cluster) { runLifecycleFaults(t, c.Brokers()[0], kgo.Dialer(c.Dial)) })
	})
}

// runLifecycleFaults applies each fault to a broker, and checks that every acknowledged record is
// stored once.
func runLifecycleFaults(t *testing.T, b broker, options ...kgo.Opt) {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(b.Address()), kgo.AllowAutoTopicCreation(), kgo.ConsumeTopics("orders"))...)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	send := func(value string) {
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte(value)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	send("before")
	for _, end := range []func(){b.Kill, b.Stop, func() {}, func() { b.Pause(); b.Resume() }, func() { b.Pause(); b.Kill() }} {
		end()
		b.Restart()
		send("and again")
	}
	for _, pair := range [][2]string{{"pause", "heal"}, {"isolate", "restart"}, {"disk=full", "back"}, {"kill", "restart"}} {
		b.Fail(pair[0])
		b.Fail(pair[1])
		send("and again")
	}
	lost := b.Fail("Produce topic=orders lose=answer times=1")
	send("without an answer")
	if lost() != 1 {
		t.Errorf("%d responses were lost, want 1", lost())
	}
	var got []string
	for len(got) < 11 {
		fetches := client.PollFetches(t.Context())
		fetches.EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
	}
	if len(got) != 11 || got[0] != "before" || got[10] != "without an answer" {
		t.Errorf("stored records: %q", got)
	}
}
