package precondition

import (
	"testing"

	"barnabas/core/record"
	"barnabas/core/task"
)

func TestRevocationStartsWithItsFirstCommittedRecord(t *testing.T) {
	// Assignment i is appended at time 10*i in leader epoch i, and ends at offset i.
	history := func(isRevoking ...bool) (v *version[*assignment]) {
		for i, is := range isRevoking {
			position := logPosition{record.LeaderEpoch(i + 1), record.Offset(i + 1)}
			v = v.then(&assignment{isRevoking: is}, &batch{logPosition: position, at: task.Instant(10 * (i + 1))})
		}
		return v
	}
	for _, c := range []struct {
		name      string
		history   *version[*assignment]
		epoch     record.LeaderEpoch
		committed record.Offset
		want      task.Instant
	}{
		{"no assignment", history(), 1, 1, task.Never},
		{"revoked already", history(true, false), 2, 2, task.Never},
		{"not committed", history(false, true), 2, 1, task.Never},
		{"committed", history(false, true), 2, 2, 20},
		{"continued by an uncommitted record", history(false, true, true), 2, 2, 20},
		{"begun by an earlier coordinator", history(true), 2, 2, 15},
	} {
		leader := &term{epoch: c.epoch, beganAt: 15}
		if got := leader.revokingSince(c.history, window{committed: c.committed}); got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, got, c.want)
		}
	}
}
