package chaos

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"sync"
	"time"

	"barnabas/sim/delivery"
)

// A correct service may park a failed send in a store, and repeat it long after the run. That cannot
// be told from a dropped send, so any sign of such a store turns the failure into a warning, unless
// the user has asked for failed sends.

func (e *experiment) insistsOnSends() bool {
	return e.flags.Changed("faults") && slices.Contains(e.faults, "sends")
}

// examineFailedSend follows a run that has not passed. It sets parkingSign, or else adds a note if
// the failed send may be the cause.
func (r *seedRun) examineFailedSend() {
	missing, isOnlyProblem := r.missingAfterFailedSend()
	if len(missing) == 0 {
		return
	}
	if isOnlyProblem && !r.insistsOnSends() {
		r.parkingSign = r.findParkingSign(missing)
	}
	if r.parkingSign == "" {
		r.result.Notes = append(r.result.Notes, "one send has failed for good (--faults sends); "+
			"if the service keeps such a record for a later retry, raise --timeout, or pass --faults without sends")
	}
}

// missingAfterFailedSend returns the IDs around the failed send that lack outputs. A --check names
// no IDs, so all of them may.
func (r *seedRun) missingAfterFailedSend() (ids []string, isOnlyProblem bool) {
	isOnlyProblem = r.result.Verdict != stalled && len(r.result.Violations) == r.result.count(delivery.Lost)+r.result.count(failedCheck)
	for _, e := range r.found.entries {
		kind, _ := r.compare(e)
		switch {
		case r.matchesIDs() && kind != delivery.Lost:
		case r.exposedIDs[e.id]:
			ids = append(ids, e.id)
		case r.matchesIDs():
			isOnlyProblem = false
		}
	}
	return ids, isOnlyProblem
}

// findParkingSign says where the service may have kept the inputs, or returns "".
func (r *seedRun) findParkingSign(ids []string) string {
	if r.result.pending > 0 && len(r.newTopics) > 0 { // a slow retry topic, or dead letters without IDs
		return fmt.Sprintf("input %q in topic %s", ids[0], quoteTopics(r.newTopics))
	}
	if id, path := r.findInFiles(ids); path != "" {
		return fmt.Sprintf("input %q in the file %q", id, path)
	}
	if r.otherServer != "" {
		return fmt.Sprintf("input %q on the server at %q", ids[0], r.otherServer)
	}
	return ""
}

// watchConnections sets otherServer, which must not be read before stop has returned.
func (r *seedRun) watchConnections() (stop func()) {
	const interval = 25 * time.Millisecond
	ctx, cancel := context.WithCancel(r.ctx)
	var variables []string
	for n := 1; n <= r.instances; n++ {
		variables = append(variables, instanceDirEnv+"="+r.instanceDir(n))
	}
	pids := findProcesses(variables)
	sample := func() {
		if others := slices.DeleteFunc(listServers(pids), r.isOwnServer); len(others) > 0 {
			r.otherServer = others[0]
		}
	}
	sample() // the failed send may end the processes at once
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for r.otherServer == "" && sleep(ctx, interval) {
			sample()
		}
	})
	return func() { cancel(); watcher.Wait() }
}

// isOwnServer reports whether an address is that of a broker or of the schema registry.
func (r *seedRun) isOwnServer(address string) bool {
	if r.registry != nil {
		if registry, err := url.Parse(r.registry.URL); err == nil && registry.Host == address {
			return true
		}
	}
	_, isBroker := r.brokerAddresses.Load(address)
	return isBroker || slices.Contains(r.addresses, address)
}

// repeatWithoutFailedSend deselects failed sends, so that a fault which the user has not requested
// cannot keep a correct service from passing.
func (r *seedRun) repeatWithoutFailedSend(ctx context.Context) *seedRun {
	r.sendsWarning = fmt.Sprintf("failed sends are not tested: an output is MISSING after one, and the service may have parked %s; "+
		"--faults sends makes that a failure", r.parkingSign)
	r.p.Logf("warning: %s; repeating the run without them", r.sendsWarning)
	r.faults = slices.DeleteFunc(slices.Clone(faultNames), func(kind string) bool { return kind == "sends" || !r.selects(kind) })
	plan := r.runPlan
	plan.failsSend = false
	again := r.runSeed(ctx, plan)
	if again.result != nil {
		again.result.Notes = append(again.result.Notes, r.sendsWarning)
	}
	return again
}
