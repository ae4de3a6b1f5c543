package api

import (
	"testing"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Fault injection allocates nothing per request when it is disabled.
func TestWithoutFaultsNothingIsAllocated(t *testing.T) {
	served := 0
	h := &Handlers{env: env.Env{Probe: env.NoProbe{}}, slicer: timeSlicer{budget: 1}, specs: &Specs{protocol.KeyHeartbeat: {serve: func(*task.Task, *wire.Request) { served++ }}}}
	r := &wire.Request{Header: protocol.RequestHeader{RequestApiKey: protocol.KeyHeartbeat}, Message: protocol.NewHeartbeatRequest(), Facts: &wire.Facts{}}
	if n := testing.AllocsPerRun(100, func() { h.Handle(r) }); n != 0 || served == 0 {
		t.Errorf("%v allocations for a request", n)
	}
}
