//go:build e2e

package e2e

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestRealDeleteRecords checks that a DeleteRecords survives a kill immediately after it.
func TestRealDeleteRecords(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b := startBroker(t, dir)
	createTopic(t, b, "topic", 1, 1)
	for i := range 5 {
		checkProduceOffset(t, b, "topic", int64(i))
	}
	deleteBelow := func(offset, low int64, want error) {
		t.Helper()
		offsets := make(kadm.Offsets)
		offsets.AddOffset("topic", 0, offset, -1)
		response, err := kadm.NewClient(newClient(t, b)).DeleteRecords(testContext(t), offsets)
		row, ok := response["topic"][0]
		if !ok {
			t.Fatal(err)
		}
		if !errors.Is(row.Err, want) || row.LowWatermark != low {
			t.Errorf("up to %d: low watermark %d, %v; want %d, %v", offset, row.LowWatermark, row.Err, low, want)
		}
	}
	deleteBelow(3, 3, nil)
	b.Kill()
	b = startBroker(t, dir)
	deleteBelow(6, -1, kerr.OffsetOutOfRange)
	starts, err := kadm.NewClient(newClient(t, b)).ListStartOffsets(testContext(t), "topic")
	if start, ok := starts.Lookup("topic", 0); err != nil || !ok || start.Offset != 3 {
		t.Errorf("the log starts at %+v, %v", start, err)
	}
	c := newClient(t, b, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{"topic": {0: kgo.NewOffset().At(0)}}))
	if first := c.PollRecords(testContext(t), 1).Records(); len(first) != 1 || first[0].Offset != 3 {
		t.Errorf("a consumer that started at offset 0 got %+v", first) // it should reset to the log start offset
	}
	deleteBelow(-1, 5, nil)
	checkProduceOffset(t, b, "topic", 5)
}
