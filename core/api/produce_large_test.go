package api_test

import (
	"strings"
	"testing"

	"barnabas/core/config"
	"barnabas/core/protocol"
)

// The journal accepts any batch that the topic allows, even if its segments are smaller. If it
// cannot after a restart with other configs, the producer gets a non-retriable error and the broker
// logs a warning.
func TestTheJournalTakesWhatATopicAllows(t *testing.T) {
	r := newHarness(t)
	r.createTopic("t", 1)
	r.mustAlter(topics, "t", configOp(opSet, "max.message.bytes", "1000000"))
	large := strings.Repeat("v", 900_000)
	for i := range int64(3) {
		if base := r.mustProduce("t", batch(large)); base != i {
			t.Errorf("batch %d is at %d", i, base)
		}
	}
	if got := r.values("t", 0); len(got) != 3 || got[2] != large {
		t.Errorf("got %d records", len(got))
	}
	r.crash(true)
	pairs := []config.Pair{
		{Name: "journal.max.bytes", Value: "2097152"},
		{Name: "journal.segment.bytes", Value: "65536"},
		{Name: "journal.commit.max.bytes", Value: "16384"},
		{Name: "message.max.bytes", Value: "16384"},
	}
	var err error
	if r.config, _, err = config.Parse(pairs); err != nil {
		t.Fatal(err)
	}
	r.start()
	if got := r.values("t", 0); len(got) != 3 || got[0] != large {
		t.Errorf("got %d records after a crash", len(got))
	}
	row := firstProduceResult(r.request(produce("t", -1, batch(large), 12), 12))
	if row.ErrorCode != protocol.ErrMessageTooLarge || !strings.Contains(row.ErrorMessage.Value, "journal.max.bytes") {
		t.Errorf("with a small journal: %+v", row)
	}
	if output := strings.Join(r.logs, "\n"); !strings.Contains(output, "topic t: max.message.bytes=1000000 does not fit into the broker's journal") {
		t.Errorf("log: %s", output)
	}
}
