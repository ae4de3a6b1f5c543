package check

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/assert"
	"barnabas/core/protocol"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// Leaks finds what brokers retain after all clients have disconnected, unless the metadata or a
// configured retention time justifies it. A leak does no immediate harm, so no other checker would
// find it.
type Leaks struct {
	env           *Env
	removedTopics perBroker[[]protocol.UUID] // the deletions that the current process has applied
}

func (c *Leaks) onStart(b *view.Broker) { *c.removedTopics.of(b) = nil }

// OnCommitted receives each metadata batch that the broker applies.
func (c *Leaks) OnCommitted(b *view.Broker, batch []byte) {
	removed := c.removedTopics.of(b)
	for _, r := range metadataRecords(batch) {
		if m, ok := r.Message.(*protocol.RemoveTopicRecord); ok {
			*removed = append(*removed, m.TopicId)
		}
	}
}

// Find describes a resource that a broker retains needlessly, or returns "".
func (c *Leaks) Find() string {
	for _, b := range c.env.Brokers {
		if b.Process == nil || b.Process.Directory() == nil {
			continue
		}
		if n := b.Process.Abandoned(); n > 0 {
			return c.env.Subjects.Sprintf("broker %d still has %d requests in progress for closed connections",
				violation.Node(b.ID), n)
		}
		if n := b.Process.UnsentBytes(); n != 0 {
			return c.env.Subjects.Sprintf("broker %d still counts %d bytes toward queued.max.response.bytes",
				violation.Node(b.ID), n)
		}
		if found := c.env.audit(b, assert.Audit{Quiet: true}); len(found) > 0 { // state that is retained for clients
			return c.env.Subjects.Sprintf("broker %d, %s", violation.Node(b.ID), found[0])
		}
		if frames := b.HeldFrames(); frames > 0 {
			return c.env.Subjects.Sprintf("broker %d has not released the memory of %d frames of closed connections",
				violation.Node(b.ID), frames)
		}
		for _, file := range b.Disk.HeldResources().Removed {
			if !slices.Contains(b.RemovedFiles, file) { // the broker cannot know of those
				return c.env.Subjects.Sprintf("broker %d keeps the deleted file %s open, so its disk space is not freed",
					violation.Node(b.ID), file)
			}
		}
		if name := c.findOrphanDir(b); name != "" {
			return c.env.Subjects.Sprintf("broker %d has files of %s, but is not a replica of it",
				violation.Node(b.ID), violation.Partition(name))
		}
	}
	return ""
}

// findOrphanDir returns a partition directory that the metadata does not assign to this broker, or
// "". Directories that await deletion have the suffix -delete and are exempt.
func (c *Leaks) findOrphanDir(b *view.Broker) string {
	needed := map[string]bool{view.MetadataLogName: true}
	for _, t := range b.Process.Image().Topics.All {
		for id, p := range t.Partitions.All {
			needed[fmt.Sprintf("%s-%d", p.Topic, id)] = slices.Contains(p.Replicas, b.ID)
		}
	}
	for _, path := range b.Disk.Files() {
		dir, _, isIn := strings.Cut(strings.TrimPrefix(path, view.DataDir+"/"), "/")
		if isIn && !needed[dir] && !strings.HasSuffix(dir, "-delete") && !(strings.HasSuffix(dir, "-stray") && c.isLegalStray(b, dir)) {
			return dir
		}
	}
	return ""
}

// isLegalStray reports whether the broker must keep a directory that it has set aside (rule S26):
//   - a fault has damaged its topic ID, so that it looks like another topic's directory;
//   - the metadata lacks its topic, and the process has not seen the deletion because a snapshot
//     covers it;
//   - the quorum was rebuilt, which may have lost the assignment of the replica (rule S31);
//   - the partition has lost committed records, of which a former replica may have the last copy
//     (rule S16).
func (c *Leaks) isLegalStray(b *view.Broker, dir string) bool {
	if slices.ContainsFunc(b.DamagedTopicIDs, func(name string) bool { return dir == name || strings.HasPrefix(dir, name+".") }) {
		return true
	}
	p, _ := b.Disk.Bytes(view.DataDir + "/" + dir + "/partition.metadata")
	_, text, _ := strings.Cut(string(p), "topic_id: ")
	id, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(id) != len(protocol.UUID{}) {
		return false
	}
	if topic := b.Process.Image().Topic(protocol.UUID(id)); topic != nil {
		item, _ := storage.ParseQuarantineName(dir)
		key := view.LogKey{Topic: topic.ID, Partition: item.Partition}
		return topic.FirstLeaderEpoch() > 0 || c.env.Obligations.HasLostCommitted(key)
	}
	return !slices.Contains(*c.removedTopics.of(b), protocol.UUID(id))
}
