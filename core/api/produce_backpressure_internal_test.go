package api

import "testing"

// A request that is away, to wait for its turn or to be compressed, is not gone on with when there
// is room: what it appended then would be appended once more when it is back.
func TestWhatIsAwayIsLeftAlone(t *testing.T) {
	var h backpressureQueue
	h.requests.Push(&produceOp{isSuspended: true}) // which can't go on: it has no message
	h.resume()
	if h.isEmpty() {
		t.Error("it is not held any more")
	}
}
