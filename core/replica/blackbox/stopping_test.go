package blackbox

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
)

// A closing data directory accepts no writes, so a stopping broker neither replicates nor becomes
// leader.
func TestAStoppingBrokerChangesNoLog(t *testing.T) {
	c := newCluster(2, "1", nil)
	c.advance(time.Second)
	c.change(1, nil)
	c.advance(time.Second)
	second := c.brokers[1]
	second.machine.Do(func() { second.process.replicas.Stop() })
	batch := record.NewBuilder(nil, 0, 0)
	batch.Append(0, nil, []byte("value"))
	m := protocoltest.Produce(topicName, 0, batch.Finish(0), time.Second)
	m.Acks = 1
	c.send(1, m, 9, func(protocol.Message, error) {})
	c.advance(2 * time.Second)
	if first := c.brokers[0].partition().Log.End(); first != 1 || second.partition().Log.End() != 0 {
		t.Errorf("the leader has %d records, and the stopping broker %d", first, second.partition().Log.End())
	}
	c.change(2, nil)
	c.advance(time.Second)
	if second.partition().IsLeader() {
		t.Error("a stopping broker became leader")
	}
}
