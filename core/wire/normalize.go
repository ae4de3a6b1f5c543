package wire

import "barnabas/core/protocol"

// normalize removes duplicate topics, partitions and resources from a request, so that they cannot
// inflate the response. As in Kafka, the last entry of a partition wins. ListOffsets is left alone
// because it rejects duplicates, and Produce because each entry has its own records.
func normalize(m protocol.Message) {
	switch m := m.(type) {
	case *protocol.FetchRequest:
		m.Topics = mergeByKey(m.Topics, func(t *protocol.FetchTopic) (topicKey, *[]protocol.FetchPartition) {
			return topicKey{t.Topic, t.TopicId}, &t.Partitions
		})
		for i := range m.Topics {
			m.Topics[i].Partitions = dedupePartitions(m.Topics[i].Partitions, func(p *protocol.FetchPartition) int32 { return p.Partition })
		}
	case *protocol.DeleteRecordsRequest:
		m.Topics = mergeByKey(m.Topics, func(t *protocol.DeleteRecordsTopic) (topicKey, *[]protocol.DeleteRecordsPartition) {
			return topicKey{name: t.Name}, &t.Partitions
		})
		for i := range m.Topics {
			m.Topics[i].Partitions = dedupePartitions(m.Topics[i].Partitions, func(p *protocol.DeleteRecordsPartition) int32 { return p.PartitionIndex })
		}
	case *protocol.MetadataRequest:
		m.Topics = mergeByKey(m.Topics, func(t *protocol.MetadataRequestTopic) (topicKey, *[]struct{}) {
			return topicKey{t.Name.Value, t.TopicId}, nil
		})
	case *protocol.DeleteTopicsRequest: // versions before 6 list names
		for _, name := range m.TopicNames {
			m.Topics = append(m.Topics, protocol.DeleteTopicState{Name: protocol.String(name)})
		}
		m.TopicNames = nil
	case *protocol.DescribeConfigsRequest:
		m.Resources = mergeByKey(m.Resources, func(r *protocol.DescribeConfigsResource) (resourceKey, *[]struct{}) {
			return resourceKey{r.ResourceType, r.ResourceName}, nil
		})
	}
}

type topicKey struct {
	name string
	id   protocol.UUID
}

type resourceKey struct {
	kind int8
	name string
}

// maxLinearSearch is the list length up to which duplicates are found without a map.
const maxLinearSearch = 8

// mergeByKey merges entries with the same key in place, concatenating their sublists.
func mergeByKey[T, P any, K comparable](rows []T, of func(*T) (K, *[]P)) []T {
	if len(rows) < 2 {
		return rows
	}
	var seen map[K]int
	if len(rows) > maxLinearSearch {
		seen = make(map[K]int, len(rows))
	}
	kept := 0
	for i := range rows {
		key, parts := of(&rows[i])
		at, found := -1, false
		if seen != nil {
			at, found = seen[key]
		} else {
			for k := range kept {
				if other, _ := of(&rows[k]); other == key {
					at, found = k, true
				}
			}
		}
		if found {
			if parts != nil {
				_, all := of(&rows[at])
				*all = append(*all, *parts...)
			}
			continue
		}
		if seen != nil {
			seen[key] = kept
		}
		rows[kept] = rows[i]
		kept++
	}
	return rows[:kept]
}

// dedupePartitions removes duplicate partitions in place. The last entry of a partition takes the
// position of its first. A sorted list, which most clients send, is only scanned.
func dedupePartitions[T any](rows []T, partition func(*T) int32) []T {
	ascend := true
	for i := 1; i < len(rows) && ascend; i++ {
		ascend = partition(&rows[i-1]) < partition(&rows[i])
	}
	if ascend {
		return rows
	}
	seen := make(map[int32]int, len(rows))
	kept := 0
	for i := range rows {
		k := partition(&rows[i])
		if at, found := seen[k]; found {
			rows[at] = rows[i]
			continue
		}
		seen[k] = kept
		rows[kept] = rows[i]
		kept++
	}
	return rows[:kept]
}
