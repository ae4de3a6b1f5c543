package chaos

import (
	"cmp"
	"slices"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
)

// findIncidents explains the violations: the losses first, and of each kind the largest first.
func (r *seedRun) findIncidents() []clustertest.Incident {
	all := slices.Concat(r.explainLosses(), r.explainDuplicates())
	if len(all) == 0 && r.result.count(failedCheck) > 0 {
		return r.explainCheck()
	}
	return all
}

func (r *seedRun) explainLosses() []clustertest.Incident {
	lost := r.deliveries(r.affected(delivery.Lost))
	r.tracePaths(lost)
	return r.cluster.Explain(delivery.Lost, lost)
}

func (r *seedRun) explainDuplicates() []clustertest.Incident {
	redelivered := clustertest.Incident{
		Cause:  "each arrived twice, and the service processed both copies. Deduplicate by ID.",
		Faults: []fault{{Action: "redeliveries"}},
	}
	aborted := clustertest.Incident{
		Cause:  "the service also processed a copy from an aborted transaction. Set isolation.level to read_committed.",
		Faults: []fault{{Action: "aborts"}},
	}
	var others []*entry
	for _, e := range r.affected(delivery.Duplicated) {
		switch {
		case r.feeder.redelivered[e.id]:
			redelivered.Inputs = append(redelivered.Inputs, e.inputs[0].record())
		case r.feeder.aborted[e.id] && (r.hasHazard(uncommittedReads) || !r.hasWorked):
			aborted.Inputs = append(aborted.Inputs, e.inputs[0].record())
		default:
			others = append(others, e)
		}
	}
	all := r.cluster.Explain(delivery.Duplicated, r.deliveries(others))
	for _, i := range []clustertest.Incident{redelivered, aborted} {
		if len(i.Inputs) > 0 {
			i.Summary = cli.Pluralize(len(i.Inputs), "input") + " had duplicate outputs"
			all = append(all, i)
		}
	}
	slices.SortStableFunc(all, func(a, b clustertest.Incident) int { return cmp.Compare(len(b.Inputs), len(a.Inputs)) })
	return all
}

// explainCheck returns a fault that struck in the service's window. A check names no inputs, so the
// incident has none.
func (r *seedRun) explainCheck() []clustertest.Incident {
	kind := delivery.Duplicated
	if r.hasHazard(earlyCommits) {
		kind = delivery.Lost
	}
	for _, i := range r.cluster.Explain(kind, r.deliveries(r.found.entries)) {
		if len(i.Faults) > 0 {
			i.Inputs, i.Summary = nil, "inputs may have been "+string(kind)
			return []clustertest.Incident{i}
		}
	}
	return nil
}

// affected returns the entries that have an input and a violation of this kind.
func (r *seedRun) affected(kind delivery.Kind) (all []*entry) {
	for _, v := range r.result.Violations {
		if e := r.found.byID[v.ID]; v.Kind == kind && len(e.inputs) > 0 {
			all = append(all, e)
		}
	}
	return all
}

// deliveries omits an ID that several inputs share, because its outputs cannot be told apart.
func (r *seedRun) deliveries(entries []*entry) (all []clustertest.Delivery) {
	for _, e := range entries {
		if len(e.inputs) != 1 {
			continue
		}
		d := clustertest.Delivery{Input: e.inputs[0].record()}
		if d.Input.Topic == inputCommandTopic {
			d.SentAt = r.feeder.command.calls[d.Input.Offset-1].at
		}
		for _, o := range e.outputs {
			d.Outputs = append(d.Outputs, o.record())
		}
		all = append(all, d)
	}
	return all
}

func (p position) record() clustertest.Record {
	return clustertest.Record{Topic: p.topic, Partition: p.partition, Offset: p.offset}
}

func countInputs(incidents []clustertest.Incident) (count int) {
	for _, i := range incidents {
		count += len(i.Inputs)
	}
	return count
}
