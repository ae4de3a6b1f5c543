package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/config"
)

// commitPause is how often a member of a group writes down how far it has read. After its death the others repeat no more than that.
const commitPause = 5 * time.Second

// handOverPatience is how long a member tries to write down how far it has read when it ends.
const handOverPatience = 3 * time.Second

// membership is what this consumer reads at present: all that was asked for, or what its group gave it.
type membership struct {
	mu       sync.Mutex
	assigned map[string]map[int32]bool
	joined   bool
	changed  time.Time // when the group last gave or took partitions
	told     string    // the last news
	over     bool      // the member has handed over, and commits nothing more
}

func newMembership() *membership { return &membership{assigned: make(map[string]map[int32]bool)} }

func (m *membership) change(partitions map[string][]int32, to bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.changed = time.Now()
	for topic, numbers := range partitions {
		if m.assigned[topic] == nil {
			m.assigned[topic] = make(map[int32]bool)
		}
		for _, n := range numbers {
			m.assigned[topic][n] = to
		}
	}
}

func (m *membership) forget(topic string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.assigned, topic)
}

// partitions are those that are read.
func (m *membership) partitions() map[string][]int32 {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := make(map[string][]int32)
	for topic, partitions := range m.assigned {
		for n, mine := range partitions {
			if mine {
				all[topic] = append(all[topic], n)
			}
		}
	}
	return all
}

// options are those of a client that reads in the group. Only what was printed is committed.
func (m *membership) options(f *consumeFlags, w *where) ([]kgo.Opt, error) {
	reset := kgo.NewOffset().AtStart()
	switch w.begin.kind {
	case atStart:
	case atEnd:
		reset = kgo.NewOffset().AtEnd()
	case atTime:
		reset = kgo.NewOffset().AfterMilli(w.begin.n)
	default:
		return nil, usagef("--offset: a group goes on from where it was; for partitions that it has not read yet take start, end or @TIME")
	}
	topics := w.topics
	if w.patterns != nil {
		topics = nil
		for _, pattern := range w.patterns {
			topics = append(topics, pattern.String())
		}
	}
	options := []kgo.Opt{
		kgo.ConsumerGroup(f.group), kgo.ConsumeTopics(topics...), kgo.ConsumeResetOffset(reset), kgo.AutoCommitMarks(),
		kgo.AutoCommitInterval(commitPause), kgo.BlockRebalanceOnPoll(),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
			m.change(partitions, true)
			m.mu.Lock()
			m.joined = true
			m.mu.Unlock()
		}),
		kgo.OnPartitionsRevoked(func(ctx context.Context, c *kgo.Client, partitions map[string][]int32) {
			m.change(partitions, false)
			if !m.isOver() {
				_ = c.CommitMarkedOffsets(ctx) // the next member to read them begins there; without it, a little earlier
			}
		}),
		kgo.OnPartitionsLost(func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) { m.change(partitions, false) }),
	}
	if w.patterns != nil {
		options = append(options, kgo.ConsumeRegex())
	}
	return options, nil
}

func (m *membership) isOver() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.over
}

// handOver writes down how far this member has read, and leaves the group. Without a coordinator it gives up soon: its operator waits.
func (c *consumption) handOver(m *membership) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.ctx), handOverPatience)
	defer cancel()
	c.AllowRebalance()
	committed := make(chan error, 1)
	go func() { committed <- c.CommitMarkedOffsets(ctx) }() // it waits longer than ctx for a commit that is on its way
	var err error
	select {
	case err = <-committed:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = errors.New("no coordinator has answered")
	}
	if err != nil {
		c.meter.end()
		c.p.say("%s: could not write down how far group %s has read, so it will read the last records once more: %v",
			consumePath, c.flags.group, refusal(err, ""))
	}
	m.mu.Lock()
	m.over = true
	m.mu.Unlock()
	_ = c.LeaveGroupContext(ctx)
}

// sparePause is how long a member has no partitions before it says so: while the group shares them out, it may get some.
const sparePause = 5 * time.Second

// news says why there are no records, if that is not known yet; "": there is nothing to say.
func (m *membership) news(group string, now time.Time) string {
	some := len(m.partitions()) > 0
	m.mu.Lock()
	defer m.mu.Unlock()
	line := m.told
	switch {
	case some:
		line = ""
	case !m.joined:
		line = fmt.Sprintf("joining group %s; a group without members first waits for more of them, %v by default (group.initial.rebalance.delay.ms)",
			group, config.Defaults().Duration("group.initial.rebalance.delay.ms"))
	case now.Sub(m.changed) >= sparePause:
		line = fmt.Sprintf("other members of group %s read all partitions; this one waits until one of them leaves", group)
	}
	if line == m.told {
		return ""
	}
	m.told = line
	return line
}

// readInGroup prints records as a member until there is a reason to end, and then hands its partitions over.
func (c *consumption) readInGroup(m *membership, ends extents) error {
	defer c.handOver(m)
	exit := c.flags.exit
	flags := *c.flags
	flags.exit = false // its meaning here is that of isRead
	c.flags = &flags
	for c.ctx.Err() == nil && c.out.err == nil {
		fetches := c.wait()
		if err := c.fetchError(fetches); err != nil {
			return err
		}
		if fetches.Empty() && c.ctx.Err() == nil {
			if line := m.news(c.flags.group, time.Now()); line != "" {
				c.p.say("%s: %s", consumePath, line)
			}
		}
		last := false
		var printed []*kgo.Record
		for iter := fetches.RecordIter(); !iter.Done() && !last; {
			r := iter.Next()
			last = c.take(r)
			printed = append(printed, r)
		}
		if c.out.flush(); c.out.err == nil {
			c.MarkCommitRecords(printed...)
		}
		c.AllowRebalance()
		if last {
			return nil
		}
		if exit && len(printed) == 0 {
			if done, err := c.isRead(m, ends); done || err != nil {
				return err
			}
		}
		if err := c.judge(); err != nil {
			return err
		}
	}
	return nil
}

// isRead says whether this member has read its partitions up to where they ended at the beginning. What it never gets is the others'.
func (c *consumption) isRead(m *membership, ends extents) (bool, error) {
	if err := c.CommitMarkedOffsets(c.ctx); err != nil {
		return false, nil // a rebalance goes on
	}
	committed, err := c.admin.FetchOffsets(c.ctx, c.flags.group)
	if err != nil {
		return false, errors.Join(refusal(err, ""), c.ctx.Err())
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.joined {
		return false, nil
	}
	for topic, partitions := range m.assigned {
		for n, mine := range partitions {
			e, known := ends[topic][n]
			if !mine || !known || e.begin >= e.end {
				continue
			}
			if o, found := committed.Lookup(topic, n); !found || o.At < e.end {
				return false, nil
			}
		}
	}
	return true, nil
}
