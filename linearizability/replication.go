package linearizability

import (
	"errors"
	"fmt"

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
		c.addReplicationFinding(IllegalReplicationStep, v.Events, fmt.Sprintf("the last of these events breaks the rule that %s", v.Rule))
	}
	c.report.Checked.ReplicationEvents = len(c.h.Replication)
	for _, e := range c.h.Replication {
		if _, is := e.Step.(*replication.PartitionState); is {
			c.report.Checked.PartitionChanges++
		}
	}
	return nil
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
