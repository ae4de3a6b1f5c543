package console

import (
	"errors"
	"slices"
	"time"
)

const (
	pageRecords = 50
	// maxCandidates bounds the records that are read from all partitions to fill one page.
	maxCandidates    = 400
	browseFetchBytes = 128 << 10
	browseTimeout    = 10 * time.Second
)

// browser reads one page of records from several partitions, merged by timestamp.
type browser struct {
	console         *console
	topology        *topology
	windows         []*window
	isForward       bool // the page has the oldest records of the windows, not the newest
	isReadCommitted bool
	warnings        warnings
}

// window is the range [low, high) of a partition whose readable range is [start, end). Reading
// narrows it to the offsets that the page covers, so that adjacent pages miss no record.
type window struct {
	id         partitionID
	start, end int64
	low, high  int64
	floor      int64        // low before it was narrowed
	records    []recordView // not yet on the page, in the order in which they are taken
	hasMore    bool         // records does not cover the original window
}

// read returns the page, oldest first.
func (b *browser) read() ([]recordView, error) {
	b.console.browsing.Lock()
	defer b.console.browsing.Unlock()
	active := slices.DeleteFunc(slices.Clone(b.windows), func(p *window) bool { return p.low == p.high })
	deadline := time.Now().Add(browseTimeout)
	for _, p := range active {
		if err := b.fill(p, min(pageRecords, maxCandidates/len(active)), deadline); err != nil {
			return nil, err
		}
	}
	page := b.merge()
	for _, p := range b.windows {
		switch {
		case len(p.records) == 0:
		case b.isForward:
			p.high = p.records[0].Offset
		default:
			p.low = p.records[0].Offset + 1
		}
	}
	if !b.isForward {
		slices.Reverse(page)
	}
	return page, nil
}

// fill reads up to n records from the edge of a window at which the page begins.
func (b *browser) fill(p *window, n int, deadline time.Time) error {
	low, high := p.low, p.high
	if !b.isForward {
		p.low = max(p.low, p.high-int64(n))
	}
	next := p.low
	for next < p.high && len(p.records) < n {
		if time.Now().After(deadline) {
			return errors.New("reading the records takes too long; select a single partition")
		}
		f, err := b.console.fetch(b.topology.leader(p.id), p.id, next, browseFetchBytes, b.isReadCommitted)
		if err != nil {
			return err
		}
		if f.next <= next {
			break
		}
		next = f.next
		for _, r := range f.records {
			if r.Offset >= p.high || len(p.records) == n {
				next = r.Offset
				break
			}
			p.records = append(p.records, newRecordView(r))
		}
	}
	if b.isForward {
		p.high = min(p.high, next)
	} else {
		slices.Reverse(p.records)
	}
	p.hasMore = p.low > low || p.high < high
	return nil
}

// merge takes records in timestamp order, and those of one partition in offset order. It stops
// early if the next record might be one that was not read.
func (b *browser) merge() (page []recordView) {
	for len(page) < pageRecords {
		var best *window
		for _, p := range b.windows {
			if len(p.records) > 0 && (best == nil || (p.records[0].Timestamp < best.records[0].Timestamp) == b.isForward) {
				best = p
			}
		}
		if best == nil {
			break
		}
		page, best.records = append(page, best.records[0]), best.records[1:]
		if len(best.records) == 0 && best.hasMore {
			break
		}
	}
	return page
}
