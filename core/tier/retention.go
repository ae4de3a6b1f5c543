package tier

import (
	"fmt"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
)

// catalogSummary tells a leader when there is work, so that it can drop its catalog while the
// partition is quiet. No record is given up on the basis of a summary alone.
type catalogSummary struct {
	isKnown bool // the partition was listed in this leader epoch
	hasGap  bool // no object has some offset below the local start offset

	tieredEnd   record.Offset
	unmarked    record.Offset // a low watermark above this needs a start marker
	marked      record.Offset // the highest start marker of this leader epoch
	remoteBytes int64         // the size of the objects that end above the log start offset

	hasOldest        bool  // an object has the log start offset, which is not local
	oldestTimestamp  int64 // that object's MaxTimestamp
	bytesAfterOldest int64 // what the later objects add to the log's size; see walkRemote
}

func summarize(p *replica.Partition, c *catalog) catalogSummary {
	l := p.Log
	s := catalogSummary{isKnown: true, tieredEnd: c.tieredEnd(p), unmarked: c.firstUnmarked(leaderEpochOf(p))}
	s.marked = c.markedEnd(leaderEpochOf(p))
	for _, o := range c.objects[c.firstAbove(l.Start()):] {
		s.remoteBytes += o.Size
	}
	end := c.walkRemote(historyOf(p), l.Start(), l.LocalStart(), func(e extent, bytes int64) bool {
		if s.hasOldest {
			s.bytesAfterOldest += bytes
		} else {
			s.hasOldest, s.oldestTimestamp = true, e.MaxTimestamp
		}
		return true
	})
	if mutant.On(mutant.OverlapCountsTwice) {
		s.bytesAfterOldest = s.remoteBytes
	}
	s.hasGap = end < l.LocalStart()
	return s
}

// walkRemote is walk for the offsets in [start, localStart). visit also gets the bytes that the
// extent adds to the log's size. They are 0 for an object that overlaps another one, the local log
// or another history, because an overestimate would delete records within retention.bytes.
func (c *catalog) walkRemote(
	h replicaHistory, start, localStart record.Offset, visit func(e extent, bytes int64) bool,
) record.Offset {
	next := start
	return min(localStart, c.walk(h, start, func(e extent) bool {
		bytes := e.BatchBytes
		if e.Base < next || e.End > min(e.validEnd, localStart) {
			bytes = 0
		}
		isRemote := next < localStart
		next = e.validEnd
		return isRemote && visit(e, bytes)
	}))
}

// hasRemoteRetention reports whether the log has remote records that can expire.
func hasRemoteRetention(l *storage.Log) bool {
	c := l.Config()
	return l.HasRemote() && c.Delete && (c.RetentionAge >= 0 || c.RetentionBytes >= 0)
}

// isExpired reports whether retention gives up the log's oldest object, given its end, its timestamp
// and the size of the remote records after it. Of the local records, only those count that the other
// replicas have too (rule S28).
func (m *Manager) isExpired(l *storage.Log, end record.Offset, timestamp, bytesAfter int64) bool {
	wall := m.env.Clock.Wall()
	c, now := l.AgreedCleanup(wall)
	if now-storage.RetentionOf(l).AgeBasis(end, timestamp) > c.RetentionMs {
		return true
	}
	// The first condition spares most calls the pass over the segments.
	return bytesAfter+l.Bytes() >= c.RetentionBytes && bytesAfter+storage.RetentionOf(l).CommonBytes(wall) >= c.RetentionBytes
}

// advanceStart moves a leader's log start offset over remote records (rule R4), and updates its
// summary. It reports whether that needs a listing.
func (m *Manager) advanceStart(s *replicaState) (needsMaintenance bool) {
	l, c := s.Log, s.catalog
	if mutant.On(mutant.DisablingRepeated) && !l.Config().Tiered && l.Config().DeleteOnDisable {
		s.AdvanceLogStart(l.LocalStart())
	}
	isCurrent := c.isCurrent(s.Partition)
	if isCurrent {
		m.applyMarkers(s, c)
		s.summary = summarize(s.Partition, c)
	}
	if !hasRemoteRetention(l) {
		return false
	}
	if !s.summary.hasOldest || !m.isExpired(l, l.Start()+1, s.summary.oldestTimestamp, s.summary.bytesAfterOldest) {
		return s.summary.hasGap
	}
	if !isCurrent || c.conflict != nil {
		return true
	}
	bytesAfter, isOldest := s.summary.bytesAfterOldest, true
	s.AdvanceLogStart(c.walkRemote(historyOf(s.Partition), l.Start(), l.LocalStart(), func(e extent, bytes int64) bool {
		if !isOldest {
			bytesAfter -= bytes
		}
		isOldest = false
		return m.isExpired(l, e.validEnd, e.MaxTimestamp, bytesAfter)
	}))
	s.summary = summarize(s.Partition, m.useCatalog(s))
	return s.summary.hasGap
}

// applyMarkers moves a leader's log start offset up to the start markers. An earlier leader may
// have written them while this replica was offline, and deleted the objects since.
func (m *Manager) applyMarkers(s *replicaState, c *catalog) {
	for _, k := range c.markers {
		if k.Offset > s.Log.Start() && c.conflict == nil && !m.isForeignStore() {
			s.AdvanceLogStart(k.StartIn(s.Log.Epochs().All()))
		}
	}
}

// checkRetentionGap returns an error if an object is missing. Retention stops there, because the
// age of the missing records is unknown, and the listing may be wrong (rule R6).
func (m *Manager) checkRetentionGap(s *replicaState, c *catalog, epoch record.LeaderEpoch) error {
	if !m.isLeaderIn(s.Partition, epoch) || !hasRemoteRetention(s.Log) || !summarize(s.Partition, c).hasGap {
		return nil
	}
	gap := c.walk(historyOf(s.Partition), s.Log.Start(), func(extent) bool { return true })
	return fmt.Errorf("no object under %s has offset %d, so retention stops there; "+
		"restore the object, or delete the missing records with DeleteRecords", c.prefix, gap)
}
