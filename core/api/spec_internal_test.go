package api

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Every API can be rejected as a whole.
func TestEveryRowRejects(t *testing.T) {
	for key, row := range NewSpecs() {
		if row != nil && row.reject == nil {
			t.Errorf("key %d lacks reject", key)
		}
	}
}

// Without fault injection and authorization, dispatching a request and checking its resources
// allocate nothing.
func TestDispatchWithoutAuthorizationAllocatesNothing(t *testing.T) {
	h := &Handlers{Guard: &Guard{}, specs: &Specs{}}
	h.slicer.budget = 1
	passed := 0
	h.specs[protocol.KeyProduce] = &Spec{Key: protocol.KeyProduce, serve: func(_ *task.Task, r *wire.Request) {
		if h.checkPartition(r, OperationWrite, "topic", 1) == nil && h.check(r, OperationWrite, ResourceTransactionalID, "id") == nil {
			passed++
		}
	}}
	r := &wire.Request{Message: protocol.NewProduceRequest(), Facts: &wire.Facts{}}
	if allocations := testing.AllocsPerRun(100, func() { h.Handle(r) }); allocations != 0 || passed != 101 {
		t.Errorf("%d requests passed, with %v allocations each", passed, allocations)
	}
}

// Every forwarded API has all the functions that forwarding needs, and its NOT_CONTROLLER response
// is recognized as such.
func TestRowsOfTheControllerAreWhole(t *testing.T) {
	for key, row := range NewSpecs() {
		if row == nil || row.DecidedBy != ByController {
			continue
		}
		if row.reject == nil || row.decide == nil || row.errorCode == nil {
			t.Errorf("key %d lacks reject, decide or errorCode", key)
			continue
		}
		m := protocol.NewRequest(row.Key)
		switch m := m.(type) { // responses without a top-level error code need an item
		case *protocol.CreateTopicsRequest:
			m.Topics = make([]protocol.CreatableTopic, 1)
		case *protocol.DeleteTopicsRequest:
			m.Topics = make([]protocol.DeleteTopicState, 1)
		case *protocol.CreateAclsRequest:
			m.Creations = make([]protocol.AclCreation, 1)
		case *protocol.DeleteAclsRequest:
			m.Filters = make([]protocol.DeleteAclsFilter, 1)
		case *protocol.AlterUserScramCredentialsRequest:
			m.Deletions = make([]protocol.ScramCredentialDeletion, 1)
		case *protocol.AlterClientQuotasRequest:
			m.Entries = make([]protocol.AlterClientQuotasRequestEntryData, 1)
		case *protocol.CreatePartitionsRequest:
			m.Topics = make([]protocol.CreatePartitionsTopic, 1)
		case *protocol.AlterConfigsRequest:
			m.Resources = make([]protocol.AlterConfigsResource, 1)
		case *protocol.IncrementalAlterConfigsRequest:
			m.Resources = make([]protocol.IncrementalAlterConfigsResource, 1)
		}
		if !row.IsNotController(row.Reject(m, protocol.ErrNotController)) || row.IsNotController(protocol.NewResponse(row.Key)) {
			t.Errorf("key %d: its NOT_CONTROLLER response is not recognized", key)
		}
	}
}
