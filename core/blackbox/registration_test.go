package blackbox

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/wire"
)

func TestBrokerThatIsUnregisteredWhileItStartsRegistersAgain(t *testing.T) {
	c := newClusterOfOneVoter(t, 2)
	n := c.nodes[1]
	c.stop(n)
	network := n.intercept()
	network.holds[protocol.KeyBrokerRegistration] = true
	n.start()
	c.wait("the registration is committed", func() bool { return len(network.held) > 0 })
	c.request(c.nodes[0], &protocol.UnregisterBrokerRequest{BrokerId: n.id})
	c.wait("the broker applies its removal", func() bool {
		return n.broker.Image().End == c.nodes[0].broker.Image().End && n.broker.Image().Brokers.At(n.id) == nil
	})
	network.release()
	c.wait("the broker registers again", func() bool { return n.ready })
}

// leaveController does to the broker's connections what the election of another controller does.
func (n *node) leaveController() { n.broker.CloseStaleControllerPeers(-1) }

// retireController does to the broker's connections what the timeout of any request does.
func (n *node) retireController() {
	address, _ := n.broker.Quorum().AddressOf(n.broker.Quorum().Leader())
	n.broker.RetireControllerPeers(address)
}

func TestHeartbeatDoesNotWaitForADialFromAnEarlierLeadership(t *testing.T) {
	c := newClusterOfOneVoter(t, 2)
	n := c.nodes[1]
	network := n.intercept()
	c.restartWith(n, func(*node) {})
	network.hangsDials = true
	n.machine.Do(n.leaveController)
	c.wait("the dial of a heartbeat hangs", func() bool { return network.hungDials > 0 })
	network.hangsDials = false
	clear(network.sent)
	n.machine.Do(n.leaveController)
	c.advance(time.Second) // less than the heartbeat's timeout
	if network.sent[protocol.KeyBrokerHeartbeat] == 0 {
		t.Error("the heartbeat still waits for the old dial")
	}
}

func TestHeartbeatDoesNotWaitOnARetiredConnectionAfterAnElection(t *testing.T) {
	c := newClusterOfOneVoter(t, 2)
	n := c.nodes[1]
	network := n.intercept()
	c.restartWith(n, func(*node) {})
	network.hangsDials = true
	n.machine.Do(n.leaveController)
	c.wait("the dial of a heartbeat hangs", func() bool { return network.hungDials > 0 })
	network.hangsDials = false
	clear(network.sent)
	n.machine.Do(n.retireController)
	n.machine.Do(n.leaveController)
	c.advance(time.Second) // less than the heartbeat's timeout
	if network.sent[protocol.KeyBrokerHeartbeat] == 0 {
		t.Error("the heartbeat still waits for the former controller")
	}
}

// One heartbeat confirms a quota change and moves a leadership. The response to the change starts
// the next request of its connection, which deletes that partition.
func TestHeartbeatAppendsItsRecordsBeforeItCompletesOtherRequests(t *testing.T) {
	c := newClusterOfOneVoter(t, 2)
	controller, leader := c.nodes[0], c.nodes[1]
	c.createAssigned("t", leader.id, controller.id)
	leader.machine.Node.Pause()
	quota := &protocol.AlterClientQuotasRequest{Entries: []protocol.AlterClientQuotasRequestEntryData{{
		Entity: []protocol.AlterClientQuotasRequestEntityData{{EntityType: "user", EntityName: protocol.String("u")}},
		Ops:    []protocol.OpData{{Key: "producer_byte_rate", Value: 1000}},
	}}}
	admin := wire.NewPeer(c.env, "n0:9092", "admin", 1<<20, nil)
	c.client.Do(func() {
		admin.Send(quota, 1, time.Minute)
		admin.Send(protocoltest.DeleteTopic("t", time.Minute), 6, time.Minute)
	})
	c.advance(500 * time.Millisecond)
	if p := controller.partition("t"); p == nil || p.Leader != leader.id {
		t.Fatalf("the partition changed before the heartbeat: %+v", p)
	}
	image, m := controller.broker.Image(), protocol.NewBrokerHeartbeatRequest()
	m.BrokerId, m.BrokerEpoch = leader.id, image.Brokers.At(leader.id).Epoch
	m.CurrentMetadataOffset, m.WantShutDown, m.Release = int64(image.End)-1, true, 10
	c.requestAt(controller, 9093, m)
	c.advance(500 * time.Millisecond)
	if p := controller.partition("t"); p != nil || len(controller.failures) > 0 {
		t.Errorf("got partition %+v and failures %q, want neither", p, controller.failures)
	}
}
