package linearizability

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/linearizability/replication"
)

// checkReplication checks that every replication event is a step of the replication model.
func (c *checker) checkReplication() error {
	violations, err := replication.Check(c.h.Replication)
	if invalid, is := errors.AsType[*replication.EventError](err); is {
		return &InvalidError{lineAt(c.h.replicationLines, invalid.Index), err.Error()}
	} else if err != nil {
		return err
	}
	for _, v := range violations {
		c.open(v.Partition, -1)
		at := len(c.report.Findings)
		c.addReplicationFinding(IllegalReplicationStep, v.Events, fmt.Sprintf("the last of these events breaks the rule that %s", v.Rule))
		if at < len(c.report.Findings) {
			c.report.Findings[at].Rule = brokenRule(c.h.Replication, v)
		}
	}
	c.report.Checked.ReplicationEvents = len(c.h.Replication)
	for _, e := range c.h.Replication {
		if _, is := e.Step.(*replication.PartitionState); is {
			c.report.Checked.PartitionChanges++
		}
	}
	return nil
}

// brokenRule returns the rule of a violation. The election of a replica that is not eligible breaks
// one of two rules, depending on the ISR that it leaves, and both get the same words.
func brokenRule(events []replication.Event, v replication.Violation) string {
	last := v.Events[len(v.Events)-1]
	after, isChange := events[last].Step.(*replication.PartitionState)
	if !isChange || after.Leader == replication.None || v.Rule != replication.LeaderInISR && v.Rule != replication.JoinByProposal {
		return string(v.Rule)
	}
	for _, e := range slices.Backward(events[:last]) {
		if before, is := e.Step.(*replication.PartitionState); is && e.Partition == v.Partition {
			if before.Leader != after.Leader {
				return "only an eligible replica is elected leader"
			}
			break
		}
	}
	return string(v.Rule)
}

// addReplicationFinding records an anomaly that the events with the given indexes prove.
func (b *reporter) addReplicationFinding(a Anomaly, events []int, detail string) {
	kept := len(b.report.Findings)
	if b.addFinding(a, -1, nil, "%s", detail); len(b.report.Findings) == kept {
		return
	}
	f := &b.report.Findings[kept]
	for _, at := range events {
		e := &b.h.Replication[at]
		f.Evidence = append(f.Evidence, Evidence{lineAt(b.h.replicationLines, at), e.Time, e.String()})
	}
}
