package wire_test

import (
	"testing"
	"time"

	"barnabas/core/protocol"
)

// TestRequestsAnsweredAtOnceTookTime: the loop's time stands still in the step that a request comes
// and is answered in.
func TestRequestsAnsweredAtOnceTookTime(t *testing.T) {
	w := newHarness(t)
	w.respondsImmediately, w.elapsed = true, func() time.Duration { return 3 * time.Microsecond }
	s := w.serve(-1, true)
	w.dial().sendRequests("MM")
	if h := s.Traffic().Requests[protocol.KeyMetadata]; h.Count() != 2 || h.Sum != 6*time.Microsecond {
		t.Errorf("%d requests took %v", h.Count(), h.Sum)
	}
}
