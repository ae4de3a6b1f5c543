package clustertest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// maxReruns is how often a schedule is rerun to see whether it fails. A seed does not determine the
// goroutine schedule, so a failure may not recur.
const maxReruns = 3

// deadlineMargin is the part of go test's timeout that reruns leave for the report.
const deadlineMargin = 10 * time.Second

// failureReport writes the pages and the shrunk test of one failing seed.
type failureReport struct {
	*exploration
	t       *testing.T
	run     *seedRun
	command string
}

// reportFailure tells the user how to understand and reproduce a failure.
func (e *exploration) reportFailure(t *testing.T, run *seedRun) {
	if e.replay != nil && e.replay.isRerun {
		if e.replay.PageFile != "" && run.page != nil {
			_ = saveGob(e.replay.PageFile, run.page) // the parent reports a missing page
		}
		return
	}
	r := e.beginReport(t, run)
	if run.page == nil {
		return
	}
	first, _, err := r.confirm(run.schedule, nil, 1)
	if first.failure == nil {
		r.printf("Timeline: %s\n", r.writePage(run.page, nil, ""))
		if err != nil {
			r.printf("The test could not be rerun, so the faults are not shrunk: %v\n", err)
		} else {
			r.printf("The failure did not recur in %d reruns, so the faults are not shrunk.\n", maxReruns)
		}
		return
	}
	r.printf("Timeline: %s\n", r.writePage(first.page, first.failure, ""))
	if e.replay == nil && e.shrinkBudget > 0 && len(run.schedule.Faults) > 0 {
		r.reportShrunk(first.failure)
	}
}

// beginReport prints the command that runs the seed again.
func (e *exploration) beginReport(t *testing.T, run *seedRun) *failureReport {
	pattern := fmt.Sprintf("%s/^seed=%d$", exactPattern(e.name), run.schedule.Seed)
	if e.call > 0 { // go test numbers subtests of the same name
		pattern = strings.TrimSuffix(pattern, "$") + "(#|$)"
	}
	r := &failureReport{e, t, run, rerunCommand(pattern)}
	r.printf("To reproduce these faults, run:\n%s\n", r.command)
	return r
}

func (r *failureReport) printf(format string, arguments ...any) {
	_, _ = fmt.Fprintf(r.t.Output(), format, arguments...)
}

// deadlineIn returns the time after the duration, or shortly before go test's timeout.
func (r *failureReport) deadlineIn(d time.Duration) time.Time {
	if !r.deadline.IsZero() {
		d = min(d, time.Until(r.deadline)-deadlineMargin)
	}
	return time.Now().Add(d)
}

// confirm reruns a schedule until it has failed enough times, at most maxReruns times. It returns
// the first failure with its page, and the number of failures. If like is set, only failures at its
// location count.
func (r *failureReport) confirm(s Schedule, like *failure, enough int) (first rerunResult, failures int, err error) {
	for range maxReruns {
		result, err := r.rerun(s, failures == 0, r.deadlineIn(time.Minute+10*r.run.took))
		if err != nil {
			return first, failures, err
		}
		if result.failure == nil || like != nil && result.failure.location != like.location {
			continue
		}
		if failures++; failures == 1 {
			first = result
		}
		if failures == enough {
			break
		}
	}
	return first, failures, nil
}

// reportShrunk shrinks the failing schedule, and prints it as a test.
func (r *failureReport) reportShrunk(original *failure) {
	s, deadline := r.run.schedule, r.deadlineIn(r.shrinkBudget)
	faults, err := shrink(s.Faults, func(faults []Fault) (bool, error) {
		result, err := r.rerun(Schedule{Seed: s.Seed, Call: s.Call, Faults: faults}, false, deadline)
		return result.failure != nil && result.failure.location == original.location, err
	})
	if errors.Is(err, context.DeadlineExceeded) {
		r.printf("Shrinking ran out of time; raise %s (now %v) or -timeout.\n", shrinkVariable, r.shrinkBudget)
	} else if err != nil {
		r.printf("Shrinking stopped: %v\n", err)
	}
	s.Faults = faults
	test, subtest, _ := strings.Cut(r.name, "/")
	s.Subtest = subtest
	source := s.testSource(test)
	r.printf("Shrunk the random faults from %d to %d. This test replays them:\n\n%s\n",
		len(r.run.schedule.Faults), len(faults), source)
	shrunk, failures, err := r.confirm(s, original, maxReruns)
	switch {
	case err != nil:
		r.printf("It could not be confirmed: %v\n", err)
	case failures < maxReruns:
		r.printf("It failed in %d of %d runs, because goroutines are scheduled differently. Run it with -count=10.\n",
			failures, maxReruns)
	default:
		r.printf("It failed in %d of %d runs.\n", failures, maxReruns)
	}
	if failures > 0 {
		r.printf("Timeline of the shrunk run: %s\n", r.writePage(shrunk.page, shrunk.failure, source))
	}
}
