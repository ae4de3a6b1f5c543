package wire

import "barnabas/core/protocol"

// normalize makes an answer to m no larger than it has to be: what a request names twice it names once, as the last place says,
// as Kafka does it. ListOffsets refuses what is named twice; each place of a Produce has records of its own.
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

// maxLinearSearch are compared one with each other, without a map.
const maxLinearSearch = 8

// mergeByKey returns the rows with those of one key made one: it has the parts of all.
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

// dedupePartitions returns the rows without those whose partition comes again later; the later ones take their places. Rows in ascending
// order, as most clients send them, are only looked at.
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
