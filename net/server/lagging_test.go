package server

import (
	"testing"

	"barnabas/core/metadata"
)

func TestIsLagging(t *testing.T) {
	for _, leader := range []int32{0, -1} {
		p := &metadata.Partition{Leader: leader, Replicas: []int32{0, 1, 2}, ISR: []int32{0}, Adding: []int32{2}}
		for broker := range int32(4) {
			if got, want := isLagging(p, broker), broker == 1 && leader == 0; got != want {
				t.Errorf("broker %d with leader %d: got %t, want %t", broker, leader, got, want)
			}
		}
	}
}
