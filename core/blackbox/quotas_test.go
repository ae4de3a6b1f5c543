package blackbox

import (
	"testing"

	"barnabas/core/protocol"
)

// Once a quota change is acknowledged, every broker has applied it.
func TestAChangeOfQuotasIsKnownEverywhere(t *testing.T) {
	c := newCluster(t, 1, 3)
	c.awaitAllReady()
	for round, via := range c.nodes {
		value := float64(1000 + round)
		m := protocol.NewAlterClientQuotasRequest()
		m.Entries = []protocol.AlterClientQuotasRequestEntryData{{
			Entity: []protocol.AlterClientQuotasRequestEntityData{{EntityType: "user", EntityName: protocol.String("alice")}},
			Ops:    []protocol.OpData{{Key: "producer_byte_rate", Value: value}},
		}}
		if row := c.request(via, m).(*protocol.AlterClientQuotasResponse).Entries[0]; row.ErrorCode != protocol.ErrNone {
			t.Fatalf("broker %d: %+v", via.id, row)
		}
		for _, n := range c.nodes {
			there := n.broker.Image().Auxiliary.Quota([]protocol.QuotaEntity{{EntityType: "user", EntityName: protocol.String("alice")}}, "producer_byte_rate")
			if there == nil || there.Value != value {
				t.Errorf("broker %d responded while broker %d has %+v", via.id, n.id, there)
			}
		}
	}
}
