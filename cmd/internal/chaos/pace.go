package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// pace is what the baseline has shown of the service's timing. It is zero before the baseline.
type pace struct {
	startTime      time.Duration // of the fastest instance; the others have also waited for a rebalance
	commitInterval time.Duration
	consumers      int      // the instances that get partitions
	connected      int      // the instances that send any request; a standby may not
	requests       []string // the progressRequests that the inputs cause
	fetchRequest   string   // "" if the service consumes nothing
	sharesGroup    bool     // a restart of one instance rebalances another
	sharesInput    bool     // the instances take over each other's input partitions
	spread         spread
}

var (
	commitRequests   = []string{"OffsetCommit", "TxnOffsetCommit"}
	progressRequests = []string{"Produce", "OffsetCommit", "TxnOffsetCommit", "EndTxn"}
)

func (r *seedRun) measurePace() (p pace) {
	p.consumers = min(r.service.countSenders(fetchRequests...), r.partitions)
	p.sharesGroup, p.connected = r.sharesGroup(), r.service.countConnected()
	p.spread = r.measureSpread()
	activities := r.service.activities()
	for _, a := range activities {
		p.commitInterval = max(p.commitInterval, a.CommitInterval)
		hasStarted := a.StartTime > 0 && (p.consumers == 0 || hasAnySince(a.Sent, time.Time{}, fetchRequests...))
		if hasStarted && (p.startTime == 0 || a.StartTime < p.startTime) {
			p.startTime = a.StartTime
		}
		for _, request := range progressRequests {
			if hasAnySince(a.Acknowledged, r.firstInputAt, request) && !p.uses(request) {
				p.requests = append(p.requests, request)
			}
		}
	}
	for _, request := range fetchRequests {
		if r.service.countSenders(request) > 0 {
			p.fetchRequest = request
		}
	}
	p.sharesInput = p.fetchRequest == "Fetch" && (p.sharesGroup || r.groups.hasSharedInput)
	return p
}

// isConnected reports whether as many instances have sent a request as in the baseline.
func (r *seedRun) isConnected() bool {
	return r.service.countConnected() >= cmp.Or(r.pace.connected, r.instances)
}

func hasAnySince(times map[string]time.Time, since time.Time, requests ...string) bool {
	return slices.ContainsFunc(requests, func(request string) bool { return times[request].After(since) })
}

func (p pace) uses(request string) bool { return slices.Contains(p.requests, request) }
func (p pace) commits() bool            { return slices.ContainsFunc(commitRequests, p.uses) }

// cycle is the time from a kill to the next commit.
func (p pace) cycle() time.Duration { return p.startTime + p.commitInterval }

// faultPeriod is --duration, or longer if that has no room for three starts and two commits.
func (e *experiment) faultPeriod() time.Duration {
	return max(e.duration, (3*e.pace.startTime + 2*e.pace.commitInterval).Round(time.Second))
}

// randomPeriod keeps a --duration that the user has chosen. Aimed runs cover what it is too short for.
func (e *experiment) randomPeriod() time.Duration {
	if e.flags.Changed("duration") {
		return e.duration
	}
	return e.faultPeriod()
}

// stallTimeout is --timeout, or longer if the service needs that long even without faults.
func (e *experiment) stallTimeout() time.Duration {
	return max(e.timeout, (2 * e.pace.cycle()).Round(time.Second))
}

// awaitsCommit reports whether a baseline has yet to show the interval of commits. Only --timeout
// distinguishes a member of a group that commits rarely from one that never does.
func (r *seedRun) awaitsCommit(now activity) bool {
	namesCommit := func(f fault) bool { return strings.Contains(formatFault(f), "Commit") }
	isNeeded := r.givenFaults == nil || slices.ContainsFunc(r.givenFaults, namesCommit)
	neverCommits := len(r.inputs) == 0 || r.hasWorked && !r.pace.commits()
	return r.isBaseline && isNeeded && !neverCommits && 2*now.committedInputs < int64(r.result.Inputs) &&
		r.service.countSenders("OffsetFetch") > 0
}

// describePace states the measurements, and estimates the time of the remaining runs.
func (e *experiment) describePace() string {
	text := fmt.Sprintf("the service starts in %.1fs", e.pace.startTime.Seconds())
	if e.pace.commits() {
		text += fmt.Sprintf(" and commits within %.1fs", e.pace.commitInterval.Seconds())
	} else if len(e.inputs) > 0 && e.pace.fetchRequest == "Fetch" {
		text += " and has committed no offsets"
	}
	if e.givenFaults != nil {
		return text
	}
	return fmt.Sprintf("%s; with %v of faults in each seed, expect about %.0fs in all", text, e.randomPeriod(), e.estimateSeconds())
}

// estimateSeconds returns the seconds that the runs after the baseline take, if all of them pass.
func (e *experiment) estimateSeconds() float64 {
	const (
		overhead = 7 * time.Second // a cluster's start, its recovery, and the last rebalance
		handover = 4 * time.Second // of an instance's partitions, and back
	)
	longRuns := float64(e.seeds)
	if len(e.aim()) > 0 {
		longRuns++
	}
	total := longRuns * (e.randomPeriod() + 2*e.pace.cycle() + overhead).Seconds()
	// These runs end with their last handover. A standby has none in a deployment.
	addRun := func(handovers int) {
		total += (overhead + e.pace.cycle() + e.pace.commitInterval + time.Duration(handovers)*handover).Seconds()
	}
	if staged := e.stagedTargets(); len(staged) > 0 {
		addRun(len(staged))
	}
	if e.selects("instances") {
		addRun(e.pace.connected)
	}
	return total
}
