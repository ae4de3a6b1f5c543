package records

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/config"
)

// commitInterval is the auto-commit interval. It bounds what other members read again after a
// crash.
const commitInterval = 5 * time.Second

// leaveTimeout bounds the final commit and leaving the group.
const leaveTimeout = 3 * time.Second

// assignment is the set of partitions being read: the whole selection, or what the group has
// assigned.
type assignment struct {
	mu         sync.Mutex
	assigned   map[string]map[int32]bool
	joined     bool
	changed    time.Time // time of the last assignment or revocation
	lastStatus string    // last result of statusChange
	left       bool      // the final commit is done; commit nothing more

	// fetchedOffsets has the committed offsets, or -1, of the newly assigned partitions, until
	// takeFetchedOffsets moves the partitions to positioned. Only --exit in a group uses both.
	fetchedOffsets map[partitionID]int64
	positioned     map[partitionID]bool
}

func newAssignment() *assignment {
	return &assignment{
		assigned: map[string]map[int32]bool{}, fetchedOffsets: map[partitionID]int64{}, positioned: map[partitionID]bool{},
	}
}

func (m *assignment) isReading(id partitionID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.assigned[id.topic][id.partition]
}

func (m *assignment) setAssigned(partitions map[string][]int32, assigned bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.changed = time.Now()
	for topic, numbers := range partitions {
		if m.assigned[topic] == nil {
			m.assigned[topic] = make(map[int32]bool)
		}
		for _, n := range numbers {
			m.assigned[topic][n] = assigned
			if !assigned {
				delete(m.positioned, partitionID{topic, n})
				delete(m.fetchedOffsets, partitionID{topic, n})
			}
		}
	}
}

func (m *assignment) removeTopic(topic string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.assigned, topic)
}

// partitions returns the assigned partitions by topic.
func (m *assignment) partitions() map[string][]int32 {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := make(map[string][]int32)
	for topic, partitions := range m.assigned {
		for n, assigned := range partitions {
			if assigned {
				all[topic] = append(all[topic], n)
			}
		}
	}
	return all
}

// groupOptions returns the client options for a consumer group member. Only printed records are
// committed.
func (m *assignment) groupOptions(f *consumeFlags, w *client.Selection) ([]kgo.Opt, error) {
	reset := kgo.NewOffset().AtStart()
	switch w.From.Kind {
	case client.AtStart:
	case client.AtEnd:
		reset = kgo.NewOffset().AtEnd()
	case client.AtTime:
		reset = kgo.NewOffset().AfterMilli(w.From.Value)
	default:
		return nil, cli.Usagef("--offset: a group resumes from its committed offsets; for partitions without one, use start, end or @TIME")
	}
	topics := w.Topics
	if w.Patterns != nil {
		topics = nil
		for _, pattern := range w.Patterns {
			topics = append(topics, pattern.String())
		}
	}
	options := []kgo.Opt{
		kgo.ConsumerGroup(f.group), kgo.ConsumeTopics(topics...), kgo.ConsumeResetOffset(reset), kgo.AutoCommitMarks(),
		kgo.AutoCommitInterval(commitInterval), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
			m.setAssigned(partitions, true)
			m.mu.Lock()
			m.joined = true
			m.mu.Unlock()
		}),
		kgo.OnPartitionsRevoked(func(ctx context.Context, c *kgo.Client, partitions map[string][]int32) {
			m.setAssigned(partitions, false)
			if !m.hasLeft() {
				_ = c.CommitMarkedOffsets(ctx) // if this fails, the next owner repeats some records
			}
		}),
		kgo.OnPartitionsLost(func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
			m.mu.Lock()
			m.joined = false // first, so that --exit does not take the loss for an empty assignment
			m.mu.Unlock()
			m.setAssigned(partitions, false)
		}),
	}
	if f.exitAtEnd {
		options = append(options, kgo.OnOffsetsFetched(m.addFetchedOffsets))
	}
	if w.Patterns != nil {
		options = append(options, kgo.ConsumeRegex())
	}
	return options, nil
}

func (m *assignment) hasLeft() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.left
}

// commitAndLeave commits the printed offsets and leaves the group. It gives up after leaveTimeout,
// because the user is waiting.
func (c *consumer) commitAndLeave(m *assignment) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.session.Ctx), leaveTimeout)
	defer cancel()
	c.session.AllowRebalance()
	committed := make(chan error, 1)
	go func() { committed <- c.session.CommitMarkedOffsets(ctx) }() // may outlast ctx while another commit is in flight
	var err error
	select {
	case err = <-committed:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = errors.New("the coordinator did not respond")
	}
	if err != nil {
		c.progress.Clear()
		c.p.Logf("%s: could not commit the offsets of group %s, so it will read the last records again: %v",
			consumePath, c.flags.group, client.BrokerError(err, ""))
	}
	m.mu.Lock()
	m.left = true
	m.mu.Unlock()
	_ = c.session.LeaveGroupContext(ctx)
}

// idleNoticeDelay is how long a member has no partitions before it says so. A rebalance may still
// assign some.
const idleNoticeDelay = 5 * time.Second

// statusChange returns why the member receives no records if the reason is new, or "".
func (m *assignment) statusChange(group string, now time.Time) string {
	hasPartitions := len(m.partitions()) > 0
	m.mu.Lock()
	defer m.mu.Unlock()
	line := m.lastStatus
	switch {
	case hasPartitions:
		line = ""
	case !m.joined:
		line = fmt.Sprintf("joining group %s; an empty group first waits for more members, %v by default (group.initial.rebalance.delay.ms)",
			group, config.Defaults().Duration("group.initial.rebalance.delay.ms"))
	case now.Sub(m.changed) >= idleNoticeDelay:
		line = fmt.Sprintf("all partitions are assigned to other members of group %s; waiting for one of them to leave", group)
	}
	if line == m.lastStatus {
		return ""
	}
	m.lastStatus = line
	return line
}

// runGroup prints records as a consumer group member until the command ends, then commits and
// leaves.
func (c *consumer) runGroup(m *assignment, ranges client.OffsetRanges) error {
	defer c.commitAndLeave(m)
	for c.session.Ctx.Err() == nil && c.out.Err == nil {
		// From the poll until AllowRebalance no partition is revoked, and the offsets of the polled
		// partitions were fetched before their records.
		fetches := c.poll()
		fetchErr := c.fetchError(fetches)
		if err := c.seekToFetchedOffsets(ranges); err != nil && c.session.Ctx.Err() == nil {
			return err
		}
		if fetches.Empty() && c.idle >= pollTimeout && c.session.Ctx.Err() == nil && !c.isGroupLost {
			if line := m.statusChange(c.flags.group, time.Now()); line != "" {
				c.notify("%s", line)
			}
		}
		last := false
		var printed []*kgo.Record
		for iter := fetches.RecordIter(); !iter.Done() && !last; {
			r := iter.Next()
			var isConsumed bool
			if isConsumed, last = c.printRecord(r); isConsumed {
				printed = append(printed, r)
			}
		}
		if c.out.Flush(); c.out.Err == nil {
			c.session.MarkCommitRecords(printed...)
		}
		c.session.AllowRebalance()
		if last {
			return nil
		}
		if fetchErr != nil {
			return fetchErr
		}
		// If the commit fails, a rebalance is in progress or the coordinator is unavailable.
		if c.ends != nil && m.isAtEnd(c.ends) && c.session.CommitMarkedOffsets(c.session.Ctx) == nil {
			c.isAtEnd = true
			c.reportOpenTransactions()
			return nil
		}
		if err := c.afterPoll(); err != nil {
			return err
		}
	}
	return nil
}
