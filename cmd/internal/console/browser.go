package console

import (
	"errors"
	"math"
	"net/url"
	"slices"
	"time"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
)

const (
	pageRecords = 50
	// maxCandidates bounds the records that are read from all partitions to fill one page.
	maxCandidates    = 400
	browseFetchBytes = 128 << 10
	countFetchBytes  = 1 << 20
	browseTimeout    = 10 * time.Second
)

// browser reads one page of records from several partitions, merged by timestamp.
type browser struct {
	console         *console
	topology        *topology
	windows         []*window
	isForward       bool // the page has the oldest records of the windows, not the newest
	isReadCommitted bool
	logicalTypes    string // see serde.DecodeOptions
	schemaContext   string // likewise
	lastRecords     int64  // if positive, each window starts this many records before its end
	warnings        warnings

	record         recordBuffer
	isRegistryDown bool // a request to it has failed, so no more records are decoded
}

func (c *console) newBrowser(t *topology, query url.Values) *browser {
	return &browser{
		console: c, topology: t, isReadCommitted: query.Get("committed") == "true", logicalTypes: query.Get("logical"),
		schemaContext: query.Get("context"),
	}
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
	countDeadline := time.Now().Add(browseTimeout / 2)
	for _, p := range b.windows {
		if b.lastRecords > 0 {
			if err := b.seekLast(p, b.lastRecords, countDeadline); err != nil {
				return nil, err
			}
		}
	}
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
	b.resolveOutcomes(b.windows[0].id.topic, page)
	return page, nil
}

// fill reads up to n records from the edge of a window at which the page begins.
func (b *browser) fill(p *window, n int, deadline time.Time) (err error) {
	low, high := p.low, p.high
	if b.isForward {
		p.records, p.high, err = b.readRange(p.id, low, high, n, deadline)
	} else {
		p.records, p.low, err = b.readBackward(p.id, low, high, n, deadline)
	}
	p.hasMore = p.low > low || p.high < high
	return err
}

// seekLast moves the start of a window to its nth record before the end. If counting takes too
// long, the start is n offsets before the end.
func (b *browser) seekLast(p *window, n int64, deadline time.Time) error {
	low, err := client.FindLast(n, client.OffsetRange{Start: p.start, End: p.end}, func(in client.OffsetRange) (offsets []int64, err error) {
		_, err = b.scanRange(p.id, in.Start, in.End, math.MaxInt, countFetchBytes, deadline, func(r *batches.Record, _ bool) {
			offsets = append(offsets, r.Offset)
		})
		return offsets, err
	})
	if errors.Is(err, batches.ErrTimeout) {
		b.warnings.addf("counting the last %d records takes too long, so some partitions start %[1]d offsets before their end", n)
		low, err = max(p.start, p.end-n), nil
	}
	p.low = low
	return err
}

// scanRange visits the first n records in [low, high), and returns the end of the offsets that they
// cover.
func (b *browser) scanRange(
	id partitionID, low, high int64, n int, fetchBytes int32, deadline time.Time,
	visit func(r *batches.Record, isUnstable bool),
) (end int64, err error) {
	for low < high && n > 0 {
		if time.Now().After(deadline) {
			return 0, errReadTimeout
		}
		f, err := b.fetchToShow(id, low, fetchBytes)
		if err != nil {
			return 0, err
		}
		low, err = f.scan(deadline, func(r *batches.Record) bool {
			isWanted := r.Offset < high && n > 0
			if isWanted {
				visit(r, f.isUnstable)
				n--
			}
			return isWanted
		})
		if err != nil {
			return 0, err
		}
		if low == f.Offset {
			break
		}
	}
	return min(low, high), nil
}

// readRange is scanRange for the records of a page.
func (b *browser) readRange(id partitionID, low, high int64, n int, deadline time.Time) (records []recordView, end int64, err error) {
	end, err = b.scanRange(id, low, high, n, browseFetchBytes, deadline, func(r *batches.Record, isUnstable bool) {
		b.record.read(r, maxFieldBytes, nil)
		b.decodeRecord(id.topic)
		records = append(records, b.record.view(id.index, r, isUnstable, b.console.limits.shownBytes))
	})
	return records, end, err
}

// readBackward returns the last n records in [low, high), newest first, and the start of the offsets
// that they cover. Markers, aborted records and compaction leave gaps, so it reads ranges that grow
// while they hold too few records, and shrink if they hold too many. After half of the time it
// settles for fewer records.
func (b *browser) readBackward(id partitionID, low, high int64, n int, deadline time.Time) (records []recordView, start int64, err error) {
	for span := int64(n); high > low && len(records) < n; {
		missing, from := n-len(records), max(low, high-span)
		found, _, err := b.readRange(id, from, high, missing+1, deadline)
		if err != nil {
			return nil, 0, err
		}
		if len(found) > missing {
			span = max(int64(missing), (high-from)/4)
			continue
		}
		slices.Reverse(found)
		records, span, high = append(records, found...), 2*(high-from), from
		if time.Until(deadline) < browseTimeout/2 {
			break
		}
	}
	return records, high, nil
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
