package chaos

import (
	"fmt"
	"slices"
	"time"

	"barnabas/cmd/barnabas/internal/client"
)

const (
	warmUpInterval = time.Second // between the first inputs

	// maxUnmatchedInputs is the number of inputs after which outputs with other IDs show a wrong --match.
	maxUnmatchedInputs = 5

	// maxSenderWait limits the wait for a request, because an instance may get no partition.
	maxSenderWait = 10 * time.Second
)

var fetchRequests = []string{"Fetch", "ShareFetch"}

// warmUp feeds single records until the service has processed one. No fault is injected before, so
// every failure here is one of the setup.
func (r *seedRun) warmUp() error {
	r.setStatus("waiting for the service's first output")
	var fedAt time.Time
	for end := time.Now().Add(r.timeout); sleep(r.ctx, pollInterval); {
		// Nothing is fed earlier, because the service may start at the end of the topic.
		isFetching := r.service.countSenders(fetchRequests...) > 0
		isReady := isFetching || r.inputCommand != ""
		if isFetching && fedAt.IsZero() && r.isBaseline {
			r.awaitSenders(r.instances, fetchRequests...) // a later rebalance could duplicate records
			end = time.Now().Add(r.timeout)
		}
		if isReady && time.Since(fedAt) >= warmUpInterval {
			fedAt = time.Now()
			if err := r.feeder.sendUpTo(r.ctx, int(r.feeder.sent.Load())+1); err != nil {
				return err
			}
		}
		found, err := r.takeSnapshot()
		isLate := time.Now().After(end)
		switch exit := r.service.firstExit(); {
		case exit != nil:
			return fmt.Errorf("the program has exited before any fault: %w%s", exit, r.service.describeOutput())
		case err != nil && isLate:
			return err
		case err != nil:
		case r.hasProcessedInput(found):
			return nil
		case r.matchesIDs() && countUnmatched(found) > 0 && (found.input.count >= maxUnmatchedInputs || isLate && found.input.count > 0):
			return r.checkSetup(found)
		case isLate:
			return fmt.Errorf("%s%s", r.explainNoOutput(), r.service.describeOutput())
		}
	}
	return errInterrupted
}

// awaitSenders waits until that many instances have sent any of the request types.
func (r *seedRun) awaitSenders(count int, requests ...string) {
	for end := time.Now().Add(maxSenderWait); r.service.countSenders(requests...) < count; {
		if time.Now().After(end) || !sleep(r.ctx, pollInterval) {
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
