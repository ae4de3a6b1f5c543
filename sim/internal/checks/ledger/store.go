package ledger

import (
	"cmp"
	"fmt"
	"slices"
)

// StoredPartition is what the object store has of one partition, according to the requests that
// have taken effect.
type StoredPartition struct {
	Objects []*Object // sorted by Base
	Markers []*Object
	// UploadedEnd is the highest End of any object so far, including deleted ones.
	UploadedEnd int64
}

// Add records an object or a start marker, and reports whether its name is new.
func (s *StoredPartition) Add(o *Object) bool {
	all := &s.Objects
	if o.IsMarker {
		all = &s.Markers
	} else {
		s.UploadedEnd = max(s.UploadedEnd, o.End)
	}
	at, found := slices.BinarySearchFunc(*all, o, func(a, b *Object) int {
		return cmp.Or(cmp.Compare(a.Base, b.Base), cmp.Compare(a.Name, b.Name))
	})
	if !found {
		*all = slices.Insert(*all, at, o)
	}
	return !found
}

// Remove records that the object or start marker with the name was deleted.
func (s *StoredPartition) Remove(name string) {
	hasName := func(o *Object) bool { return o.Name == name }
	s.Objects, s.Markers = slices.DeleteFunc(s.Objects, hasName), slices.DeleteFunc(s.Markers, hasName)
}

// CoveredEnd returns the first offset at or after from that a log which has the leader epoch there
// cannot account for: no object of that epoch has it, and no start marker of that epoch or a later
// one is above it (rules R1 and R5).
func (s *StoredPartition) CoveredEnd(from int64, epoch int32) int64 {
	for _, m := range s.Markers {
		if m.Epoch >= epoch {
			from = max(from, m.End)
		}
	}
	for _, o := range s.Objects {
		if o.Base > from {
			break
		}
		if o.Epoch == epoch {
			from = max(from, o.End)
		}
	}
	return from
}

// UseRemoteRuns replaces the log's records below its local start offset with those in the store, so
// that CheckDisk looks for them there. The broker never reads what its disk may still have of them.
func (l *Log) UseRemoteRuns(s *StoredPartition) {
	for i := range l.Runs {
		run := &l.Runs[i]
		evicted := min(max(l.LocalStart-run.Base, 0), int64(run.Count))
		run.Base, run.First.Number, run.Count = run.Base+evicted, run.First.Number+uint32(evicted), run.Count-int32(evicted)
	}
	for _, o := range s.Objects {
		for _, run := range o.Runs {
			if run.Base < l.LocalStart {
				run.Count = int32(min(int64(run.Count), l.LocalStart-run.Base))
				l.Runs = append(l.Runs, run)
			}
		}
	}
}

// PartitionOf returns the tracked partition with the name and topic ID, unless its deletion was
// requested.
func (l *Ledger) PartitionOf(topic string, id [16]byte, index int32) (Partition, bool) {
	for _, name := range l.sortedPartitions {
		if name.Topic != topic || name.Index != index {
			continue
		}
		if p := l.partitions[name]; !p.deleteRequested && (!p.hasTopicID || p.topicID == id) {
			return name, true
		}
	}
	return Partition{}, false
}

// FindConflict describes a record of the runs that differs from the one that was acknowledged or
// read at its offset, or returns "".
func (l *Ledger) FindConflict(name Partition, runs []Run) string {
	slots := l.stateOf(name).slots
	for _, run := range runs {
		for offset := run.Base; offset < min(run.Base+int64(run.Count), int64(len(slots))); offset++ {
			v := Value{run.First.Producer, run.First.Number + uint32(offset-run.Base)}
			if s := slots[offset]; s.known && s.value != v {
				return fmt.Sprintf("record %s at offset %d, where record %s was %s", v, offset, s.value, obligationText(s.acked))
			}
		}
	}
	return ""
}
