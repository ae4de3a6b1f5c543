package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
)

// giveUp sets the result of a service that makes no progress.
func (r *seedRun) giveUp(p *progress, mayBeStall bool) error {
	if err := r.updateResult(p); err != nil {
		return err
	}
	mayBeStall = mayBeStall && r.result.Verdict == inconclusive && r.hasWorked && len(r.struck) > 0
	ignored := r.findIgnoredTail(p)
	isFrozen := !r.matchesIDs() && p.inputLag != "" && r.found.digest == r.digestWhenHealed
	skips, _ := r.cluster.Trace(delivery.Lost, r.deliveries(ignored), r.sentID)
	switch {
	case mayBeStall && len(skips) > 0 && !skips[0].MayBeHeld: // a consumer that has skipped the tail is only idle
		r.incidents = skips
	case mayBeStall && (len(ignored) > 0 || isFrozen):
		r.reportStall()
	case r.result.pending > 0 || r.result.Verdict == inconclusive:
		r.result.Notes = append(r.result.Notes, fmt.Sprintf(
			"the service has made no progress for %v without faults, so it may be stuck; see --timeout%s",
			r.stallTimeout(), r.service.describeOutput()))
	}
	return nil
}

// findIgnoredTail returns the inputs that followed the faults, and are neither processed nor committed.
// An earlier input, or a committed one, may only be waiting for a slow retry.
func (r *seedRun) findIgnoredTail(p *progress) (ignored []*entry) {
	if !r.matchesIDs() || r.found.output.removal != "" {
		return nil
	}
	total, processed := r.source.total(r.duration), r.lastProcessed(r.found)
	for index := total - max(1, total/tailShare); index < total; index++ {
		id, _ := r.inputID.id(r.source.record(index))
		if e := r.found.byID[shorten(id)]; e != nil && p.whyPending(e, processed) != "" {
			if kind, _ := r.compare(e); kind == delivery.Lost {
				ignored = append(ignored, e)
			}
		}
	}
	return ignored
}

// reportStall names the instances that have done nothing since the tail, or else all of them.
func (r *seedRun) reportStall() {
	activities := r.service.activities()
	isIdle := func(a clustertest.Activity) bool { return !hasAnySince(a.Acknowledged, r.tailAt, progressRequests...) }
	stall := clustertest.Incident{Summary: fmt.Sprintf("the service has not resumed for %v after the faults", r.stallTimeout())}
	var causes []string
	var output string
	for at, a := range activities {
		if !isIdle(a) && slices.ContainsFunc(activities, isIdle) {
			continue
		}
		i := r.service.instances[at]
		causes, output = append(causes, describeStall(i, a)), output+i.describeOutput()
		if stall.Faults == nil {
			stall.Faults = a.Faults
		}
	}
	stall.Cause = strings.Join(causes, "; ") + ". Exit after an error that the service cannot recover from."
	r.incidents, r.result.Verdict = []clustertest.Incident{stall}, stalled
	r.result.Notes = append(r.result.Notes, "if the service only needs more time, raise --timeout"+output)
}

func describeStall(i *instance, a clustertest.Activity) string {
	text := i.Name() + " is down"
	if a.Sent != nil {
		text = fmt.Sprintf("%s is running, and its last request apart from heartbeats and fetches was %s",
			i.Name(), cmp.Or(a.LastRequest, "none"))
	}
	if restarts := int(i.processes.Load()) - 1; restarts > 0 {
		text += " (after " + cli.Pluralize(restarts, "restart") + ")"
	}
	return text
}
