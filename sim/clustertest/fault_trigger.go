package clustertest

import (
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/traffic"
)

// triggerRequests are the requests by which a service makes progress durable. A service loses or
// duplicates records if it fails between two of them. Those windows last milliseconds, so faults at
// random times would rarely hit them.
var triggerRequests = []string{"Produce", "OffsetCommit", "TxnOffsetCommit", "EndTxn", "ShareAcknowledge"}

// maxTriggerWait is how long a random fault waits for its request type while the instance sends
// others. It exceeds the default interval of automatic commits.
const maxTriggerWait = 6 * time.Second

// triggerQueue holds the faults of an instance that wait for a request. They begin one at a time.
type triggerQueue struct {
	faults       []plannedFault
	waitingSince task.Instant // when the first of them first let a request pass; 0 if it has not
	busyUntil    task.Instant // the end of the last one that began
}

// armFault begins a fault whose time has come, or lets it wait for its trigger.
func (c *Cluster) armFault(f plannedFault) {
	if f.waits || f.After != "" {
		q := &c.findInstance(f.Instance).triggers
		q.faults = append(q.faults, f)
	} else {
		c.beginFault(f)
	}
}

// disarmFaults drops the faults that still wait, and reports whether any other has not ended.
func (c *Cluster) disarmFaults() (isBusy bool) {
	for _, i := range c.instances {
		i.triggers.faults, i.triggers.waitingSince = nil, 0
		isBusy = isBusy || c.world.Kernel.Now() < i.triggers.busyUntil
	}
	return isBusy
}

// triggerFault begins the next fault of a host's instance, if it waits for this call. The fault
// begins at the instant of the response, so no later request of the process precedes it.
func (c *Cluster) triggerFault(h *clientHost, call *traffic.Call) {
	i, now := h.instance, c.world.Kernel.Now()
	if i == nil || i.current == nil || i.current.host != h || len(i.triggers.faults) == 0 || now <= i.triggers.busyUntil ||
		!slices.Contains(triggerRequests, call.Name) || len(call.Subject.Errors) > 0 {
		return
	}
	q := &i.triggers
	f := q.faults[0]
	if q.waitingSince == 0 {
		q.waitingSince = now
	}
	if f.After == "" && (call.Name == c.chooseTrigger(i) || now.Sub(q.waitingSince) > maxTriggerWait) {
		f.After = call.Name
	}
	if f.After == call.Name {
		q.faults, q.waitingSince, q.busyUntil = q.faults[1:], 0, now.Add(f.For)
		c.nemesis.triggered[call.Name+f.Action]++
		c.after(0, func() { c.beginFault(f) })
	}
}

// chooseTrigger returns the request type for the instance's next fault. Of those that it has sent,
// that is the one that this action has followed least often, so a short run covers all windows.
func (c *Cluster) chooseTrigger(i *Instance) (best string) {
	f := &i.triggers.faults[0]
	count := func(request string) int { return c.nemesis.triggered[request+f.Action] }
	for at := range triggerRequests {
		request := pick(triggerRequests, f.key>>32+uint64(at))
		if _, wasSent := i.sent[request]; wasSent && (best == "" || count(request) < count(best)) {
			best = request
		}
	}
	return best
}
