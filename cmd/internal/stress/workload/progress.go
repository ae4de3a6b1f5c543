package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/linearizability"
)

const (
	// maxFinalPause limits the clients' pauses once Finish has begun, so that a low rate does not
	// look like a stall.
	maxFinalPause = time.Second
	// A gap between two successes is an outage if it exceeds minOutage plus outageIntervals of the
	// client's own intervals.
	minOutage       = 5 * time.Second
	outageIntervals = 3
)

// Stall is something that has not advanced for Options.Timeout after the last fault.
type Stall struct {
	Workload string `json:"workload"`
	Message  string `json:"message"`
}

// Outage is a time in which a group, a transactional ID or a partition's writer had no success.
type Outage struct{ From, To time.Duration }

// activity is the progress of a group, of a transactional ID, or of the writers of a partition.
// Each can stall while the rest of its workload continues.
type activity struct {
	workload    string
	interval    time.Duration // between operations, if the cluster takes no time
	lastSuccess int64         // 0 before the first
	lastError   error         // since the last success
}

func (r *Recorder) addActivity(workload string, interval time.Duration) *activity {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := &activity{workload: workload, interval: interval}
	r.activities = append(r.activities, a)
	return a
}

// noteError keeps an error, if there is one, to explain a stall.
func (r *Recorder) noteError(a *activity, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil && !errors.Is(err, context.Canceled) {
		a.lastError = err
	}
}

// noteSuccess requires the lock.
func (r *Recorder) noteSuccess(a *activity, now int64) {
	r.noteOutage(a, now)
	a.lastSuccess, a.lastError = now, nil
}

// noteOutage records the time since the last success, if it is an outage. It requires the lock.
func (r *Recorder) noteOutage(a *activity, now int64) {
	gap := Outage{time.Duration(a.lastSuccess), time.Duration(now)}
	isLong := gap.To-gap.From > minOutage+outageIntervals*a.interval
	if isLong && a.lastSuccess > 0 && !r.hasLoadEnded {
		r.recording.Outages[a.workload] = append(r.recording.Outages[a.workload], gap)
	}
}

// goal is the evidence that a pass needs from one activity, from the time after the last fault.
type goal struct {
	*activity
	// check returns what is missing, or "". The position rises as the activity approaches the goal,
	// and is bounded. The caller holds the lock.
	check func() (position int64, missing string)
}

func (r *Recorder) addGoal(a *activity, check func() (position int64, missing string)) {
	r.goals = append(r.goals, goal{a, check})
}

// isFinal reports whether an operation began after the last fault. It requires the lock.
func (r *Recorder) isFinal(call int64) bool { return call >= r.faultsEnded }

// hasTimedOut reports whether Options.Timeout has passed since both the time and the last fault.
func (r *Recorder) hasTimedOut(since int64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.faultsEnded != linearizability.Never && time.Duration(r.now()-max(since, r.faultsEnded)) > r.Timeout
}

// awaitGoals continues the load until all goals are reached, and records a stall for each that is not.
func (r *Recorder) awaitGoals(ctx context.Context) {
	r.update(func(_ *linearizability.History, now int64) { r.faultsEnded = now })
	r.beginFinishing()
	var stalls []Stall
	_ = r.retryWhileAdvancing(ctx, r.Timeout, func(context.Context) (position int64, err error) {
		position, stalls = r.checkGoals()
		if len(stalls) > 0 {
			err = errors.New(stalls[0].Message)
		}
		return position, err
	})
	for _, s := range stalls {
		r.addStall(ctx, s.Workload, fmt.Errorf("after %v: %s", r.Timeout, s.Message))
	}
}

func (r *Recorder) checkGoals() (total int64, stalls []Stall) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, g := range r.goals {
		position, missing := g.check()
		total += position
		switch {
		case missing == "":
			total++
		case g.lastError != nil:
			stalls = append(stalls, Stall{g.workload, fmt.Sprintf("%s; the last error was: %v", missing, g.lastError)})
		default:
			stalls = append(stalls, Stall{g.workload, missing})
		}
	}
	return total, stalls
}

// addStall records a step that has timed out. That is only a doubt if the user has ended the wait,
// or if the workload has never worked, as when the cluster denies one of its requests.
func (r *Recorder) addStall(ctx context.Context, workload string, err error) {
	if ctx.Err() != nil {
		r.addDoubt("the final checks are incomplete: %v", context.Cause(ctx))
		return
	}
	r.mu.Lock()
	hasWorked := slices.ContainsFunc(r.activities, func(a *activity) bool { return a.workload == workload && a.lastSuccess > 0 })
	if hasWorked {
		r.recording.Stalls = append(r.recording.Stalls, Stall{workload, err.Error()})
	}
	r.mu.Unlock()
	if !hasWorked {
		r.addDoubt("the workload %s has never worked: %v", workload, err)
	}
}

// retryWhileAdvancing calls attempt until it succeeds, or until the highest position that it has
// returned stays the same for the timeout.
func (r *Recorder) retryWhileAdvancing(ctx context.Context, timeout time.Duration, attempt func(context.Context) (int64, error)) error {
	var highest int64
	for isDone := false; !isDone; {
		err := retryFor(ctx, timeout, func(ctx context.Context) error {
			position, err := attempt(ctx)
			isDone = err == nil
			if position > highest {
				highest = position
				return nil
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
