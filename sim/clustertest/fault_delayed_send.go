package clustertest

import (
	"maps"
	"time"

	"barnabas/core/api"
	"barnabas/sim/internal/report/traffic"
)

// delayAndKill holds one Produce request at its broker, while the sends to other brokers succeed.
// Then it kills the process, so the records of that request are lost if a commit has passed them.
const delayAndKill = "DelayAndKill"

// droppedRequest returns what becomes of the request before which a fault strikes. It never takes
// effect, and a delayed one is dropped only once the process is certainly dead.
func (f *Fault) droppedRequest() *api.Fault {
	if f.Action == delayAndKill {
		return &api.Fault{Delay: f.For + time.Second, Lost: true}
	}
	return &api.Fault{Lost: true}
}

// awaitCommit kills the process once it has committed all records that it held at the time of the
// send. The brokers do not know which of them the send belongs to, so an earlier commit may not have
// passed it. The end of For also kills the process, because it may never commit the last of them.
func (w *watchedFault) awaitCommit() {
	c, p := w.cluster, w.process
	held := c.history.heldPartitions(&p.host.history)
	w.onCall = func(h *clientHost, call *traffic.Call) {
		if h != p.host || call.Name != "OffsetCommit" || call.State != traffic.Responded {
			return
		}
		if maps.DeleteFunc(held, c.history.isCommitted); len(held) == 0 {
			w.endWithin(0)
		}
	}
	w.onEnd = func() {
		if !p.host.isKilled() {
			p.instance.countFault("Kill")
			p.killBecause("its send is delayed")
			c.after(c.pace.minFault, p.instance.start)
		}
	}
}
