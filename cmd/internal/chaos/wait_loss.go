package chaos

import (
	"fmt"
	"os"
	"slices"
	"time"

	"barnabas/sim/clustertest"
)

// patience is how long an output may take although the brokers see no unfinished work.
func (r *seedRun) patience() time.Duration {
	if r.maxDelay > 0 {
		return r.maxDelay + 2*r.baselineDelay
	}
	return doubtfulQuietPeriod + 2*r.baselineDelay
}

// mayHoldInputs reports whether the service may still write the missing outputs after patience. It
// then gets all of --timeout.
func (r *seedRun) mayHoldInputs(p *progress) bool {
	switch {
	case r.maxDelay > 0, r.isRerun: // before a rerun, a full wait has shown that the outputs never come
		return false
	case len(p.committed) == 0 || r.mayHaveState():
		return true
	case r.isBaseline: // is never a violation
		return false
	}
	losses, _ := r.explainLosses()
	gone := slices.DeleteFunc(losses, func(i clustertest.Incident) bool { return i.MayBeHeld })
	return countInputs(gone) < r.result.missing()
}

// noteShortWait states the assumption behind a loss that is reported before --timeout.
func (r *seedRun) noteShortWait() {
	if r.result.missing() > 0 && r.maxDelay == 0 && !r.isBaseline {
		r.result.Notes = append(r.result.Notes, fmt.Sprintf(
			"no process holds these inputs; if the service parks them in a store for more than %.0fs, set --max-delay",
			r.patience().Seconds()))
	}
}

// mayHaveState reports whether anything suggests that the service's memory outlives its processes.
func (r *seedRun) mayHaveState() bool {
	files, _ := os.ReadDir(r.stateDir())
	for n := 1; n <= r.instances && len(files) == 0; n++ {
		files, _ = os.ReadDir(r.instanceDir(n))
	}
	precedesBaseline := !r.isBaseline && !r.hasWorked
	return len(files) > 0 || r.setupCommand+r.inputCommand+r.outputCommand != "" || r.needsNewIDs || precedesBaseline
}
