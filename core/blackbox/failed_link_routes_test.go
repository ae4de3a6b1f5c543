package blackbox

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/share"
)

const relayLogLine = "requests through broker"

// linkTest is a cluster whose three brokers have the roles of rule T13 for one client and partition.
type linkTest struct {
	*cluster
	leader, coordinator, relay *node
	partitions                 []loadPartition
	user                       *loadClient
}

func newLinkTest(t *testing.T, topic protocol.InternalTopic) *linkTest {
	c := newLoadCluster(t, config.Pair{Name: "broker.session.timeout.ms", Value: "9000"},
		config.Pair{Name: "group.share.record.lock.duration.ms", Value: "60000"})
	l := &linkTest{cluster: c, relay: c.controller()}
	others := slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return n == l.relay })
	l.leader, l.coordinator = others[0], others[1]
	c.createAssigned("t", l.leader.id, l.relay.id)
	c.advance(time.Second)
	l.partitions = c.partitionsOf("t")
	for _, k := range c.newLoadClients(30) {
		key := k.name
		if topic == protocol.ShareGroupState {
			key = share.Key{Group: k.name, Topic: l.partitions[0].id}.String()
		}
		if c.coordinatorOf(topic, key) == l.coordinator.id {
			l.user, k.index = k, 0 // client 0 writes the records of shareRound
			return l
		}
	}
	t.Fatalf("broker %d coordinates no client", l.coordinator.id)
	return nil
}

func (l *linkTest) asUser(f func()) {
	l.t.Helper()
	l.runClients([]*loadClient{l.user}, func(*loadClient) { f() })
}

func (l *linkTest) startProducer() (p *loadProducer) {
	l.asUser(func() { p = l.user.newProducer(l.user.name) })
	return p
}

func (l *linkTest) failLink() {
	l.Network.Block(l.leader.machine.Node, l.coordinator.machine.Node)
	l.Network.Block(l.coordinator.machine.Node, l.leader.machine.Node)
	l.advance(45 * time.Second) // the ISRs shrink
}

func (l *linkTest) awaitRelay() {
	l.t.Helper()
	l.wait("a broker uses the relay", func() bool { return l.logged(relayLogLine) })
}

// failVerification makes the leader probe its routes to the coordinator.
func (l *linkTest) failVerification(p *loadProducer) {
	l.asUser(func() {
		if got := p.write(l.partitions); got != protocol.ErrNotEnoughReplicas {
			l.t.Errorf("produce: got %v, want NOT_ENOUGH_REPLICAS", got)
		}
	})
}

func TestShareGroupsContinueBehindAFailedLink(t *testing.T) {
	l := newLinkTest(t, protocol.ShareGroupState)
	var acknowledge func()
	l.asUser(func() { acknowledge = shareRound(l.user, l.partitions) })
	l.failLink()
	l.asUser(acknowledge)
	l.awaitRelay()
}

// The marker's retry takes the failed link before the probes have ended, and its timeout has grown.
func TestWaitingMarkerMovesToTheRelay(t *testing.T) {
	l := newLinkTest(t, protocol.TransactionState)
	l.Network.DialTimeout = time.Minute
	producer := l.startProducer()
	l.asUser(func() {
		l.user.check(producer.write(l.partitions))
		producer.commitTransaction() // opens the connection for markers
		l.user.check(producer.write(l.partitions))
	})
	l.failLink()
	l.asUser(producer.commitTransaction)
	l.awaitRelay()
	l.advance(time.Second)
	if p := l.leader.broker.Replicas().Find(l.partitions[0].id, 0); p.LastStableOffset() != p.Log.End() {
		t.Errorf("last stable offset: got %d, want %d", p.LastStableOffset(), p.Log.End())
	}
}

func TestSearchForARelayOutlastsAFailedProbe(t *testing.T) {
	l := newLinkTest(t, protocol.TransactionState)
	producer := l.startProducer()
	l.failLink()
	l.relay.machine.Node.Pause()
	l.failVerification(producer)
	l.advance(5 * time.Second)
	l.relay.machine.Node.Resume()
	l.awaitRelay()
}

func TestPausedBrokerIsNotTakenForAFailedLink(t *testing.T) {
	l := newLinkTest(t, protocol.TransactionState)
	producer := l.startProducer()
	l.coordinator.machine.Node.Pause()
	l.failVerification(producer)
	l.advance(3 * time.Second) // into the second probe
	l.coordinator.machine.Node.Resume()
	l.advance(10 * time.Second)
	if l.logged(relayLogLine) {
		t.Error("a broker has reported a failed link")
	}
}
