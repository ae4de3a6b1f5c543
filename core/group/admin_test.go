package group

import (
	"testing"
	"time"

	"barnabas/core/protocol"
)

// A group is deleted while it has a pending member. That member's timeout must not affect a new
// group with the same ID.
func TestDeletedGroupWaitsForNoMember(t *testing.T) {
	d := newFakeHost(t)
	d.join("", "")
	d.decide(func() { d.groups.Delete("billing", func(*protocol.DeletableGroupResult, error) {}) })
	d.commitOffset("", -1, 7)
	d.advance(time.Minute)
	if at := committedOffsetIn(d.groups); at != 7 {
		t.Errorf("offset of the new group: got %d, want 7", at)
	}
}
