package backlog

import "testing"

// step is one sample of one position. Its time is its number, from 1.
type step struct {
	offset int64
	log    Log
	want   Backlog
}

func span(start, end int64) Log { return Log{Start: start, End: end, IsKnown: true} }

func (l Log) withMarkers() Log {
	l.MayHaveMarkers = true
	return l
}

func (l Log) scanned(from, to int64) Log {
	l.IsScanned, l.ScanFrom, l.ScanTo = true, from, to
	return l.withMarkers()
}

func TestBacklogs(t *testing.T) {
	for name, steps := range map[string][]step{
		"a wait begins with the records, and again with each move": {
			{5, span(0, 5), Backlog{}},
			{5, span(0, 7), Backlog{Lag: 2, WaitingSince: 2}},
			{5, span(0, 9), Backlog{Lag: 4, WaitingSince: 2}},
			{6, span(0, 9), Backlog{Lag: 3, WaitingSince: 4}},
			{9, span(0, 9), Backlog{}},
		},
		"neither a failover nor retention ends a wait": {
			{0, span(0, 5), Backlog{Lag: 5, WaitingSince: 1}},
			{0, Log{}, Backlog{WaitingSince: 1}},
			{0, span(3, 5), Backlog{Lag: 2, Expired: 3, WaitingSince: 1}},
		},
		"without an offset, only new records wait": {
			{NoOffset, Log{}, Backlog{}},
			{NoOffset, span(0, 5), Backlog{}},
			{NoOffset, span(0, 6), Backlog{Lag: 1, WaitingSince: 3}},
			{NoOffset, span(0, 0), Backlog{}}, // the topic was created again
			{NoOffset, span(0, 1), Backlog{Lag: 1, WaitingSince: 5}},
		},
		"scanned markers neither wait nor expire": {
			{1, span(0, 4).withMarkers(), Backlog{Lag: 3, WaitingSince: 1}},
			{1, span(0, 4).scanned(1, 3), Backlog{Lag: 3, WaitingSince: 1}},
			{1, span(0, 4).scanned(3, 4), Backlog{Lag: 3}},
			{1, span(4, 4).withMarkers(), Backlog{}},
			{1, span(4, 5).withMarkers(), Backlog{Lag: 1, WaitingSince: 5}},
		},
		"the scan of a higher position clears nothing": {{1, span(0, 4).scanned(3, 4), Backlog{Lag: 3, WaitingSince: 1}}},
		"one deleted offset may be a marker":           {{1, span(2, 2).withMarkers(), Backlog{}}},
		"unless there are no transactions":             {{1, span(2, 2), Backlog{Expired: 1}}},
		"or a scan has seen the record": {
			{1, span(0, 2).scanned(1, 1), Backlog{Lag: 1, WaitingSince: 1}},
			{1, span(2, 2).withMarkers(), Backlog{Expired: 1}},
		},
		"a commit may overtake the sample, but not twice": {
			{7, span(0, 5), Backlog{}},
			{9, span(0, 8), Backlog{}},
			{9, span(0, 8), Backlog{IsBeyondEnd: true}},
		},
		"an offset that precedes the sample": {{7, Log{End: 5, IsKnown: true, HighestOffset: 7}, Backlog{IsBeyondEnd: true}}},
	} {
		var tracker Tracker
		for i, s := range steps {
			sample := tracker.Begin()
			if got := sample.Observe(Position{Offset: s.offset}, s.log, int64(i+1)); got != s.want {
				t.Errorf("%s, sample %d: got %+v, want %+v", name, i+1, got, s.want)
			}
			sample.Finish()
		}
	}
}

func TestPartitionsWaitIndependently(t *testing.T) {
	var tracker Tracker
	for now := int64(1); now <= 3; now++ {
		sample := tracker.Begin()
		for _, partition := range []int32{2, 0, 1} {
			offset, want := now, now
			if partition == 1 {
				offset, want = 0, 1
			}
			if got := sample.Observe(Position{Partition: partition, Offset: offset}, span(0, 9), now); got.WaitingSince != want {
				t.Errorf("partition %d at %d: waits since %d, want %d", partition, now, got.WaitingSince, want)
			}
		}
		sample.Finish()
	}
}
