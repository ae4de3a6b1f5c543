package main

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

	"barnabas/core/protocol"
)

// lookPause is how often consume looks whether its brokers still answer. They hold a fetch no longer, so that silence means
// something.
const lookPause = time.Second

// contact tells the operator when a broker that has records to read can't be reached, and when that is over.
type contact struct {
	p     *program
	heard *hearing
	idle  time.Duration // spent waiting since the last record that was wanted
	told  *lostBroker   // that was said to be lost; nil: none
	// leads says which broker leads a partition.
	leads func(topic string, partition int32) int32
	reads *membership
}

// wait waits for records, but no longer than until the next look.
func (c *consumption) wait() kgo.Fetches {
	ctx, cancel := context.WithTimeout(c.ctx, lookPause)
	defer cancel()
	begun := time.Now()
	fetches := c.PollFetches(ctx)
	c.idle += time.Since(begun)
	return fetches
}

// judge says it once when a broker can't be reached, and once when it answers or is not needed any more. With -e there is an end to waiting.
func (c *consumption) judge() error {
	lost := c.lost()
	switch {
	case c.flags.exit && c.idle >= clientPatience && lost != nil:
		return fmt.Errorf("no record for %v: cannot reach %s: %s", clientPatience, lost.address, whyUnreachable(lost.why))
	case c.flags.exit && c.idle >= clientPatience:
		return fmt.Errorf("no record for %v, though %s has more", clientPatience, strings.Join(slices.Sorted(maps.Keys(c.ends)), ", "))
	}
	if line := c.news(lost, time.Now()); line != "" {
		c.meter.end()
		c.p.say("%s: %s", consumePath, line)
	}
	return nil
}

// lost returns a broker that leads partitions which are read here, and can't be reached: the one that was told of, if it is still among
// them. nil: there is none.
func (c *contact) lost() *lostBroker {
	var first *lostBroker
	for topic, partitions := range c.reads.partitions() {
		for _, n := range partitions {
			b := c.heard.lost(c.leads(topic, n))
			if b != nil && c.told != nil && b.id == c.told.id {
				return b
			}
			if b != nil && (first == nil || b.id < first.id) {
				first = b
			}
		}
	}
	return first
}

// news is what the operator does not know yet; "": nothing.
func (c *contact) news(lost *lostBroker, now time.Time) string {
	told := c.told
	switch {
	case told == nil && lost != nil && now.Sub(lost.since) >= lookPause:
		c.told = lost
		return fmt.Sprintf("cannot reach %s: %s; trying again", lost.address, whyUnreachable(lost.why))
	case told == nil || lost != nil && lost.id == told.id:
		return ""
	}
	c.told = nil
	if c.heard.lost(told.id) != nil {
		return fmt.Sprintf("other brokers lead the partitions of %s now", told.address)
	}
	return told.address + " answers again"
}

// lostBroker is a broker that could not be reached since it last answered a fetch.
type lostBroker struct {
	id      int32
	address string
	why     error
	since   time.Time
}

// hearing is what a client's hooks hear of its brokers.
type hearing struct {
	mu  sync.Mutex
	all map[int32]*lostBroker
}

// lost returns the broker if it can't be reached; nil: it answers, or nobody has tried.
func (h *hearing) lost(id int32) *lostBroker {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.all[id]
}

// OnBrokerConnect hears of connections that can't be made.
func (h *hearing) OnBrokerConnect(broker kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err == nil || h.all[broker.NodeID] != nil {
		return
	}
	if h.all == nil {
		h.all = make(map[int32]*lostBroker)
	}
	address := net.JoinHostPort(broker.Host, fmt.Sprint(broker.Port))
	h.all[broker.NodeID] = &lostBroker{broker.NodeID, address, err, time.Now()}
}

// OnBrokerRead hears of fetches that are answered. Other requests say nothing of the records that the broker has.
func (h *hearing) OnBrokerRead(broker kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, err error) {
	if err == nil && key == protocol.KeyFetch {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.all, broker.NodeID)
	}
}
