package workload

import (
	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
)

// unusedClientID is a client ID that no client uses. It is the only one whose quotas alterQuotas
// changes.
const unusedClientID = "nobody"

// describeQuotas describes the quotas of unusedClientID, which other API checkers set and remove
// concurrently.
func (a *apiChecker) describeQuotas() {
	request := protocol.NewDescribeClientQuotasRequest()
	request.Components = []protocol.ComponentData{{EntityType: "client-id", Match: protocol.String(unusedClientID)}}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		got := response.(*protocol.DescribeClientQuotasResponse)
		if !a.expect(got.ErrorCode, protocol.ErrNone) {
			return
		}
		for _, row := range got.Entries {
			if len(row.Entity) != 1 || row.Entity[0].EntityName.Value != unusedClientID || len(row.Values) != 1 || row.Values[0].Key != "producer_byte_rate" {
				a.failf("unexpected quota entry %+v", row)
			}
		}
	})
}

// alterQuotas sets or removes a quota of unusedClientID, or tries to set an invalid one.
func (a *apiChecker) alterQuotas() {
	change, want := protocol.OpData{Key: "producer_byte_rate", Value: 1000}, protocol.ErrNone
	switch a.random(3, 3) {
	case 0:
		change.Value, change.Remove = 0, true
	case 1:
		change.Value, want = -1, protocol.ErrInvalidRequest
	}
	request := protocol.NewAlterClientQuotasRequest()
	request.Entries = []protocol.AlterClientQuotasRequestEntryData{{
		Entity: []protocol.AlterClientQuotasRequestEntityData{{EntityType: "client-id", EntityName: protocol.String(unusedClientID)}}, Ops: []protocol.OpData{change},
	}}
	a.send(request, 0, func(response protocol.Message, _ int16) {
		got := response.(*protocol.AlterClientQuotasResponse)
		if len(got.Entries) != 1 {
			a.failf("got %s, want one entity", violation.Outline(got.Entries))
			return
		}
		a.expectChange(got.Entries[0].ErrorCode, want)
	})
}
