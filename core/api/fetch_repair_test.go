package api_test

import (
	"testing"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

func TestRepairFetchNeedsClusterAction(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes)
	m := protocol.NewFetchRequest()
	m.Repair = []byte("malformed")
	for _, isNode := range []bool{false, true} {
		r.authorizer = func(_ *wire.Request, a api.Action) bool { return isNode || a.Operation != api.OperationClusterAction }
		response := r.request(m, 18).(*protocol.FetchResponse)
		isDenied := response.ErrorCode == protocol.ErrClusterAuthorizationFailed && len(response.Repair) == 0
		if isDenied == isNode {
			t.Errorf("with ClusterAction %t: got %+v", isNode, response)
		}
	}
}
