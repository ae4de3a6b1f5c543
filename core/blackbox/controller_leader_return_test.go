package blackbox

import (
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/simhook"
)

var noLeaderReturn = config.Pair{Name: "auto.leader.rebalance.enable", Value: "false"}

// largeJournal has room for a metadata batch with thousands of partitions.
var largeJournal = []config.Pair{
	{Name: "journal.segment.bytes", Value: "4194304"}, {Name: "journal.commit.max.bytes", Value: "1048576"},
}

func (c *cluster) createTopicWith(topic string, partitions int32, replicas int16) {
	c.request(c.nodes[0], protocoltest.CreateTopic(topic, partitions, replicas))
	c.wait("the topic exists", func() bool { return c.nodes[0].partition(topic) != nil })
}

// leaderReturn watches the leaderships of topic "t" on a broker that is not the active controller.
type leaderReturn struct {
	*cluster
	broker, watcher *node
}

func newLeaderReturn(c *cluster, partitions int32) leaderReturn {
	c.awaitAllReady()
	c.createTopicWith("t", partitions, 3)
	watcher := c.controller()
	return leaderReturn{c, c.nodes[watcher.id%3], watcher}
}

func (r leaderReturn) count() (led, inSync int) {
	for _, p := range r.watcher.broker.Image().Topics.At("t").Partitions.All {
		if p.Leader == r.broker.id {
			led++
		}
		if len(p.ISR) == 3 {
			inSync++
		}
	}
	return led, inSync
}

func (r leaderReturn) restart(isClean bool) {
	r.t.Helper()
	if isClean {
		r.stop(r.broker)
	} else {
		r.broker.crash(false)
	}
	r.wait("the failover", func() bool { led, _ := r.count(); return led == 0 })
	r.broker.start()
	r.awaitAllReady()
}

// expectReturn checks that the broker leads again between these times from now.
func (r leaderReturn) expectReturn(earliest, latest time.Duration) {
	r.t.Helper()
	r.advance(earliest)
	if led, inSync := r.count(); led > 0 || inSync == 0 {
		r.t.Fatalf("after %v: the broker leads %d partitions and is in sync in %d", earliest, led, inSync)
	}
	r.advance(latest - earliest)
	if led, _ := r.count(); led == 0 {
		r.t.Fatalf("after %v: the broker leads nothing", latest)
	}
}

func TestLeadershipsReturnSoonAfterEachCleanRestart(t *testing.T) {
	r := newLeaderReturn(newCluster(t, 1, 3), 3)
	for range 3 {
		r.restart(true)
		r.expectReturn(4*time.Second, 8*time.Second)
	}
}

func TestCrashLoopDelaysTheReturnOfLeaderships(t *testing.T) {
	const maxProbation = time.Duration(300e9)
	r := newLeaderReturn(newCluster(t, 1, 3), 3)
	for _, wait := range []time.Duration{5 * time.Second, 20 * time.Second, 80 * time.Second, maxProbation, maxProbation} {
		r.restart(false)
		r.expectReturn(wait-time.Second, wait+3*time.Second)
	}
	r.advance(maxProbation)
	r.restart(false)
	r.expectReturn(4*time.Second, 8*time.Second)
}

func TestConfigsOverrideTheReturnOfLeaderships(t *testing.T) {
	r := newLeaderReturn(newCluster(t, 1, 3, config.Pair{Name: "leader.imbalance.check.interval.seconds", Value: "300"}), 3)
	r.restart(true)
	r.expectReturn(280*time.Second, 305*time.Second)

	r = newLeaderReturn(newCluster(t, 1, 3, noLeaderReturn), 3)
	r.restart(true)
	r.advance(305 * time.Second)
	if led, inSync := r.count(); led != 0 || inSync != 3 {
		t.Errorf("without automatic elections, the broker leads %d partitions and is in sync in %d", led, inSync)
	}
}

func TestLeadershipsReturnInChunks(t *testing.T) {
	const chunk, preferred = 4, 10
	c := newNodes(t, 1, 3)
	for _, n := range c.nodes {
		n.limits = make(simhook.Knobs, len(simhook.AllKnobs()))
		n.limits[simhook.KnobLeaderChanges] = chunk
		n.start()
	}
	r := newLeaderReturn(c, 3*preferred)
	r.restart(true)
	for last := 0; last < preferred; {
		r.wait("more leaderships return", func() bool { led, _ := r.count(); return led > last })
		r.advance(time.Second)
		led, _ := r.count()
		if led-last > chunk {
			t.Fatalf("leaderships returned within a second: got %d, want at most %d", led-last, chunk)
		}
		last = led
	}
}
