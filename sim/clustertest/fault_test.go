//go:build synctests

package clustertest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/clustertest"
)

// Each fault takes effect, is counted, and loses no record.
func TestEachFaultTakesEffect(t *testing.T) {
	const lost = "Produce topic=orders lose=answer times=2"
	clustertest.Explore(t, 2, 3, func(t *testing.T, c *clustertest.Cluster) {
		client := newClient(t, c, kgo.ConsumeTopics("orders"), kgo.ProducerBatchCompression(kgo.NoCompression()))
		defer client.Close()
		sent := 0
		send := func() {
			if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: make([]byte, 300_000)}).FirstErr(); err != nil {
				t.Fatalf("record %d: %v", sent, err)
			}
			sent++
		}
		send()
		leader := func() *clustertest.Broker { return c.Leader("orders", 0) }
		for _, f := range []struct {
			name  string
			begin func(*clustertest.Broker)
			end   func(*clustertest.Broker)
		}{
			{"Kill", (*clustertest.Broker).Kill, (*clustertest.Broker).Restart},
			{"PowerCut", (*clustertest.Broker).PowerCut, (*clustertest.Broker).Restart},
			{"Stop", (*clustertest.Broker).Stop, (*clustertest.Broker).Restart},
			{"Pause", (*clustertest.Broker).Pause, (*clustertest.Broker).Resume},
			{"CutOff", (*clustertest.Broker).CutOff, (*clustertest.Broker).Reconnect},
			{"SlowDisk", func(b *clustertest.Broker) { b.SlowDisk(20 * time.Millisecond) }, (*clustertest.Broker).RepairDisk},
			{"FillDisk", func(b *clustertest.Broker) {
				b.FillDisk()
				for range 20 { // exceed the space that the broker has preallocated
					send()
				}
			}, (*clustertest.Broker).RepairDisk},
			{"FailDisk", (*clustertest.Broker).FailDisk, func(b *clustertest.Broker) { b.RepairDisk(); b.Restart() }},
			{"CutOffClients", func(*clustertest.Broker) {
				c.CutOffClients()
				time.AfterFunc(time.Minute, c.ReconnectClients)
			}, func(*clustertest.Broker) {}},
			{"disk=slow delay=20ms", func(b *clustertest.Broker) { b.Fail("disk=slow delay=20ms") }, func(b *clustertest.Broker) { b.Fail("back") }},
			{"disk=fails", func(b *clustertest.Broker) { b.Fail("disk=fails") }, func(b *clustertest.Broker) { b.Fail("back") }},
			{"cut", func(b *clustertest.Broker) { b.Fail("cut") }, func(b *clustertest.Broker) { b.Fail("back") }},
			{"kill", func(b *clustertest.Broker) { b.Fail("kill") }, func(b *clustertest.Broker) { b.Fail("back") }},
			{"broker=1 pause for=1m", func(*clustertest.Broker) { c.Fail("broker=1 pause for=1m") }, func(*clustertest.Broker) { time.Sleep(time.Minute) }},
			{lost, func(*clustertest.Broker) { c.Fail(lost) }, func(*clustertest.Broker) {}},
		} {
			b := leader()
			f.begin(b)
			send()
			f.end(b)
			c.Settle()
			if n := c.Faults()[f.name]; n == 0 {
				t.Errorf("%s took no effect: %v", f.name, c.Faults())
			}
		}
		if n := c.Faults()[lost]; n != 2 {
			t.Errorf("%d responses were lost, want 2", n)
		}
		got := 0
		for got < sent {
			got += client.PollFetches(t.Context()).NumRecords()
		}
		if got != sent {
			t.Errorf("sent %d records, consumed %d", sent, got)
		}
	})
}

// Leader never returns an unreachable broker. After all brokers lose power, they can be restarted
// one at a time.
func TestLeadersAreInReach(t *testing.T) {
	clustertest.Explore(t, 1, 3, func(t *testing.T, c *clustertest.Cluster) {
		client := newClient(t, c)
		defer client.Close()
		produce := func() {
			t.Helper()
			if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
				t.Fatal(err)
			}
		}
		produce()
		first := c.Leader("orders", 0)
		first.CutOff()
		second := c.Leader("orders", 0)
		second.Pause()
		if first == second {
			t.Errorf("Leader returned broker %d, which is partitioned", first.ID())
		}
		first.Reconnect()
		if third := c.Leader("orders", 0); third == second {
			t.Errorf("Leader returned broker %d, which is paused", third.ID())
		}
		for _, b := range c.Brokers() {
			b.PowerCut()
		}
		for _, b := range c.Brokers() {
			b.Restart()
		}
		produce()
	})
}

func TestOnPurposeAsksForWhatIsNotThere(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 1, 1, func(_ *testing.T, c *clustertest.Cluster) { c.Leader("ordres", 0) })
}

func TestOnPurposeKillsTheDead(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 1, 1, func(_ *testing.T, c *clustertest.Cluster) {
		c.Brokers()[0].Kill()
		c.Brokers()[0].Kill()
	})
}

func TestOnPurposeIsSetWrong(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 1, 1, func(*testing.T, *clustertest.Cluster) {}, "num.partition=3")
}

func TestMisuseIsReported(t *testing.T) {
	for name, want := range map[string]string{
		"AsksForWhatIsNotThere": "no leader for ordres-0 within 5m0s: the topic does not exist",
		"KillsTheDead":          "broker 1 is not running; call Restart to start it",
		"IsSetWrong":            "num.partitions",
	} {
		assertContains(t, runFailingTest(t, "TestOnPurpose"+name), want, fmt.Sprintf("-run '^TestOnPurpose%s$/^seed=1$'", name))
	}
}
