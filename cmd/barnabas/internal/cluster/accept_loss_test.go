package cluster

import (
	"io"
	"strings"
	"testing"
)

func TestReplicaThatHasCopiedTheGapNeedsNoConsent(t *testing.T) {
	corrupt, diverged := lossRange{End: 5}, lossRange{End: 5, IsDiverged: true}
	for name, c := range map[string]struct {
		first, second lossRange
		response      error // of the second broker
		failures      int
	}{
		"same loss":     {corrupt, corrupt, errLossChanged, 0},
		"other offsets": {corrupt, lossRange{End: 6}, errLossChanged, 1},
		"set-aside":     {diverged, diverged, errLossChanged, 1},
		"unreachable":   {corrupt, corrupt, io.EOF, 1},
	} {
		losses := []pendingLoss{{Broker: 0, lossRange: c.first}, {Broker: 1, lossRange: c.second}}
		got := acceptAll(losses, func(l pendingLoss) error { return []error{nil, c.response}[l.Broker] })
		if len(got) != c.failures {
			t.Errorf("%s: got the failures %v, want %d", name, got, c.failures)
		}
	}
}

func TestUndecidedRepairIsNotNothingToAccept(t *testing.T) {
	status := clusterStatus{brokers: make([]brokerStatus, 1)}
	status.brokers[0].Blocked = []blockage{{State: "repair", Topic: "orders", Cause: "broker 3 is not available"}}
	if _, err := status.losses(nil); err == nil || !strings.Contains(err.Error(), "broker 3 is not available") {
		t.Errorf("got %v, want an error that names the absent broker", err)
	}
	if _, err := status.losses(map[string][]int32{"other": nil}); err != nil {
		t.Errorf("another topic: got %v, want no error", err)
	}
}
