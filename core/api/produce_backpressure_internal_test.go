package api

import "testing"

// A request that is suspended, for its time slice or for recompression, must not be resumed when
// the journal has space. It would append its batches again when the suspension ends.
func TestBackpressureDoesNotResumeASuspendedRequest(t *testing.T) {
	var h backpressureQueue
	h.requests.Push(&produceOp{isSuspended: true}) // has no message, so resuming it would panic
	h.resume()
	if h.isEmpty() {
		t.Error("the suspended request left the queue")
	}
}
