package records

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/client"
)

// discoveryInterval is how often the metadata is checked for new partitions.
const discoveryInterval = 5 * time.Second

// partitionDiscovery assigns partitions that are created while the command runs. All their records
// are new, so they are read from the start.
type partitionDiscovery struct {
	session    *client.Session
	selection  *client.Selection
	known      client.OffsetRanges // partitions already assigned
	assignment *assignment         // updated with each new partition
	deleted    chan string         // deleted topics, which may be recreated under the same name
}

func newPartitionDiscovery(s *client.Session, w *client.Selection, known client.OffsetRanges, assigned *assignment) *partitionDiscovery {
	return &partitionDiscovery{session: s, selection: w, known: known, assignment: assigned, deleted: make(chan string)}
}

// run polls until the command ends. A failed request is retried at the next interval.
func (f *partitionDiscovery) run() {
	next := time.NewTicker(discoveryInterval)
	defer next.Stop()
	for {
		select {
		case <-f.session.Ctx.Done():
			return
		case topic := <-f.deleted:
			delete(f.known, topic)
		case <-next.C:
			if partitions, err := f.selection.ListPartitions(f.session); err == nil {
				f.add(partitions)
			}
		}
	}
}

// add assigns the partitions that are not known yet.
func (f *partitionDiscovery) add(partitions map[string][]int32) {
	for topic, numbers := range partitions {
		added := make(map[int32]kgo.Offset)
		for _, n := range numbers {
			if _, found := f.known[topic][n]; !found {
				f.known.Add(topic, n, client.OffsetRange{})
				added[n] = kgo.NewOffset().AtStart()
			}
		}
		if len(added) > 0 {
			f.session.AddConsumePartitions(map[string]map[int32]kgo.Offset{topic: added})
			f.assignment.setAssigned(map[string][]int32{topic: slices.Collect(maps.Keys(added))}, true)
		}
	}
}

// handleDeletedTopic stops consuming a deleted topic that was selected by a pattern, and reports
// whether it did. The deletion of an explicitly named topic remains an error. f may be nil.
func (f *partitionDiscovery) handleDeletedTopic(topic string, err error) bool {
	if f == nil || f.selection.Patterns == nil || !errors.Is(err, kerr.UnknownTopicID) && !errors.Is(err, kerr.UnknownTopicOrPartition) {
		return false
	}
	f.session.PurgeTopicsFromConsuming(topic)
	f.assignment.removeTopic(topic)
	select {
	case f.deleted <- topic:
	case <-f.session.Ctx.Done():
	}
	return true
}
