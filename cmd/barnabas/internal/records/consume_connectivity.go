package records

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
	"barnabas/core/protocol"
)

// pollTimeout is how often consume looks whether its brokers still answer. They hold a fetch no longer, so that silence means
// something.
const pollTimeout = time.Second

// connectivity tells the operator when a broker that has records to read can't be reached, and when that is over.
type connectivity struct {
	p        *cli.Program
	tracker  *brokerTracker
	idle     time.Duration      // spent waiting since the last record that was wanted
	reported *unreachableBroker // that was said to be lost; nil: none
	// leaderOf says which broker leads a partition.
	leaderOf   func(topic string, partition int32) int32
	assignment *assignment
}

// poll waits for records, but no longer than until the next look.
func (c *consumer) poll() kgo.Fetches {
	ctx, cancel := context.WithTimeout(c.Ctx, pollTimeout)
	defer cancel()
	startTime := time.Now()
	fetches := c.PollFetches(ctx)
	c.idle += time.Since(startTime)
	return fetches
}

// checkConnectivity says it once when a broker can't be reached, and once when it answers or is not needed any more. With -e there is an end to waiting.
func (c *consumer) checkConnectivity() error {
	lost := c.unreachableLeader()
	switch {
	case c.flags.exitAtEnd && c.idle >= client.RetryTimeout && lost != nil:
		return fmt.Errorf("no record for %v: cannot reach %s: %s", client.RetryTimeout, lost.address, client.DescribeNetError(lost.err))
	case c.flags.exitAtEnd && c.idle >= client.RetryTimeout:
		return fmt.Errorf("no record for %v, though %s has more", client.RetryTimeout, strings.Join(slices.Sorted(maps.Keys(c.endOffsets)), ", "))
	}
	if line := c.statusChange(lost, time.Now()); line != "" {
		c.progress.Clear()
		c.p.Logf("%s: %s", consumePath, line)
	}
	return nil
}

// unreachableLeader returns a broker that leads partitions which are read here, and can't be reached: the one that was told of, if it is still among
// them. nil: there is none.
func (c *connectivity) unreachableLeader() *unreachableBroker {
	var first *unreachableBroker
	for topic, partitions := range c.assignment.partitions() {
		for _, n := range partitions {
			b := c.tracker.lookup(c.leaderOf(topic, n))
			if b != nil && c.reported != nil && b.id == c.reported.id {
				return b
			}
			if b != nil && (first == nil || b.id < first.id) {
				first = b
			}
		}
	}
	return first
}

// statusChange is what the operator does not know yet; "": nothing.
func (c *connectivity) statusChange(lost *unreachableBroker, now time.Time) string {
	reported := c.reported
	switch {
	case reported == nil && lost != nil && now.Sub(lost.since) >= pollTimeout:
		c.reported = lost
		return fmt.Sprintf("cannot reach %s: %s; trying again", lost.address, client.DescribeNetError(lost.err))
	case reported == nil || lost != nil && lost.id == reported.id:
		return ""
	}
	c.reported = nil
	if c.tracker.lookup(reported.id) != nil {
		return fmt.Sprintf("other brokers lead the partitions of %s now", reported.address)
	}
	return reported.address + " answers again"
}

// unreachableBroker is a broker that could not be reached since it last answered a fetch.
type unreachableBroker struct {
	id      int32
	address string
	err     error
	since   time.Time
}

// brokerTracker is what a client's hooks hear of its brokers.
type brokerTracker struct {
	mu          sync.Mutex
	unreachable map[int32]*unreachableBroker
}

// lookup returns the broker if it can't be reached; nil: it answers, or nobody has tried.
func (h *brokerTracker) lookup(id int32) *unreachableBroker {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.unreachable[id]
}

// OnBrokerConnect hears of connections that can't be made.
func (h *brokerTracker) OnBrokerConnect(broker kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err == nil || h.unreachable[broker.NodeID] != nil {
		return
	}
	if h.unreachable == nil {
		h.unreachable = make(map[int32]*unreachableBroker)
	}
	address := net.JoinHostPort(broker.Host, fmt.Sprint(broker.Port))
	h.unreachable[broker.NodeID] = &unreachableBroker{broker.NodeID, address, err, time.Now()}
}

// OnBrokerRead hears of fetches that are answered. Other requests say nothing of the records that the broker has.
func (h *brokerTracker) OnBrokerRead(broker kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, err error) {
	if err == nil && key == protocol.KeyFetch {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.unreachable, broker.NodeID)
	}
}
