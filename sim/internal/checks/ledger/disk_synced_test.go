package ledger

import (
	"io"
	"strings"
	"testing"

	"barnabas/sim/internal/checks/diskformat"
)

func TestARewrittenSegmentIsSyncedWhileItGetsKafkasName(t *testing.T) {
	const kafkaName = "t-0/00000000000000000000.log"
	for durableName, want := range map[string]int64{kafkaName + ".1": 12, kafkaName: 12, "none": 0} {
		l := &Log{Name: "t-0", End: 12}
		l.addUnsyncedFromState(&diskformat.LogState{
			SyncedEnd: 12, Segments: []diskformat.Segment{{End: 12, Generation: 1, HasGenerationName: true}},
		})
		r := &SyncedReader{open: func(name string, durable bool) *io.SectionReader {
			if durable && name != durableName {
				return nil
			}
			return io.NewSectionReader(strings.NewReader(""), 0, 0)
		}}
		if got := r.namedEnd(l); got != want {
			t.Errorf("synced end with the durable name %s: got %d, want %d", durableName, got, want)
		}
	}
}
