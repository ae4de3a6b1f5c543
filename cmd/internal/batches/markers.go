package batches

import (
	"cmp"
	"math"
	"os"
	"path/filepath"
	"slices"

	"barnabas/core/record"
	"barnabas/core/storage"
)

// outcome is how a batch's transaction has ended.
type outcome int8

const (
	undecided outcome = iota
	committed
	aborted
)

type marker struct {
	offset  record.Offset
	outcome outcome
}

// markerIndex has the transaction markers of a part of one partition's log.
type markerIndex struct {
	byProducer map[int64][]marker // in order of offset
	// gaps has the sorted first offsets of the ranges in which a marker may have been lost. The next
	// marker of the same producer may then belong to a later transaction.
	gaps []record.Offset

	end             record.Offset // of the last batch read
	followsLostData bool          // the file of that batch, or a later one, is damaged
}

// outcomeOf returns the outcome of a transactional batch, which its producer's next marker decides.
func (x *markerIndex) outcomeOf(h *record.Header) outcome {
	markers := x.byProducer[h.ProducerID]
	i, _ := slices.BinarySearchFunc(markers, h.EndOffset(), func(m marker, offset record.Offset) int {
		return cmp.Compare(m.offset, offset)
	})
	gap, _ := slices.BinarySearch(x.gaps, h.EndOffset())
	if i == len(markers) || gap < len(x.gaps) && x.gaps[gap] < markers[i].offset {
		return undecided
	}
	return markers[i].outcome
}

func newMarkerIndex() *markerIndex {
	return &markerIndex{byProducer: make(map[int64][]marker), end: math.MaxInt64}
}

// readPartitionMarkers reads the segments of a directory.
func readPartitionMarkers(dir string) (*markerIndex, error) {
	entries, err := os.ReadDir(dir) // sorted by name, and so by offset
	if err != nil {
		return nil, err
	}
	x := newMarkerIndex()
	for _, entry := range entries {
		if !storage.HoldsRecords(entry.Name()) {
			continue
		}
		if err := x.addFile(filepath.Join(dir, entry.Name()), true); err != nil {
			return nil, err
		}
	}
	x.sort()
	return x, nil
}

// readQuarantineMarkers reads a quarantine file, whose batches need not be consecutive.
func readQuarantineMarkers(path string) (*markerIndex, error) {
	x := newMarkerIndex()
	if err := x.addFile(path, false); err != nil {
		return nil, err
	}
	x.sort()
	return x, nil
}

// addFile adds the next file. A gap in or between intact segments hides no marker, because compaction
// removes a marker only after the records of its transaction.
func (x *markerIndex) addFile(path string, isSegment bool) error {
	var gaps []record.Offset
	skipped, err := File{Path: path}.eachBatch(func(h *record.Header, batch []byte) error {
		switch {
		case h.BaseOffset <= x.end:
		case x.followsLostData:
			x.gaps = append(x.gaps, x.end)
		default:
			gaps = append(gaps, x.end)
		}
		x.end, x.followsLostData = h.EndOffset(), false
		if !h.Attributes.IsMarker() {
			return nil
		}
		result := undecided
		if m, err := record.ParseMarker(batch, h); err == nil && m.Committed {
			result = committed
		} else if err == nil {
			result = aborted
		}
		x.byProducer[h.ProducerID] = append(x.byProducer[h.ProducerID], marker{h.BaseOffset, result})
		return nil
	})
	if skipped > 0 || !isSegment {
		x.gaps, x.followsLostData = append(x.gaps, gaps...), true
	}
	return err
}

// sort orders the index, since the files of an interrupted compaction may overlap.
func (x *markerIndex) sort() {
	slices.Sort(x.gaps)
	for _, markers := range x.byProducer {
		slices.SortFunc(markers, func(a, b marker) int { return cmp.Compare(a.offset, b.offset) })
	}
}
