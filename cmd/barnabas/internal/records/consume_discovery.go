package main

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// followPause is how often a following looks for new partitions.
const followPause = 5 * time.Second

// following gives the client partitions that come into being while it reads. All their records are new, so they are read from the start.
type following struct {
	*session
	where *where
	known extents     // the partitions that the client has
	reads *membership // told of them
	gone  chan string // topics that were deleted; one may be made again under the same name
}

func newFollowing(s *session, w *where, known extents, reads *membership) *following {
	return &following{session: s, where: w, known: known, reads: reads, gone: make(chan string)}
}

// run looks until the command ends. A request that fails is made again at the next look.
func (f *following) run() {
	next := time.NewTicker(followPause)
	defer next.Stop()
	for {
		select {
		case <-f.ctx.Done():
			return
		case topic := <-f.gone:
			delete(f.known, topic)
		case <-next.C:
			if partitions, err := f.where.list(f.session); err == nil {
				f.add(partitions)
			}
		}
	}
}

// add gives the client those partitions that it does not have.
func (f *following) add(partitions map[string][]int32) {
	for topic, numbers := range partitions {
		added := make(map[int32]kgo.Offset)
		for _, n := range numbers {
			if _, found := f.known[topic][n]; !found {
				f.known.add(topic, n, extent{})
				added[n] = kgo.NewOffset().AtStart()
			}
		}
		if len(added) > 0 {
			f.AddConsumePartitions(map[string]map[int32]kgo.Offset{topic: added})
			f.reads.change(map[string][]int32{topic: slices.Collect(maps.Keys(added))}, true)
		}
	}
}

// forgives says whether the error is only that a topic was deleted, and others that match the same pattern may go on. A user who named the
// topic itself has to know. It may be called on a following that is nil.
func (f *following) forgives(topic string, err error) bool {
	if f == nil || f.where.patterns == nil || !errors.Is(err, kerr.UnknownTopicID) && !errors.Is(err, kerr.UnknownTopicOrPartition) {
		return false
	}
	f.PurgeTopicsFromConsuming(topic)
	f.reads.forget(topic)
	select {
	case f.gone <- topic:
	case <-f.ctx.Done():
	}
	return true
}
