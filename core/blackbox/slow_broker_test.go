package blackbox

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/fuzz/sample"
)

// This file tests when a broker with a slow disk gives way (rule S20).

// keepWriting writes to each topic about once a second, and returns the time of the last round.
func (c *cluster) keepWriting(d time.Duration, topics ...string) (lastRound time.Duration) {
	for end := c.Kernel.Now().Add(d); c.Kernel.Now() < end; c.advance(time.Second) {
		began := c.Kernel.Now()
		for _, topic := range topics {
			c.timeToRecover(topic)
		}
		lastRound = c.Kernel.Now().Sub(began)
	}
	return lastRound
}

var ledTopics = []string{"led-by-1", "led-by-2", "led-by-3"}

// partitionChanges returns how often the leaders or ISRs of the node's topics have changed.
func (n *node) partitionChanges() (sum int32) {
	for name := range n.broker.Image().Topics.All {
		sum += n.partition(name).PartitionEpoch
	}
	return sum
}

func (n *node) hasGivenWay() bool { return n.blockedCounts()["disk-slow"] > 0 }

func TestSlowBrokerGivesWayAndReturns(t *testing.T) {
	for _, test := range sample.Every(t, 4, []struct {
		latency                   time.Duration
		isController, hasOnlyCopy bool
		durability                string
	}{
		{3 * time.Second, false, false, "fsync"},
		{time.Second, false, true, "fsync"},
		{time.Second, true, false, "fsync"},
		{time.Second, true, true, "replicated"},
	}) {
		t.Run(fmt.Sprint(test), func(t *testing.T) {
			c := newDeviceCluster(t, 1, 0, config.Pair{Name: "durability", Value: test.durability})
			slow := c.victim(test.isController)
			peer := c.nodesExcept(slow)[0]
			if test.hasOnlyCopy {
				c.createAssigned("only-copy", slow.id)
			}
			slowDown(test.latency, slow)
			if took := c.keepWriting(time.Minute, ledTopics...); took > 100*time.Millisecond {
				t.Fatalf("writes still take %v", took)
			}
			isFenced := peer.broker.Image().Brokers.At(slow.id).Fenced
			if !slow.hasGivenWay() || c.victim(true) == slow || isFenced == test.hasOnlyCopy {
				t.Errorf("blocked: %v; fenced: %t; controller: %d", slow.blockedCounts(), isFenced, c.victim(true).id)
			}
			changes := peer.partitionChanges()
			slowDown(450*time.Millisecond, slow) // too fast to give way, and too slow to return
			c.advance(2 * time.Minute)
			if got := peer.partitionChanges(); got != changes {
				t.Errorf("%d partition changes while the broker was idle", got-changes)
			}
			slowDown(0, slow)
			c.advance(80 * time.Second)
			if p := peer.partition(ledTopic(slow)); p.Leader != slow.id || len(peer.partition(ledTopic(peer)).ISR) != 3 {
				t.Errorf("the broker has not returned: %+v", *p)
			}
		})
	}
}

func TestSlowBrokerServesWhileItIsNeeded(t *testing.T) {
	c := newDeviceCluster(t, 1, 0)
	slow, crashed := c.victim(false), c.victim(true)
	slowDown(time.Second, slow)
	c.keepWriting(time.Minute, ledTopics...)
	if !slow.hasGivenWay() {
		t.Fatal("the broker has not given way")
	}
	crashed.crash(false)
	if took := c.keepWriting(time.Second, ledTopics...); took > 40*time.Second {
		t.Errorf("writes resume after %v, want at most 40s", took)
	}
	crashed.start()
	if took := c.keepWriting(30*time.Second, ledTopics...); took > 100*time.Millisecond {
		t.Errorf("writes still take %v after the other broker has returned", took)
	}
}

// Idle brokers report nothing about their disks, and neither does release 0.7.
func TestUniformlySlowDisksMoveNothing(t *testing.T) {
	for _, topics := range [][]string{ledTopics, {"only-copy"}} {
		c := newDeviceCluster(t, 1, 0)
		c.createAssigned("only-copy", 1)
		slowDown(time.Second, c.nodes...)
		c.keepWriting(90*time.Second, topics...)
		for _, n := range slices.Backward(c.nodes) { // they do not recover at the same moment
			slowDown(0, n)
			c.keepWriting(2*time.Second, topics...)
		}
		c.advance(30 * time.Second)
		if got := c.nodes[0].partitionChanges(); got != 0 {
			t.Errorf("writing to %q: got %d partition changes, want none", topics, got)
		}
	}
}

// The disk is fast whenever its broker has given way, so only the hold limits the failovers.
func TestDiskThatIsSlowOnlyInUseStaysAwayLonger(t *testing.T) {
	c := newDeviceCluster(t, 1, 0)
	slow := c.victim(false)
	for _, hold := range []time.Duration{time.Minute, 4 * time.Minute} {
		slowDown(time.Second, slow)
		c.wait("the broker gives way", func() bool { return c.produce(ledTopic(slow), "x") && slow.hasGivenWay() })
		slowDown(0, slow)
		began := c.Kernel.Now()
		c.advance(10 * time.Second)
		c.wait("the broker returns", func() bool { return len(slow.partition(ledTopic(slow)).ISR) == 3 })
		if took := c.Kernel.Now().Sub(began); took < hold || took > hold+15*time.Second {
			t.Errorf("the broker has returned after %v, want about %v", took, hold)
		}
	}
}

// The disk completes 12 MB/s, and its queue is seconds long.
func TestSaturatedDiskMovesNothing(t *testing.T) {
	sample.Skip(t)
	c := newDeviceCluster(t, 1, 0, config.Pair{Name: "message.max.bytes", Value: "1000000"},
		config.Pair{Name: "journal.commit.max.bytes", Value: "1048576"}, config.Pair{Name: "log.segment.bytes", Value: "4194304"},
		config.Pair{Name: "log.retention.bytes", Value: "1"}, config.Pair{Name: "log.retention.check.interval.ms", Value: "1000"},
		config.Pair{Name: "log.segment.delete.delay.ms", Value: "0"})
	hot := c.victim(false)
	c.createAssigned("hot", hot.id)
	c.leader("hot")
	hot.device.perByte = 80 * time.Nanosecond
	b := record.NewBuilder(nil, 0, -1)
	b.Append(0, nil, []byte(strings.Repeat("x", 900_000)))
	m := protocoltest.Produce(hot.partition("hot").TopicID, 0, b.Finish(0), 20*time.Second)
	end, slowest := c.Kernel.Now().Add(40*time.Second), time.Duration(0)
	c.runClients(c.newLoadClients(48), func(k *loadClient) {
		for began := c.env.Loop.Now(); began < end; began = c.env.Loop.Now() {
			reply, err := k.begin(hot.id, m).Wait(k.task)
			if err != nil {
				t.Errorf("%v; the broker's last line: %s", err, hot.logs[len(hot.logs)-1])
				return
			}
			reply.Release()
			slowest = max(slowest, c.env.Loop.Now().Sub(began))
		}
	})
	if got := hot.partitionChanges(); got != 0 || slowest < 2*time.Second {
		t.Errorf("got %d partition changes and writes of up to %v, want none and at least 2s", got, slowest)
	}
}

// Only the brokers' files have min.insync.replicas=2, so the metadata has no value.
func TestSlowBrokerIsNeededByItsLeadersConfig(t *testing.T) {
	c := newNodes(t, 1, 4, config.Pair{Name: "controller.quorum.voters", Value: "4@n3:9093"},
		config.Pair{Name: "replica.lag.time.max.ms", Value: "30000"}, config.Pair{Name: "journal.segment.bytes", Value: "4194304"})
	c.waitLimit = 5 * time.Minute
	for _, n := range c.nodes {
		if n.id < 4 {
			n.setConfig("process.roles", "broker")
			n.setConfig("min.insync.replicas", "2")
		}
		n.device = &slowDevice{}
		n.start()
	}
	c.awaitAllReady()
	c.createAssigned("orders", 1, 2, 3)
	slowDown(2*time.Second, c.nodes[2])
	c.keepWriting(time.Minute, "orders")
	if !c.nodes[0].broker.Image().Brokers.At(3).Fenced {
		t.Fatal("the slow broker is not fenced")
	}
	c.stop(c.nodes[1])
	if took := c.keepWriting(time.Second, "orders"); took > 40*time.Second {
		t.Errorf("writes resume after %v, want at most 40s", took)
	}
}

// The device delays only writes, so the scrub keeps completing about 150 small reads per second.
func TestScrubDoesNotHideASlowDisk(t *testing.T) {
	sample.Skip(t)
	c := newDeviceCluster(t, 1, 0, config.Pair{Name: "scrub.bytes.per.second", Value: "600000"})
	slow := c.victim(false)
	c.createAssigned("history", slow.id)
	c.leader("history")
	for range 10_000 {
		c.produce("history", strings.Repeat("x", 4000))
	}
	c.stop(slow) // so that a pass of over a minute begins
	slow.limits = simhook.Knobs{}.With(simhook.KnobScanBytes, simhook.KnobScanBytes.Min())
	slow.start()
	c.wait("the broker returns", func() bool { return len(c.nodesExcept(slow)[0].partition(ledTopic(slow)).ISR) == 3 })
	c.advance(12 * time.Second)
	slowDown(2*time.Second, slow)
	c.keepWriting(35*time.Second, ledTopics...)
	if !slow.hasGivenWay() {
		t.Error("the broker has not given way")
	}
}
