package sim

import (
	"encoding/base64"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// trackRemovedTopics wraps the OnCommitted hook of a new process, to record the topic deletions that
// it applies.
func (b *broker) trackRemovedTopics(next func([]byte)) func([]byte) {
	b.removedTopics = nil
	return func(batch []byte) {
		next(batch)
		h, err := record.ParseHeader(batch)
		if err != nil || h.Attributes.IsControl() {
			return
		}
		_ = record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(encoded *record.Record) error {
			decoded, err := protocol.DecodeRecord(encoded.Value)
			if m, ok := decoded.Message.(*protocol.RemoveTopicRecord); ok {
				b.removedTopics = append(b.removedTopics, m.TopicId)
			}
			return err
		})
	}
}

// isLegalStray reports whether the directory was set aside for a topic that the metadata lacks, and
// whose deletion the broker's process has not seen because a snapshot covers it (rule S26).
func (b *broker) isLegalStray(dir string) bool {
	if !strings.HasSuffix(dir, "-stray") {
		return false
	}
	p, _ := b.disk.Bytes(dataDir + "/" + dir + "/partition.metadata")
	_, text, _ := strings.Cut(string(p), "topic_id: ")
	id, err := base64.RawURLEncoding.DecodeString(text)
	return err == nil && len(id) == len(protocol.UUID{}) &&
		b.process.Image().Topic(protocol.UUID(id)) == nil && !slices.Contains(b.removedTopics, [16]byte(id))
}

// isStrayByDamage reports whether the directory is stray, and a fault has damaged its topic ID. The
// broker cannot tell it from another topic's directory, which it must keep (rule S26).
func (b *broker) isStrayByDamage(dir string) bool {
	return strings.HasSuffix(dir, "-stray") && slices.ContainsFunc(b.diskFaults.damagedTopicIDs, func(name string) bool {
		return dir == name || strings.HasPrefix(dir, name+".")
	})
}
