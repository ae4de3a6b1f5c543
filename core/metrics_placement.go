package core

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// placementReport describes the replicas of the partitions that this broker leads.
type placementReport struct {
	fewRacks       []topicPartition // those that span fewer racks than they could
	lowReplication []topicPartition // those that have yet to grow to their goal (rule S40)
}

// reassignmentProgress tracks whether the reassignments of the led partitions approach their end.
// They share a throttle and may take turns, so the progress of any of them counts.
type reassignmentProgress struct {
	copies map[storage.LogNumber]copyProgress // by running reassignment
	at     env.Timestamp                      // of the latest progress; 0 without a reassignment
}

// copyProgress has the offsets that were left to copy at the latest progress, and the most since.
type copyProgress struct{ least, peak int64 }

// update counts only a new minimum as progress, because a copy that is slower than the producers
// never ends. After a copy has lost ground, it counts a quarter off the peak too.
func (r *reassignmentProgress) update(logs []storage.LogNumber, remaining map[storage.LogNumber]int64, now env.Timestamp) {
	hasProgressed := len(logs) != len(r.copies)
	copies := make(map[storage.LogNumber]copyProgress)
	for _, number := range logs {
		left := remaining[number]
		c, isKnown := r.copies[number]
		if !isKnown || left < c.least || left < c.peak-c.peak/4 {
			c, hasProgressed = copyProgress{left, left}, true
		}
		copies[number] = copyProgress{c.least, max(c.peak, left)}
	}
	r.copies = copies
	switch {
	case len(remaining) == 0:
		r.at = 0
	case hasProgressed:
		r.at = now
	}
}

// checkPlacement also updates b.reassignments. It may span several steps (rule T2).
func (b *Broker) checkPlacement(t *task.Task) (report placementReport) {
	brokers, racks := b.countPlacementTargets()
	var reassigning []storage.LogNumber
	remaining := make(map[storage.LogNumber]int64)
	for i, number := range b.replicas.Numbers() {
		if (i+1)%b.env.Knobs.Of(simhook.KnobMetricsChunk) == 0 {
			t.Yield()
		}
		p := b.replicas.ByNumber(number)
		if p == nil || !p.IsLeader() {
			continue
		}
		state := b.image.Partition(p.Log.TopicID, p.ID)
		if state == nil {
			continue
		}
		target := state.Replicas
		if len(state.Adding)+len(state.Removing) > 0 {
			target = metadata.Except(state.Replicas, state.Removing)
			reassigning, remaining[number] = append(reassigning, number), offsetsToCopy(p, state.Adding)
		}
		if racks > 1 && b.countRacks(target) < min(len(target), racks) {
			report.fewRacks = append(report.fewRacks, topicPartition{p.Topic, p.ID})
		}
		if n := len(state.Before()); n < brokers && n < b.image.Goal(b.image.Topic(state.TopicID)) {
			report.lowReplication = append(report.lowReplication, topicPartition{p.Topic, p.ID})
		}
	}
	b.reassignments.update(reassigning, remaining, b.env.Clock.Wall())
	return report
}

func offsetsToCopy(p *replica.Partition, adding []int32) (offsets int64) {
	for _, id := range adding {
		if !p.IsInSync(id) {
			_, end := p.FollowerOffsets(id)
			offsets += int64(p.Log.End() - max(end, p.Log.Start()))
		}
	}
	return offsets
}

// countPlacementTargets counts the brokers that could take replicas now, and their racks.
func (b *Broker) countPlacementTargets() (brokers, racks int) {
	var names []string
	for id, broker := range b.image.Brokers.All {
		if broker.Fenced || b.image.IsCordoned(id) {
			continue
		}
		brokers++
		if rack := broker.Rack.Value; rack != "" && !slices.Contains(names, rack) {
			names = append(names, rack)
		}
	}
	return brokers, len(names)
}

// countRacks takes a broker without a rack to have one of its own.
func (b *Broker) countRacks(replicas []int32) (racks int) {
	rackOf := func(id int32) string {
		if broker := b.image.Brokers.At(id); broker != nil {
			return broker.Rack.Value
		}
		return ""
	}
	for i, id := range replicas {
		rack := rackOf(id)
		if rack == "" || !slices.ContainsFunc(replicas[:i], func(other int32) bool { return rackOf(other) == rack }) {
			racks++
		}
	}
	return racks
}
