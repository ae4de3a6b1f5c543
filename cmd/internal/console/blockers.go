package console

import (
	"cmp"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// blocker is a transaction that is open in a partition. The first one holds the last stable offset.
type blocker struct {
	Producer int64  `json:"producer,string"` // JavaScript would round a number
	Offset   int64  `json:"offset"`          // of its first record
	ID       string `json:"id,omitempty"`    // "" unless a coordinator lists it
}

// listOpen returns the open transactions of partitions, in the order of their offsets. The
// partitions must be distinct and ordered by topic.
func (c *console) listOpen(t *topology, ids []partitionID, w *warnings) map[partitionID][]blocker {
	open := make(map[partitionID][]blocker)
	gather(c, t, w, func(b *broker) kmsg.Request {
		var topics []kmsg.DescribeProducersRequestTopic
		for _, id := range ids {
			if t.leader(id) != b {
				continue
			}
			if len(topics) == 0 || topics[len(topics)-1].Topic != id.topic {
				topics = append(topics, kmsg.DescribeProducersRequestTopic{Topic: id.topic})
			}
			last := &topics[len(topics)-1]
			last.Partitions = append(last.Partitions, id.index)
		}
		if topics == nil {
			return nil
		}
		return &kmsg.DescribeProducersRequest{Topics: topics}
	}, func(_ *broker, response *kmsg.DescribeProducersResponse) {
		for _, x := range response.Topics {
			for _, p := range x.Partitions {
				id := partitionID{x.Topic, p.Partition}
				w.check("open transactions of topic "+x.Topic, p.ErrorCode)
				for _, producer := range p.ActiveProducers {
					if producer.CurrentTxnStartOffset >= 0 {
						open[id] = append(open[id], blocker{Producer: producer.ProducerID, Offset: producer.CurrentTxnStartOffset})
					}
				}
				slices.SortFunc(open[id], func(a, b blocker) int { return cmp.Compare(a.Offset, b.Offset) })
			}
		}
	})
	return open
}

// findBlockers returns the transactions that still hold the given last stable offsets.
func (c *console) findBlockers(t *topology, stables offsets, w *warnings) map[partitionID]*blocker {
	found := make(map[partitionID]*blocker)
	for id, open := range c.listOpen(t, slices.SortedFunc(maps.Keys(stables), partitionID.compare), w) {
		if open[0].Offset <= stables[id] { // a trim can move the last stable offset into a transaction
			found[id] = &open[0]
		}
	}
	if len(found) == 0 {
		return nil
	}
	names := make(map[int64]string)
	for _, x := range c.transactions.get().Transactions {
		names[x.Producer] = x.ID
	}
	for _, b := range found {
		b.ID = names[b.Producer]
	}
	return found
}

// markBlocked names the transaction for each partition whose oldest unconsumed record is at the last
// stable offset, where a read_committed consumer waits.
func (c *console) markBlocked(t *topology, s *groupLags) {
	lagging, asked := s.laggingPartitions(), make(map[partitionID]bool)
	for _, p := range lagging {
		asked[p.id()] = true
	}
	stables := c.listOffsets(t, slices.SortedFunc(maps.Keys(asked), partitionID.compare), lastStableOffset, &s.warnings)
	reached := make(offsets)
	waiting := slices.DeleteFunc(lagging, func(p *partitionLag) bool { return p.next != stables.get(p.id()) || p.next >= p.End })
	for _, p := range waiting {
		reached[p.id()] = p.next
	}
	blockers := c.findBlockers(t, reached, &s.warnings)
	for _, p := range waiting {
		p.Blocker = blockers[p.id()]
	}
}
