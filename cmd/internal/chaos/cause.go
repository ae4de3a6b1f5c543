package chaos

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
)

// findIncidents explains the violations: the losses first, and of each kind the largest first.
// It adds a note with the facts of an input that has no known cause.
func (r *seedRun) findIncidents() []clustertest.Incident {
	losses, lossFacts := r.explainLosses()
	duplicates, duplicateFacts := r.explainDuplicates()
	all := slices.Concat(losses, r.explainAbortedOutputs(), duplicates)
	if len(all) == 0 && r.result.count(failedCheck) > 0 {
		all = r.explainCheck()
	}
	if facts := cmp.Or(lossFacts, duplicateFacts); facts != "" && !r.isBaseline {
		r.result.Notes = append(r.result.Notes, "no known cause explains why "+facts)
	}
	return all
}

// sentID returns the ID of a record that the service has sent, if the record is an output or the
// copy of an input in a later stage.
func (r *seedRun) sentID(sent clustertest.Record) string {
	isOutput := slices.Contains(r.outputs, sent.Topic)
	if !isOutput && !r.groups.isConsumed(sent.Topic) {
		return ""
	}
	record := &kgo.Record{Key: sent.Key, Value: sent.Value}
	for key, value := range sent.Headers {
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: key, Value: value})
	}
	if r.schemas != nil && decodeSchemas(r.ctx, r.schemas, sent.Topic, record) != nil {
		return ""
	}
	if isOutput {
		id, _ := r.outputID.id(record)
		return shorten(id)
	}
	if e := r.findInput(r.found, record); e != nil {
		return e.id
	}
	return ""
}

func (r *seedRun) explainLosses() (all []clustertest.Incident, unexplained string) {
	lost := r.deliveries(r.affected(delivery.Lost))
	r.tracePaths(lost)
	return r.cluster.Trace(delivery.Lost, lost, r.sentID)
}

func (r *seedRun) explainDuplicates() (all []clustertest.Incident, unexplained string) {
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
	all, unexplained = r.cluster.Trace(delivery.Duplicated, r.deliveries(others), r.sentID)
	for _, i := range []clustertest.Incident{redelivered, aborted} {
		if len(i.Inputs) > 0 {
			i.Summary = cli.Pluralize(len(i.Inputs), "input") + " had duplicate outputs"
			all = append(all, i)
		}
	}
	slices.SortStableFunc(all, func(a, b clustertest.Incident) int { return cmp.Compare(len(b.Inputs), len(a.Inputs)) })
	return all, unexplained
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
		d := clustertest.Delivery{ID: e.id, Input: e.inputs[0].record()}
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
