package backup

import (
	"fmt"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// stalledHoldInterval separates the holds while a commit may be stalled. They cannot be left out
// altogether, because a busy broker always has some commit in progress.
const stalledHoldInterval = 30 * time.Second

// stalledCommitError means that a commit was still in progress at the end of a hold.
type stalledCommitError struct {
	broker int32
	image  *metadata.Image
}

func (e stalledCommitError) Error() string {
	const maxNames = 3
	var names []string
	for name, topic := range e.image.Topics.All {
		for index, p := range topic.Partitions.All {
			if len(p.ISR) < len(p.Replicas) {
				names = append(names, fmt.Sprintf("%s-%d", name, index))
			}
		}
	}
	if len(names) == 0 {
		return fmt.Sprintf("broker %d did not complete its transactions within --max-hold", e.broker)
	}
	return fmt.Sprintf("broker %d cannot complete a transaction, which waits if a partition is below min.insync.replicas; "+
		"barnabas cluster status lists %s, such as %s",
		e.broker, cli.Pluralize(len(names), "under-replicated partition"), cli.SafeNames(names[:min(len(names), maxNames)]))
}

// awaitCommits returns the broker's state once it has no commit in progress. The first query is q.
func (c *cut) awaitCommits(m *member, q protocol.BackupQuery, timeout time.Duration) (*protocol.BackupState, error) {
	deadline := time.Now().Add(timeout)
	state, err := m.query(q)
	for err == nil && state.IsCommitting {
		if time.Now().After(deadline) {
			return nil, stalledCommitError{m.id, c.image}
		}
		time.Sleep(pollInterval)
		state, err = m.query(protocol.BackupQuery{})
	}
	return state, err
}

// checkStall waits without a hold for the commits of the brokers, if a recent hold has expired during
// one. Holding again would delay all other commits for nothing while that one is stalled.
func (j *job) checkStall(c *cut) error {
	if time.Since(j.stalledAt) >= stalledHoldInterval {
		return nil
	}
	return c.onAll(func(m *member) error {
		_, err := c.awaitCommits(m, protocol.BackupQuery{}, j.maxHold)
		return err
	})
}
