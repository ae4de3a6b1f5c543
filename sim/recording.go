package sim

import (
	"time"

	"barnabas/sim/internal/report/inspect"
	"barnabas/sim/plan"
)

// Recording is the history of a simulated cluster. Its method At(time.Duration) (ClusterState, error)
// returns the state at any recorded instant.
type Recording = inspect.Recording

// ClusterState is a cluster at one instant, with the fields Nodes, Faults, Partitions, Members,
// Transactions and Disagreements. "go doc barnabas/sim/internal/report/inspect.State" describes them.
type ClusterState = inspect.State

// Record is RunPlan without Options.Twice, and also records the cluster from one virtual time to
// another, inclusive. The result is the same as without a recording. A recording ends early when it
// has reached about 300 MB.
//
// Each scenario has its own cluster, which starts at time 0. Record returns the cluster that had the
// violation, or else the plan's first. The recording is nil if the options are invalid.
func Record(p *plan.Plan, o Options, from, to time.Duration) (*Recording, Result) {
	o.inspection, o.Twice = &inspection{recorder: inspect.NewRecorder(from, to), wanted: 1}, false
	result := RunPlan(p, o)
	switch last := o.inspection.clusters; {
	case last == 0:
		return nil, result
	case last > 1 && len(result.Violations) > 0: // a second run is cheaper than recording every scenario
		o.inspection = &inspection{recorder: inspect.NewRecorder(from, to), wanted: last}
		o.Log, o.Trace, o.Event = nil, nil, nil
		RunPlan(p, o)
	}
	return o.inspection.recorder.Recording(), result
}

// inspection gives a recorder to one cluster of a run.
type inspection struct {
	recorder *inspect.Recorder
	wanted   int // counted from 1
	clusters int // started so far
}

// nextRecorder returns the recorder of a new cluster, or nil. i may be nil.
func (i *inspection) nextRecorder() *inspect.Recorder {
	if i == nil {
		return nil
	}
	i.clusters++
	if i.clusters != i.wanted {
		return nil
	}
	return i.recorder
}
