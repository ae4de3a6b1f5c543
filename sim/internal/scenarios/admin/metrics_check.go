package admin

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core"
	"barnabas/core/metric"
	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

// metricsOf returns the metrics of a broker.
func metricsOf(r *scenario.Run, broker int32) core.Metrics {
	var got *core.Metrics
	r.Count(broker, func(m core.Metrics) { got = &m })
	r.Within(scenario.RecoveryTimeout, func() string {
		if got == nil {
			return fmt.Sprintf("broker %d does not report its metrics", broker)
		}
		return ""
	})
	return *got
}

// series maps metric names with labels to values. A counter that is 0 may be omitted.
type series map[string]int64

func (s series) add(n int64, name string, labels ...any) {
	if n != 0 {
		s[fmt.Sprint(name, labels)] += n
	}
}

// addOffset adds a gauge that must be present even when it is 0.
func (s series) addOffset(n int64, name string, labels ...any) { s[fmt.Sprint(name, labels)] += n }

// check compares a broker's metrics with the model. It allows some delay, because a follower learns
// a partition's end offset only with its next fetch.
func (w *metricsWalk) check(broker int32) {
	r := w.r
	r.Within(3*time.Second, func() string {
		want, m := w.expected(broker), metricsOf(r, broker)
		got := seriesOf(m)
		for _, name := range append(sortedKeys(got), sortedKeys(want)...) {
			if n, has := got[name]; n != want[name] || !has {
				return fmt.Sprintf("broker %d has %s = %d (reported: %t), want %d", broker, name, n, has, want[name])
			}
		}
		if len(got) != len(want) {
			return fmt.Sprintf("series of broker %d: got %v, want %v", broker, sortedKeys(got), sortedKeys(want))
		}
		w.checkBounds(broker, m)
		return ""
	})
}

// seriesOf returns the metrics that the model predicts exactly.
func seriesOf(m core.Metrics) series {
	s := series{}
	s.addSizes(m)
	s.add(m.Traffic.Requests[protocol.KeyProduce].Count(), "produce requests")
	for _, row := range m.Refused {
		s.add(row.Partitions, "refused", row.Error)
	}
	for _, t := range m.ByTopic {
		s.addTraffic(t)
	}
	for _, p := range m.ByPartition {
		if p.Topic != offsetsTopic {
			s.addOffset(p.Start, "start", p.Topic, p.Partition)
			s.addOffset(p.End, "end", p.Topic, p.Partition)
			s.add(int64(p.Late), "late", p.Topic, p.Partition)
		}
	}
	for _, g := range m.ByGroup {
		s.addOffset(g.Lag, "lag", g.Group, g.Topic, g.Partition)
	}
	return s
}

func (s series) addSizes(m core.Metrics) {
	s.add(int64(m.Brokers), "brokers")
	s.add(int64(m.Topics), "topics")
	s.add(int64(m.Partitions), "partitions")
	s.add(int64(m.Replicas), "replicas")
	s.add(int64(m.Leads), "leaders")
	s.add(int64(m.UnderReplicated), "under-replicated")
	s.add(int64(m.UnderMinISR), "under min ISR")
	s.add(int64(m.Offline), "offline ranges")
	s.add(int64(m.LeftOut), "left out")
	s.add(m.LogBytes, "log bytes")
	s.add(m.MetadataEnd, "metadata end")
}

func (s series) addTraffic(t core.TopicMetrics) {
	if t.Topic != offsetsTopic {
		s.add(t.ProducedRecords, "produced records", t.Topic)
		s.add(t.ProducedBatches, "produced batches", t.Topic)
		s.add(t.ProducedBytes, "produced bytes", t.Topic)
		s.add(t.FetchedBytes, "fetched bytes", t.Topic)
	}
}

func (w *metricsWalk) expected(broker int32) series {
	r, s, c := w.r, series{}, w.counters(broker)
	s.add(c.produces, "produce requests")
	for _, code := range sortedKeys(c.produceErrors) {
		s.add(c.produceErrors[code], "refused", code)
	}
	for _, topic := range sortedKeys(c.topics) {
		s.addTraffic(core.TopicMetrics{Topic: topic, Traffic: *c.topics[topic]})
	}
	for _, at := range w.partitions {
		if r.Leader(at.topic, at.index) == broker {
			s.addOffset(w.logs[at].start, "start", at.topic, at.index)
			s.addOffset(w.logs[at].highWatermark, "end", at.topic, at.index)
		}
	}
	for _, group := range sortedKeys(w.committed) {
		if len(w.committed[group]) == 0 || r.Coordinator(scenario.GroupCoordinator, group) != broker {
			continue
		}
		for _, at := range w.partitions {
			if offset, has := w.committed[group][at]; has && r.Leader(at.topic, at.index) > 0 {
				s.addOffset(max(0, w.logs[at].highWatermark-max(offset, w.logs[at].start)), "lag", group, at.topic, at.index)
			}
		}
	}
	s.addSizes(w.sizes(broker))
	return s
}

// sizes returns the gauges that follow from the committed metadata and from DescribeLogDirs.
func (w *metricsWalk) sizes(broker int32) core.Metrics {
	r := w.r
	m := core.Metrics{Brokers: len(r.Brokers())}
	sizes := logSizes(r, broker, &protocol.DescribeLogDirsRequest{})
	for _, name := range sortedKeys(sizes) {
		m.LogBytes += sizes[name]
	}
	m.Topics, m.MetadataEnd = r.Image().Topics.Len(), int64(r.Image().End)
	for _, t := range r.Image().Topics.All {
		for _, p := range t.Partitions.All {
			m.Partitions++
			m.Replicas += count(p.Replicas, func(id int32) bool { return id == broker })
			if p.Leader != broker {
				continue
			}
			if m.Leads++; len(p.ISR) < len(p.Replicas) {
				m.UnderReplicated++
			}
			if w.isUnderMinISR(topicPartition{p.Topic, p.ID}) {
				m.UnderMinISR++
			}
		}
	}
	return m
}

// checkBounds checks the metrics for which the model has only bounds.
func (w *metricsWalk) checkBounds(broker int32, m core.Metrics) {
	r := w.r
	if !m.Ready || m.Failure != nil || m.JournalBytes > m.JournalBytesMax || m.Journal.Bytes == 0 || m.Journal.Took.Count() == 0 {
		r.Wrong("metrics of serving broker %d: %s", broker, violation.Mismatches("ready", m.Ready, true, "failure", m.Failure, nil,
			"journal within its limit", m.JournalBytes <= m.JournalBytesMax, true,
			"journal writes counted", m.Journal.Bytes > 0 && m.Journal.Took.Count() > 0, true))
	}
	for i, t := range m.ByTopic {
		if i > 0 && m.ByTopic[i-1].Topic == t.Topic {
			r.Wrong("broker %d reports %s twice", broker, t.Topic)
		}
		lower := w.counters(broker).traffic(t.Topic).ReplicatedBytes
		if t.ReplicatedBytes < lower || t.ReplicatedBytes > 0 && len(r.Partition(t.Topic, 0).Replicas) == 1 {
			r.Wrong("broker %d sent %d bytes of %s to followers, but they acknowledged %d", broker, t.ReplicatedBytes, t.Topic, lower)
		}
	}
}

// checkConnections checks the connection metrics of a single broker that has no other clients.
func checkConnections(r *scenario.Run) {
	const headerBytes = 4 + 2 + 2 + 4 + 2 // size, API key, version, correlation ID, client ID length
	before, conns, sent := metricsOf(r, 1), make([]*scenario.Conn, r.Between(1, 3)), 0
	r.Step("open %d connections", len(conns))
	for i := range conns {
		conns[i] = r.Connect(1, scenario.Identity{ClientID: "c"})
		apis := scenario.Call[*protocol.ApiVersionsResponse](conns[i], &protocol.ApiVersionsRequest{}, 0).ApiKeys
		sent += 4 + 4 + 2 + 4 + 6*len(apis) // size, correlation ID, error code, array
	}
	// The client can have its response before the broker sees the send complete.
	r.Within(time.Second, func() string {
		if unsent := metricsOf(r, 1).Unsent; unsent != 0 {
			return fmt.Sprintf("%d bytes are unsent, although all responses have arrived", unsent)
		}
		return ""
	})
	after, n := metricsOf(r, 1), int64(len(conns))
	scenario.Same(r, "increase in open and accepted connections, and in bytes in and out", []int64{
		int64(after.Connections - before.Connections), after.Traffic.Accepted - before.Traffic.Accepted,
		after.Traffic.BytesIn - before.Traffic.BytesIn, after.Traffic.BytesOut - before.Traffic.BytesOut,
	}, []int64{n, n, n * (headerBytes + 1), int64(sent)})
	for _, c := range conns {
		c.Close()
	}
	r.Within(time.Second, func() string {
		if open := metricsOf(r, 1).Connections; open != before.Connections {
			return fmt.Sprintf("open connections: got %d, want %d", open, before.Connections)
		}
		return ""
	})
}

// checkHistogram records durations at and next to the bucket bounds. Upper bounds are inclusive.
func checkHistogram(r *scenario.Run) {
	var got, want metric.Histogram
	bounds := metric.Bounds()
	for range 20 {
		took := scenario.Pick(r, bounds...) + time.Duration(r.Between(-1, 1))
		bucket, _ := slices.BinarySearch(bounds, took)
		want.Buckets[bucket]++
		want.Sum += took
		got.Observe(took)
	}
	scenario.Same(r, "histogram", got, want)
	scenario.Same(r, "histogram count", got.Count(), 20)
}
