package admin

import "barnabas/sim/scenario"

// randomCluster returns a single broker or a cluster that tolerates the loss of any one broker. Its
// metadata log is often short, so that a returning node catches up from a snapshot. Retention never
// deletes records in it.
func randomCluster(d *scenario.Draws) scenario.Setup {
	s := scenario.Pick(d, scenario.Setup{Brokers: 1}, scenario.Setup{Brokers: 1}, scenario.Setup{Brokers: 3}, scenario.Setup{Brokers: 3},
		scenario.Setup{Brokers: 4, Voters: 1, Apart: true}, scenario.Setup{Brokers: 4, Voters: 3})
	if d.OneIn(2) {
		s = s.With("metadata.log.max.record.bytes.between.snapshots", scenario.Pick(d, "300", "1500"), "metadata.log.segment.ms", "20")
	}
	return s.With("log.initial.task.delay.ms", "3600000", "log.retention.check.interval.ms", "3600000")
}

// outage tracks the broker that is down during part of a walk.
type outage struct {
	downBroker int32 // 0 if all brokers are up
	restore    func()
}

// disrupt brings back the broker that is down. If none is down, it takes one down or briefly
// disrupts a node, often the controller.
func (a *outage) disrupt(r *scenario.Run) {
	switch {
	case a.downBroker != 0:
		a.end(r)
	case len(r.Nodes()) == 1 || r.OneIn(2):
		id := scenario.Pick(r, r.Controller(), scenario.Pick(r, r.Nodes()...))
		r.Step("disrupt node %d", id)
		r.DiscardState(id)
	default:
		a.begin(r, scenario.Pick(r, r.Brokers()...))
	}
}

func (a *outage) begin(r *scenario.Run, id int32) {
	r.Step("broker %d goes down", id)
	switch a.downBroker = id; r.Below(3) {
	case 0:
		r.End(id)
		a.restore = func() { r.Start(id) }
	case 1:
		r.Freeze(id)
		a.restore = func() { r.Thaw(id) }
	default:
		r.Cut(id)
		a.restore = r.Mend
	}
	r.Settle()
}

// end brings back the broker that is down, if any.
func (a *outage) end(r *scenario.Run) {
	if a.downBroker != 0 {
		r.Step("broker %d comes back", a.downBroker)
		a.restore()
		a.downBroker = 0
		r.Calm()
	}
}

// isDue decides at random whether the walk's next step is a disruption. An outage lasts for several
// steps.
func (a *outage) isDue(r *scenario.Run) bool {
	if a.downBroker != 0 {
		return r.OneIn(7)
	}
	return r.OneIn(14)
}
