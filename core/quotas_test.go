package core_test

import (
	"testing"

	"barnabas/core/protocol"
)

// Once a quota change is acknowledged, every broker has applied it.
func TestAChangeOfQuotasIsKnownEverywhere(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	for round, requested := range c.nodes {
		value := float64(1000 + round)
		m := protocol.NewAlterClientQuotasRequest()
		m.Entries = []protocol.AlterClientQuotasRequestEntryData{{
			Entity: []protocol.AlterClientQuotasRequestEntityData{{EntityType: "user", EntityName: protocol.String("alice")}},
			Ops:    []protocol.OpData{{Key: "producer_byte_rate", Value: value}},
		}}
		if row := c.request(requested, m).(*protocol.AlterClientQuotasResponse).Entries[0]; row.ErrorCode != protocol.ErrNone {
			t.Fatalf("broker %d: %+v", requested.id, row)
		}
		for _, n := range c.nodes {
			there := n.broker.Image().Kept.Quota([]protocol.QuotaEntity{{EntityType: "user", EntityName: protocol.String("alice")}}, "producer_byte_rate")
			if there == nil || there.Value != value {
				t.Errorf("broker %d has answered, and broker %d knows %+v", requested.id, n.id, there)
			}
		}
	}
}
