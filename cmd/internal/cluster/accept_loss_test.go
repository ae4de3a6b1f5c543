package cluster

import (
	"errors"
	"io"
	"strings"
	"testing"

	"barnabas/core"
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

func TestFullListOfLossesIsNotTheWholeLoss(t *testing.T) {
	status := clusterStatus{brokers: make([]brokerStatus, 1)}
	for i := range int32(core.SeriesMax) {
		if _, err := status.losses(nil); err != nil {
			t.Fatalf("%d ranges: %v", i, err)
		}
		row := blockage{State: "no-copy", Topic: "orders", Partition: i, Loss: &lossRange{End: 1}}
		status.brokers[0].Blocked = append(status.brokers[0].Blocked, row)
	}
	if losses, err := status.losses(nil); len(losses) != core.SeriesMax || !errors.Is(err, errMoreLosses) {
		t.Errorf("got %d losses and error %v, want all and %v", len(losses), err, errMoreLosses)
	}
	if _, err := status.losses(map[string][]int32{"other": nil}); !errors.Is(err, errMoreLosses) {
		t.Errorf("a topic that is not listed: got error %v, want %v", err, errMoreLosses)
	}
}
