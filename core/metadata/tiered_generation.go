package metadata

import (
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Once tiering is off and no replica needs a topic's objects, the controller starts a new generation
// of them, and those of earlier generations are deleted (rule R11). Both facts end with the topic.
const (
	disabledPrefix   = "tiered.disabled."   // followed by a topic ID; until the next generation
	generationPrefix = "tiered.generation." // followed by a topic ID
)

// ObjectGeneration returns the lowest generation of the topic's objects that may be used.
func (i *Image) ObjectGeneration(topic protocol.UUID) record.Offset {
	value, _ := i.BrokerSetting(historyBroker, generationPrefix+topic.String())
	return parseOffset(value)
}

// TopicsWithGeneration returns the topics whose ObjectGeneration is above 0.
func (i *Image) TopicsWithGeneration() []*Topic { return i.topicsWithFact(generationPrefix) }

// DisabledTopics returns the topics whose tiering was turned off in their current generation. It may
// have been turned on again since.
func (i *Image) DisabledTopics() []*Topic { return i.topicsWithFact(disabledPrefix) }

// WasDisabled reports whether the topic is among DisabledTopics.
func (i *Image) WasDisabled(topic protocol.UUID) bool {
	_, ok := i.BrokerSetting(historyBroker, disabledPrefix+topic.String())
	return ok
}

// DisablingRecord returns the record that adds a topic to DisabledTopics.
func (i *Image) DisablingRecord(topic protocol.UUID) protocol.Record {
	return historyRecord(disabledPrefix+topic.String(), i.End)
}

// GenerationRecords returns the records that start the topic's next generation.
func (i *Image) GenerationRecords(topic protocol.UUID) []protocol.Record {
	return []protocol.Record{
		historyRecord(generationPrefix+topic.String(), i.End), factRecord(disabledPrefix+topic.String(), protocol.NullString{}),
	}
}

// forgetGeneration returns the records that remove the facts of a deleted topic.
func (i *Image) forgetGeneration(topic protocol.UUID) (records []protocol.Record) {
	for _, name := range []string{disabledPrefix + topic.String(), generationPrefix + topic.String()} {
		if _, ok := i.BrokerSetting(historyBroker, name); ok {
			records = append(records, factRecord(name, protocol.NullString{}))
		}
	}
	return records
}

func (i *Image) topicsWithFact(prefix string) (topics []*Topic) {
	c := i.Configs.At(ResourceOf(ResourceBroker, historyBroker))
	if c == nil {
		return nil
	}
	names := c.Values.Keys()
	for at, _ := slices.BinarySearch(names, prefix); at < len(names) && strings.HasPrefix(names[at], prefix); at++ {
		var id protocol.UUID
		p, _ := base64.RawURLEncoding.DecodeString(names[at][len(prefix):])
		if copy(id[:], p); i.Topic(id) != nil {
			topics = append(topics, i.Topic(id))
		}
	}
	return topics
}

// TopicRelease is a broker's statement that its replicas of a topic need no object.
type TopicRelease struct {
	Topic protocol.UUID
	// Version grows whenever tiering is turned off or a partition changes. A replica gets remote
	// records only while tiering is on or it is outside the ISR, so a release holds for its version.
	Version int64
}

// ReleaseOf returns the release of a disabled topic in this image, or false if one of its replicas
// is outside the ISR.
func (i *Image) ReleaseOf(t *Topic) (TopicRelease, bool) {
	disabled, ok := i.BrokerSetting(historyBroker, disabledPrefix+t.ID.String())
	r := TopicRelease{t.ID, int64(parseOffset(disabled))}
	for _, p := range t.Partitions.All {
		r.Version, ok = r.Version+int64(p.PartitionEpoch)+1, ok && len(p.ISR) == len(p.Replicas)
	}
	return r, ok
}

// Append appends the release to a value of BrokerHeartbeatRequest.ReleasedTopics.
func (r TopicRelease) Append(p []byte) []byte {
	return binary.BigEndian.AppendUint64(append(p, r.Topic[:]...), uint64(r.Version))
}

// DecodeTopicReleases is the inverse of Append. It ignores an incomplete release at the end.
func DecodeTopicReleases(p []byte) (releases []TopicRelease) {
	for size := len(TopicRelease{}.Append(nil)); len(p) >= size; p = p[size:] {
		r := TopicRelease{Topic: protocol.UUID(p)}
		r.Version = int64(binary.BigEndian.Uint64(p[len(r.Topic):]))
		releases = append(releases, r)
	}
	return releases
}
