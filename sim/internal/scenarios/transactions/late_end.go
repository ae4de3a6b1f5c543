package transactions

import (
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// lateEnd delivers copies of an EndTxn during the producer's next transaction, on connections that
// the producer has abandoned (rule S35). The producer then ends that transaction on another one.
func lateEnd(r *scenario.Run) {
	w := newHarness(r)
	w.createTopic("orders", 1)
	w.createTxnIDs(1)
	t, p := w.txnModels[0], w.partitions[0]
	w.writeTransactional(t, p)
	at := t.coordinatorPartition()
	coordinator := w.leader(at)
	abandoned, pooled := []*scenario.Conn{w.connectAsClient(coordinator), w.connectAsClient(coordinator)}, w.connectAsClient(coordinator)
	add := addRequest(t, t.current, true, []topicPartition{p.topicPartition}, 0)
	w.Expect(scenario.Call[*protocol.AddPartitionsToTxnResponse](abandoned[0], add, 0))
	e := endTxn{t.current, w.OneIn(2), int16(w.Below(epochBumpVersion))}
	w.endTransaction(t, e)
	w.awaitComplete(t)

	w.writeTransactional(t, p)
	w.Expect(scenario.Call[*protocol.AddPartitionsToTxnResponse](w.To(coordinator), add, 0))
	if others := w.otherBrokers(coordinator); len(others) > 0 {
		w.Step("the coordinator moves to broker %d and back", others[0])
		for _, id := range []int32{others[0], coordinator} {
			w.Calm()
			w.ElectLeader(at.topic, at.index, id)
		}
		w.Calm()
		w.checkAfterRecovery()
	}
	end := func(c *scenario.Conn) *protocol.EndTxnResponse {
		return scenario.Call[*protocol.EndTxnResponse](c, e.request(t), e.version)
	}
	for _, c := range abandoned {
		w.Step("a copy of the first EndTxn arrives: %+v", e)
		end(c)
		w.checkAll()
	}

	e.commits = !e.commits
	w.Step("%s ends its second transaction: %+v", t.name, e)
	c := w.connectAsClient(coordinator)
	if w.OneIn(2) {
		c = pooled
		w.Expect(end(c), protocol.ErrCoordinatorLoadInProgress)
	}
	w.checkEndResponse(t, e, w.coordinatorEpoch(t), end(c))
	w.awaitComplete(t)
	w.checkAll()
}

// connectAsClient opens a connection whose client names its software (KIP-511).
func (w *harness) connectAsClient(broker int32) *scenario.Conn {
	c := w.Connect(broker, scenario.Identity{})
	handshake := protocol.NewApiVersionsRequest()
	handshake.ClientSoftwareName, handshake.ClientSoftwareVersion = "scenario", "1"
	w.Expect(scenario.Call[*protocol.ApiVersionsResponse](c, handshake, 3))
	return c
}
