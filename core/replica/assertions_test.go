package replica

import (
	"fmt"
	"testing"

	"barnabas/core/storage"
)

func TestLosingCommittedRecordsFailsAssertions(t *testing.T) {
	for want, violate := range map[string]func(){
		"t-0: only a follower truncates: got leader, want follower": func() {
			(&Partition{Log: &storage.Log{Name: "t-0"}, role: roleLeader}).truncate(0)
		},
		"t-0: only committed records may be deleted: got 8, want at most 7": func() {
			(&Partition{Log: &storage.Log{Name: "t-0"}, highWatermark: 7}).deleteBelow(8)
		},
		"t-0: only a truncation lowers the high watermark: got 0, want at least 7": func() {
			(&Partition{Log: &storage.Log{Name: "t-0"}, highWatermark: 7}).setHighWatermark(0)
		},
	} {
		func() {
			defer func() {
				if got := fmt.Sprint(recover()); got != "assertion failed: "+want {
					t.Errorf("panic: got %q, want %q", got, want)
				}
			}()
			violate()
		}()
	}
}
