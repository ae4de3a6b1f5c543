package core

import (
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// A reset of a group looks like the commit of a consumer that assigns its own partitions, and such a
// consumer would fill the audit log. So all these commits are logged, until a connection has made
// so many for a group that it must be a consumer. Its later commits are logged once per
// auditInterval, unless they rewind or add a partition.

const (
	// maxResetsPerSource is the number of commits after which a source is taken for a consumer.
	maxResetsPerSource = 10
	// maxRecentResetBytes bounds what recentResets adds in one auditInterval. Further sources are
	// logged every time, and further partitions of a consumer are not tracked.
	maxRecentResetBytes = 1 << 20
	resetEntryBytes     = 32 // the overhead of a source or a partition
)

// resetSource is a connection that commits offsets from outside a group.
type resetSource struct{ address, group string }

type resetPartition struct {
	topic   string
	topicID protocol.UUID
	index   int32
}

type resetHistory struct {
	commits int
	offsets map[resetPartition]int64 // the latest
	bytes   int
	isFull  bool // offsets lacks partitions
}

// recentResets holds the sources that were logged in the current auditInterval and in the one before.
type recentResets struct {
	until             task.Instant
	current, previous map[resetSource]*resetHistory
	bytes             int // of current
}

// isRoutine reports whether a commit is the progress of a consumer that was logged in this interval.
func (s *recentResets) isRoutine(source resetSource, m *protocol.OffsetCommitRequest, now task.Instant) bool {
	if s.current == nil || now >= s.until {
		if now >= s.until.Add(auditInterval) {
			s.current = nil
		}
		*s = recentResets{until: now.Add(auditInterval), current: make(map[resetSource]*resetHistory), previous: s.current}
	}
	h := s.current[source]
	if h == nil || h.commits < maxResetsPerSource {
		return false
	}
	for _, t := range m.Topics {
		for _, p := range t.Partitions {
			offset, isKnown := h.offsets[resetPartition{t.Name, t.TopicId, p.PartitionIndex}]
			if isKnown && p.CommittedOffset < offset || !isKnown && !h.isFull {
				return false
			}
		}
	}
	return true
}

// add records a commit that isRoutine has just examined.
func (s *recentResets) add(source resetSource, m *protocol.OffsetCommitRequest) {
	h := s.current[source]
	if h == nil {
		if s.bytes >= maxRecentResetBytes {
			return
		}
		h = s.previous[source]
		if h == nil {
			h = &resetHistory{offsets: make(map[resetPartition]int64)}
		}
		s.current[resetSource{source.address, strings.Clone(source.group)}] = h
		s.bytes += resetEntryBytes + len(source.address) + len(source.group) + h.bytes
	}
	h.commits = min(h.commits+1, maxResetsPerSource)
	for _, t := range m.Topics {
		topic := strings.Clone(t.Name) // an assignment replaces the key too, and the request's memory is reused
		for _, p := range t.Partitions {
			key := resetPartition{topic, t.TopicId, p.PartitionIndex}
			if _, isKnown := h.offsets[key]; !isKnown {
				if s.bytes >= maxRecentResetBytes/2 { // the other half is for sources
					h.isFull = true
					continue
				}
				size := resetEntryBytes + len(topic)
				s.bytes, h.bytes = s.bytes+size, h.bytes+size
			}
			h.offsets[key] = p.CommittedOffset
		}
	}
}
