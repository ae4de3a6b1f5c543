package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"barnabas/cmd/internal/client"
)

const (
	warmUpInterval = time.Second // between the first inputs

	// maxUnmatchedInputs is the number of inputs after which outputs with other IDs show a wrong --match.
	maxUnmatchedInputs = 5

	// briefWait limits the wait for what may never happen: an instance may get no partition.
	briefWait = 10 * time.Second
)

var fetchRequests = []string{"Fetch", "ShareFetch"}

// warmUp feeds single records until the service has processed one. No fault is injected before, so
// every failure here is one of the setup.
func (r *seedRun) warmUp() error {
	r.setStatus("waiting for the service's first output")
	var fedAt, committedAt time.Time
	for end := time.Now().Add(r.timeout); sleep(r.ctx, pollInterval); {
		// Nothing is fed earlier, because the service may start at the end of the topic.
		isFetching := r.service.countSenders(fetchRequests...) > 0
		isReady := isFetching || r.inputCommand != ""
		if isFetching && fedAt.IsZero() {
			r.awaitConsumers()
			end = time.Now().Add(r.timeout)
		}
		if isReady && time.Since(fedAt) >= r.warmUpPause() {
			fedAt = time.Now()
			r.firstInputAt = cmp.Or(r.firstInputAt, fedAt)
			if err := r.feeder.sendUpTo(r.ctx, int(r.feeder.sent.Load())+1); err != nil {
				return err
			}
		}
		if committedAt.IsZero() && r.service.countSenders(commitRequests...) > 0 {
			committedAt = time.Now()
		}
		// This precedes the snapshot, so that a slow read does not count as time without an output.
		isOverdue := !committedAt.IsZero() && time.Since(committedAt) > r.patience()
		skipsFile := r.hasFedFile && !r.hasWorked && isOverdue
		found, err := r.takeSnapshot()
		if err == nil {
			r.found = found
		}
		isLate := time.Now().After(end) || skipsFile
		switch exit := r.service.firstExit(); {
		case exit != nil:
			return exit
		case err != nil && isLate:
			return err
		case err != nil:
		case r.hasProcessedInput(found):
			return nil
		case r.matchesIDs() && countUnmatched(found) > 0 && (found.input.count >= maxUnmatchedInputs || isLate && found.input.count > 0):
			return r.checkSetup(found)
		case isLate:
			r.skipsInputs = r.hasWorked && isFetching
			return fmt.Errorf("%s%s", r.explainNoOutput(), r.service.describeOutput())
		}
	}
	return errInterrupted
}

// warmUpPause saves the last two inputs of a short file, for the faults and for the tail.
func (r *seedRun) warmUpPause() time.Duration {
	if !r.isBaseline && r.source.total(r.duration)-int(r.feeder.sent.Load()) <= 2 {
		return min(briefWait, r.timeout/4)
	}
	return warmUpInterval
}

// awaitConsumers keeps the service's startup from duplicating or skipping the first inputs.
func (r *seedRun) awaitConsumers() {
	// A further instance causes a rebalance, which repeats whatever a slow service has not committed.
	if r.isBaseline || r.fixedFaults != nil || r.failsSend && r.pace.cycle() > 2*quietPeriod {
		consumers := cmp.Or(r.pace.consumers, r.instances)
		r.await(briefWait+r.pace.startTime, func() bool {
			return r.service.countPositioned() >= consumers || r.service.firstExit() != nil
		})
	}
	if r.service.countSenders("ShareFetch") > 0 {
		r.await(briefWait, r.hasShareStartOffsets)
	}
}

// countPositioned counts the instances that have fetched since they last joined their group or looked up
// offsets. A rebalance before the first commit makes a consumer look for the end of a partition again.
func (s *service) countPositioned() (count int) {
	for _, a := range s.activities() {
		lookups := []time.Time{a.Sent["JoinGroup"], a.Sent["OffsetFetch"], a.Sent["ListOffsets"]}
		if hasAnySince(a.Sent, slices.MaxFunc(lookups, time.Time.Compare), fetchRequests...) {
			count++
		}
	}
	return count
}

// hasShareStartOffsets reports whether a share group has started in every input partition. By
// default, it skips the records that a partition has at that time.
func (r *seedRun) hasShareStartOffsets() bool {
	groups, err := r.session.Admin.DescribeShareGroupOffsets(r.session.Ctx)
	started := 0
	for _, g := range groups {
		for _, topic := range r.inputs {
			for _, o := range g.Offsets[topic] {
				if o.Err == nil && o.StartOffset >= 0 {
					started++
				}
			}
		}
	}
	return err == nil && started >= len(r.inputs)*r.partitions
}

func (r *seedRun) await(limit time.Duration, condition func() bool) {
	for end := time.Now().Add(limit); !condition(); {
		if time.Now().After(end) || !sleep(r.ctx, pollInterval/2) {
			return
		}
	}
}

func (r *seedRun) hasProcessedInput(found *snapshot) bool {
	hasEnoughInputs := found.input.count >= min(maxUnmatchedInputs, r.source.total(r.duration))
	if !r.matchesIDs() {
		return hasEnoughInputs || found.input.count > 0 && found.output.count > len(r.initialLines)
	}
	return found.matched > 0 || r.trustsBaseline && hasEnoughInputs
}

func (r *seedRun) explainNoOutput() string {
	isAccepted := func(call inputCall) bool { return call.isAccepted }
	switch {
	case r.feeder.command.lastFailure != nil && !slices.ContainsFunc(r.feeder.command.calls, isAccepted):
		return fmt.Sprintf("no input was accepted; %v", r.feeder.command.lastFailure)
	case r.service.countSenders("ApiVersions", "Metadata") == 0 && r.hasWorked:
		return fmt.Sprintf("the program has not connected within %v, unlike in the baseline; see --timeout", r.timeout)
	case r.service.countSenders("ApiVersions", "Metadata") == 0:
		return fmt.Sprintf("the program has not connected within %v; it must read the addresses from %s or KAFKA_BOOTSTRAP_SERVERS",
			r.timeout, client.BootstrapServerEnv)
	case r.service.countSenders(fetchRequests...) == 0 && r.inputCommand == "":
		return fmt.Sprintf("the program has connected, but has not consumed within %v; does it read topic %s?",
			r.timeout, quoteTopics(r.inputs))
	case r.hasWorked:
		return "the program has written no output, unlike in the baseline; " + freshStateAdvice
	case r.inputCommand != "":
		return "the accepted inputs have no output in " + describeTopics(r.destinations()...)
	}
	return fmt.Sprintf("the program has committed no record to %s; does it read topic %s, and accept its records? "+
		"--file feeds your own", describeTopics(r.destinations()...), quoteTopics(r.inputs))
}
