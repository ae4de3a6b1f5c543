package clustertest

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// triggerRequests are the requests by which a service makes progress durable. A service loses or
// duplicates records if it fails between two of them. Those windows last milliseconds, so faults at
// random times would rarely hit them.
var triggerRequests = []string{"Produce", "OffsetCommit", "TxnOffsetCommit", "EndTxn", "ShareAcknowledge"}

// afterFetch is the window in which a process holds records that it has not begun to process. Only a
// fault that names this window strikes in it.
var afterFetch = window{after: "Fetch"}

func isEmptyFetch(message protocol.Message) bool {
	response, isFetch := message.(*protocol.FetchResponse)
	if !isFetch {
		return false
	}
	for _, topic := range response.Responses {
		for _, row := range topic.Partitions {
			if len(row.Records.Bytes) > 0 {
				return false
			}
		}
	}
	return true
}

// triggerWait is how long a random fault waits for its request type while the instance sends others.
// It exceeds both the given interval and the default interval of automatic commits.
func triggerWait(commitInterval time.Duration) time.Duration {
	return (max(commitInterval, 5*time.Second) * 6 / 5).Round(time.Second)
}

// triggerQueue holds the faults of an instance that wait for a request. They begin one at a time.
type triggerQueue struct {
	faults       []plannedFault
	waitingSince task.Instant // when the first of them first let a request pass; 0 if it has not
	busyUntil    task.Instant // the end of the last one that began
}

// armFault begins a fault whose time has come, or lets it wait for its trigger.
func (c *Cluster) armFault(f plannedFault) {
	if f.window() != (window{}) && c.isForAnyInstance(f.Fault) {
		c.nemesis.unassigned = append(c.nemesis.unassigned, f)
	} else if f.waits || f.window() != (window{}) {
		q := &c.findInstance(f.Instance).triggers
		q.faults = append(q.faults, f)
	} else {
		c.beginFault(f)
	}
}

// disarmFaults drops the faults that still wait, and reports whether any other has not ended.
func (c *Cluster) disarmFaults() (isBusy bool) {
	c.nemesis.unassigned, isBusy = nil, len(c.nemesis.watched) > 0
	for _, i := range c.instances {
		i.triggers.faults, i.triggers.waitingSince = nil, 0
		isBusy = isBusy || c.world.Kernel.Now() < i.triggers.busyUntil
	}
	return isBusy
}

// window is the instant right before a request takes effect, or right after its response. One of
// the fields is set.
type window struct{ before, after string }

func (f *Fault) window() window { return window{f.Before, f.After} }

// waitsFor reports whether the window of a request with these topics triggers the fault.
func (f *Fault) waitsFor(w window, topics []string) bool {
	return f.window() == w && (f.Topic == "" || slices.Contains(topics, f.Topic))
}

// strike is an action in a window.
type strike struct {
	action string
	window window
}

// triggerFault begins the next fault of a host's instance, and returns it, if the fault waits for
// this window. It begins at the same instant, so no later request of the process precedes it.
func (c *Cluster) triggerFault(h *clientHost, w window, topics ...string) *Fault {
	i, now := h.instance, c.world.Kernel.Now()
	if i == nil || i.current == nil || i.current.host != h || now <= i.triggers.busyUntil ||
		!slices.Contains(triggerRequests, w.before+w.after) && w != afterFetch {
		return nil
	}
	c.assignFault(i, w, topics)
	q := &i.triggers
	if len(q.faults) == 0 || w == afterFetch && q.faults[0].window() != afterFetch {
		return nil
	}
	f := q.faults[0]
	if q.waitingSince == 0 {
		q.waitingSince = now
	}
	isOverdue := w.after != "" && now.Sub(q.waitingSince) > triggerWait(c.nemesis.commitInterval)
	if f.window() == (window{}) && (isOverdue || w == c.chooseWindow(i)) {
		f.Before, f.After = w.before, w.after
	}
	if !f.waitsFor(w, topics) {
		return nil
	}
	q.faults, q.waitingSince, q.busyUntil = q.faults[1:], 0, now.Add(f.For)
	c.nemesis.triggered[strike{f.Action, w}]++
	c.after(0, func() { c.beginFault(f) })
	return &f.Fault
}

// chooseWindow returns the window for the instance's next fault. That is the one in which this
// action has struck least often, so a short run covers all windows.
func (c *Cluster) chooseWindow(i *Instance) (best window) {
	f := &i.triggers.faults[0]
	count := func(w window) int { return c.nemesis.triggered[strike{f.Action, w}] }
	windows := i.windows(f.Action)
	for at := range windows {
		if w := pick(windows, f.key>>32+uint64(at)); at == 0 || count(w) < count(best) {
			best = w
		}
	}
	return best
}

// windows lists the windows of the request types that the instance has sent. The brokers do not see
// a write to a database or a response to an HTTP request, so a kill also strikes before the request
// that follows one: the commit or, if the instance consumes nothing, the Produce request.
func (i *Instance) windows(action string) (all []window) {
	for _, request := range triggerRequests {
		if _, wasSent := i.sent[request]; wasSent {
			all = append(all, window{after: request})
		}
	}
	candidates := []string{"OffsetCommit", "ShareAcknowledge", "EndTxn"}
	if _, consumes := i.sent["Fetch"]; !consumes {
		candidates = append(candidates, "Produce")
	}
	for _, request := range candidates {
		if _, wasSent := i.sent[request]; wasSent && action == "Kill" {
			return append(all, window{before: request})
		}
	}
	return all
}
