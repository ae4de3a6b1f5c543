package linearizability

import (
	"strings"

	"barnabas/linearizability/replication"
)

// checkReplication checks that every replication event is a step of the replication model.
func (c *checker) checkReplication() error {
	violations, err := replication.Check(c.h.Replication)
	if err != nil {
		return &InvalidError{Text: err.Error()}
	}
	for _, v := range violations {
		c.open(v.Partition, -1)
		c.addFinding(IllegalReplicationStep, -1, nil, "the last of these events breaks the rule that %s%s",
			v.Rule, c.h.describeEvents(v.Events))
	}
	c.report.Checked.ReplicationEvents = len(c.h.Replication)
	return nil
}

// describeEvents returns the lines of replication events, each after a line break.
func (h *History) describeEvents(indexes []int) string {
	var b strings.Builder
	for _, at := range indexes {
		b.WriteString("\n    " + h.Replication[at].String())
	}
	return b.String()
}
