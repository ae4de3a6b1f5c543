package replica

import (
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Traffic counts a topic's traffic on this broker since the broker started or the topic was
// created. Duplicates from idempotent producers are not counted.
type Traffic struct {
	ProducedRecords, ProducedBytes, ProducedBatches int64
	FetchedBytes                                    int64 // by consumers
	ReplicatedBytes                                 int64 // by followers
}

func (t *Traffic) recordProduce(h *record.Header, bytes int) {
	t.ProducedRecords += int64(h.Count)
	t.ProducedBytes += int64(bytes)
	t.ProducedBatches++
}

// CountFetched counts record bytes that were sent.
func (p *Partition) CountFetched(bytes int, toFollower bool) {
	if toFollower {
		p.traffic.ReplicatedBytes += int64(bytes)
	} else {
		p.traffic.FetchedBytes += int64(bytes)
	}
}

// Traffic iterates over the topics with local replicas in ascending order. The yielded counters are
// live.
func (m *Manager) Traffic(yield func(topic string, t *Traffic) bool) {
	for key, t := range m.traffic.All {
		topic, _, _ := strings.Cut(key, keySeparator)
		if !yield(topic, t) {
			return
		}
	}
}

// keySeparator cannot occur in a topic name. Keys include the ID because a deleted and recreated
// topic may briefly exist twice.
const keySeparator = "/"

// trafficOf returns the topic's counters, creating them if necessary.
func (m *Manager) trafficOf(topic string, id protocol.UUID) *Traffic {
	key := topic + keySeparator + id.String()
	t, found := m.traffic.Get(key)
	if !found {
		t = &Traffic{}
		m.traffic.Set(key, t)
	}
	return t
}

func (m *Manager) dropTraffic(topic string, id protocol.UUID) {
	m.traffic.Delete(topic + keySeparator + id.String())
}

// Add adds the counters of more to t.
func (t *Traffic) Add(more *Traffic) {
	t.ProducedRecords += more.ProducedRecords
	t.ProducedBytes += more.ProducedBytes
	t.ProducedBatches += more.ProducedBatches
	t.FetchedBytes += more.FetchedBytes
	t.ReplicatedBytes += more.ReplicatedBytes
}
