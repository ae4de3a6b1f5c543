package records

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/client"
)

// discoveryInterval is how often a following looks for new partitions.
const discoveryInterval = 5 * time.Second

// partitionDiscovery gives the client partitions that come into being while it reads. All their records are new, so they are read from the start.
type partitionDiscovery struct {
	*client.Session
	selection  *client.Selection
	known      client.OffsetRanges // the partitions that the client has
	assignment *assignment         // told of them
	deleted    chan string         // topics that were deleted; one may be made again under the same name
}

func newPartitionDiscovery(s *client.Session, w *client.Selection, known client.OffsetRanges, assigned *assignment) *partitionDiscovery {
	return &partitionDiscovery{Session: s, selection: w, known: known, assignment: assigned, deleted: make(chan string)}
}

// run looks until the command ends. A request that fails is made again at the next look.
func (f *partitionDiscovery) run() {
	next := time.NewTicker(discoveryInterval)
	defer next.Stop()
	for {
		select {
		case <-f.Ctx.Done():
			return
		case topic := <-f.deleted:
			delete(f.known, topic)
		case <-next.C:
			if partitions, err := f.selection.ListPartitions(f.Session); err == nil {
				f.add(partitions)
			}
		}
	}
}

// add gives the client those partitions that it does not have.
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
			f.AddConsumePartitions(map[string]map[int32]kgo.Offset{topic: added})
			f.assignment.setAssigned(map[string][]int32{topic: slices.Collect(maps.Keys(added))}, true)
		}
	}
}

// handleDeletedTopic says whether the error is only that a topic was deleted, and others that match the same pattern may go on. A user who named the
// topic itself has to know. It may be called on a following that is nil.
func (f *partitionDiscovery) handleDeletedTopic(topic string, err error) bool {
	if f == nil || f.selection.Patterns == nil || !errors.Is(err, kerr.UnknownTopicID) && !errors.Is(err, kerr.UnknownTopicOrPartition) {
		return false
	}
	f.PurgeTopicsFromConsuming(topic)
	f.assignment.removeTopic(topic)
	select {
	case f.deleted <- topic:
	case <-f.Ctx.Done():
	}
	return true
}
