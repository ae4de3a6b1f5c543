package replica

import (
	"testing"
	"time"

	"barnabas/core/task"
)

// A follower empties its log once the check has passed (rule S33).
func TestLogCheckPassesOnlyIfTheLogWasVerified(t *testing.T) {
	for _, fails := range []bool{false, true} {
		machine, p := newFollower(t)
		var check *logCheck
		machine.Do(func() {
			if fails {
				p.manager.drop(p, p.manager.directory.Drop)
			}
			check = p.startLogCheck()
		})
		machine.Kernel.Run(machine.Kernel.Now().Add(time.Second))
		if retries := check.retryAt != task.Never; check.hasPassed == fails || retries != fails {
			t.Errorf("passed, retries: got %t, %t, want %t, %t", check.hasPassed, retries, !fails, fails)
		}
	}
}
