package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// awaitPropagation returns when the coordinator has seen all metadata changes that the broker has
// shown so far. Kafka publishes one metadata image after the other, so it suffices to see one more.
func (c *streamsClient) awaitPropagation() {
	c.barriers++
	c.setGroupConfig(c.name("barrier"), fmt.Sprint("streams.session.timeout.ms=", 100_000+c.barriers))
}

func (c *streamsClient) configure(configs ...string) {
	c.setGroupConfig(c.group, configs...)
	c.awaitPropagation()
}

func (c *streamsClient) exists(suffix string) bool {
	return slices.Contains(c.session.topics, c.name(suffix))
}

// create creates a topic unless it exists. A source topic that comes back is as large as it was:
// whether a member reports a task that no longer exists would depend on the assignor.
func (c *streamsClient) create(suffix string, partitions int32) string {
	if c.exists(suffix) {
		return "exists"
	}
	c.counts[suffix] = cmp.Or(c.counts[suffix], partitions)
	c.topics[suffix] = c.createTopic(suffix, c.counts[suffix])
	c.awaitPropagation()
	return ""
}

func (c *streamsClient) grow(suffix string) string {
	if !c.exists(suffix) {
		return "missing"
	}
	c.counts[suffix]++
	resp := call[*kmsg.CreatePartitionsResponse](c.session, 3, &kmsg.CreatePartitionsRequest{
		Topics:        []kmsg.CreatePartitionsRequestTopic{{Topic: c.name(suffix), Count: c.counts[suffix]}},
		TimeoutMillis: c.timeoutMillis(),
	})
	if code := resp.Topics[0].ErrorCode; code != 0 {
		c.failf("add partitions to %s: %s", suffix, errorName(code))
	}
	c.awaitLeader(c.name(suffix), c.counts[suffix])
	c.awaitPropagation()
	return ""
}

func (c *streamsClient) remove(suffix string) string {
	if !c.exists(suffix) {
		return "missing\n"
	}
	c.deleteTopic(c.name(suffix))
	c.awaitPropagation()
	return ""
}

// awaitInternalTopics waits until all internal topics of the topology exist, and returns their
// partition counts.
func (c *streamsClient) awaitInternalTopics() string {
	result := "internal topics:"
	for _, s := range c.shape.subtopologies(c.session) {
		for _, t := range slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics) {
			suffix := strings.TrimPrefix(t.Topic, c.prefix)
			req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &t.Topic}}}
			c.await("the creation of "+t.Topic, func() bool {
				c.counts[suffix] = int32(len(call[*kmsg.MetadataResponse](c.session, 12, req).Topics[0].Partitions))
				return c.counts[suffix] > 0
			})
			if !c.exists(suffix) {
				c.session.topics = append(c.session.topics, t.Topic)
			}
			result += fmt.Sprintf(" %s=%d", suffix, c.counts[suffix])
		}
	}
	c.awaitPropagation()
	return result
}

// hasAmbiguousCount reports whether the repartition topic after a join exists with a count that
// Kafka does not derive, and that lies within the counts upstream.
func (c *streamsClient) hasAmbiguousCount() bool {
	stream, table, count := cmp.Or(c.shape.explicit, c.counts["left"]), c.counts["right"], c.counts[secondRepartition]
	return c.shape.kind == "join-aggregate" && c.exists("left") && c.exists("right") && c.exists(secondRepartition) &&
		min(stream, table) <= count && count < max(stream, table)
}
