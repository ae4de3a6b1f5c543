package group

import (
	"testing"
	"time"

	"barnabas/core/protocol"
)

// A deleted group has given out a member id. When the wait for that member is over, the next group of the name is left alone.
func TestADeletedGroupWaitsForNobody(t *testing.T) {
	d := newFakeHost(t)
	d.join("", "")
	d.decide(func() { d.groups.Delete("billing", func(*protocol.DeletableGroupResult, error) {}) })
	d.commitOffset("", -1, 7)
	d.advance(time.Minute)
	if at := committedOffsetIn(d.groups); at != 7 {
		t.Errorf("the next group is at %d, want 7", at)
	}
}
