package records

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

// pollTimeout is the interval between connectivity checks. It is also the fetch's max wait, so a
// longer silence from a broker is significant.
const pollTimeout = time.Second

// connectivity tells the user when the leader of an assigned partition becomes unreachable, and
// when that ends.
type connectivity struct {
	p        *cli.Program
	tracker  *brokerTracker
	idle     time.Duration      // time spent polling since the last wanted record
	reported *unreachableBroker // the broker last reported as unreachable, or nil
	// leaderOf returns a partition's leader.
	leaderOf   func(topic string, partition int32) int32
	assignment *assignment
}

// poll waits up to pollTimeout for records.
func (c *consumer) poll() kgo.Fetches {
	timeout := pollTimeout
	if c.ends != nil {
		timeout = exitPollTimeout
	}
	ctx, cancel := context.WithTimeout(c.session.Ctx, timeout)
	defer cancel()
	startTime := time.Now()
	fetches := c.session.PollFetches(ctx)
	c.decompressor.Refill(fetches)
	c.idle += time.Since(startTime)
	return fetches
}

// checkConnectivity reports each change of connectivity once. With --exit it fails after
// client.RetryTimeout without a record.
func (c *consumer) checkConnectivity() error {
	lost, isStuck := c.unreachableLeader(), c.ends != nil && c.idle >= client.RetryTimeout
	switch {
	case isStuck && lost != nil:
		return fmt.Errorf("no record for %v: cannot reach %s: %s", client.RetryTimeout, lost.address, client.DescribeNetError(lost.err))
	case isStuck && (c.isGroupLost || len(c.ends.unfinished) == 0):
		return fmt.Errorf("no record for %v: cannot join group %s or commit its offsets", client.RetryTimeout, c.flags.group)
	case isStuck:
		return fmt.Errorf("no record for %v, although %s has more", client.RetryTimeout, strings.Join(c.ends.unfinishedTopics(), ", "))
	}
	if line := c.statusChange(lost, time.Now()); line != "" {
		c.progress.Clear()
		c.p.Logf("%s: %s", consumePath, line)
	}
	return nil
}

// unreachableLeader returns an unreachable leader of an assigned partition, or nil. It prefers the
// one that was already reported.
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

// statusChange returns the message to print if connectivity has changed, or "".
func (c *connectivity) statusChange(lost *unreachableBroker, now time.Time) string {
	reported := c.reported
	switch {
	case reported == nil && lost != nil && now.Sub(lost.since) >= pollTimeout:
		c.reported = lost
		return fmt.Sprintf("cannot reach %s: %s; retrying", lost.address, client.DescribeNetError(lost.err))
	case reported == nil || lost != nil && lost.id == reported.id:
		return ""
	}
	c.reported = nil
	if c.tracker.lookup(reported.id) != nil {
		return fmt.Sprintf("the partitions of %s have moved to other leaders", reported.address)
	}
	return reported.address + " is reachable again"
}

// unreachableBroker is a broker to which a connection has failed since its last fetch response.
type unreachableBroker struct {
	id      int32
	address string
	err     error
	since   time.Time
}

// brokerTracker tracks unreachable brokers through franz-go's hooks.
type brokerTracker struct {
	mu          sync.Mutex
	unreachable map[int32]*unreachableBroker
}

// lookup returns the broker's entry, or nil if it is not known to be unreachable.
func (h *brokerTracker) lookup(id int32) *unreachableBroker {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.unreachable[id]
}

// OnBrokerConnect marks a broker as unreachable when a connection fails.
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

// OnBrokerRead marks a broker as reachable on a fetch response. Other responses do not show that it
// serves records.
func (h *brokerTracker) OnBrokerRead(broker kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, err error) {
	if err == nil && key == protocol.KeyFetch {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.unreachable, broker.NodeID)
	}
}
