package wire_test

import (
	"testing"
	"time"

	"barnabas/core/protocol"
)

// The loop's clock does not advance within a step, but a request that completes in the step of its
// arrival must still be timed.
func TestImmediateResponsesAreTimed(t *testing.T) {
	w := newHarness(t)
	w.respondsImmediately, w.elapsed = true, func() time.Duration { return 3 * time.Microsecond }
	s := w.serve(-1, true)
	w.dial().sendRequests("MM")
	if h := s.Traffic().Requests[protocol.KeyMetadata]; h.Count() != 2 || h.Sum != 6*time.Microsecond {
		t.Errorf("%d requests took %v", h.Count(), h.Sum)
	}
}
