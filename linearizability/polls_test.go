package linearizability

import (
	"slices"
	"strings"
	"testing"
)

// Two consumers skip the end of a batch and the three sends after it.
func TestSkipNamesItsFirstRecordAndCountsEachSendOnce(t *testing.T) {
	h, err := Read(strings.NewReader(`barnabas-history 1
partition 0 orders
client 0 plain
client 1 consumer
client 2 consumer
send 0 0 1 2 ok 0.0+4@0
send 0 0 3 4 ok 0.4@4
send 0 0 5 6 ok 0.5@5
send 0 0 7 8 ok 0.6@6
send 0 0 9 10 ok 0.7@7
poll 1 0 11 12 ok from=0 0.0+2@0 0.7@7
poll 2 0 11 12 ok from=0 0.0+2@0 0.7@7
`))
	if err != nil {
		t.Fatal(err)
	}
	report, err := Check(h)
	if err != nil {
		t.Fatal(err)
	}
	var lost []int64
	for _, f := range report.Findings {
		switch {
		case f.Anomaly == LostWrite:
			lost = append(lost, f.Offset)
		case f.Anomaly == IntPollSkip && !strings.HasSuffix(f.Detail, "skipping value 0.2 at offset 2"):
			t.Errorf("got %q, want value 0.2 at offset 2", f.Detail)
		}
	}
	if want := []int64{4, 5, 6}; !slices.Equal(lost, want) {
		t.Errorf("offsets of lost writes: got %v, want %v", lost, want)
	}
}
