package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"barnabas/cmd/internal/batches"
)

// A search is a sequence of short requests, each of which continues at the cursor of the previous
// one. The server keeps no state, so a page cancels a search by not continuing it.
const (
	searchSlice      = 400 * time.Millisecond
	searchFetchBytes = 1 << 20
)

type searchView struct {
	Records []recordView `json:"records"` // at most pageRecords matches
	Cursor  string       `json:"cursor"`  // "" when the search is complete
	Scanned int64        `json:"scanned"` // records that this request has read
	Done    int64        `json:"done"`    // offsets before the cursor
	Total   int64        `json:"total"`
}

// searchCursor is the range that remains of a partition. Partitions are searched in order, each up
// to the end that it had when its turn came.
type searchCursor struct {
	partition int32
	next, end int64
}

const searchCursorFormat = "%d:%d:%d"

// searcher runs one request of a search.
type searcher struct {
	*browser
	searchView
	matcher  *matcher
	ctx      context.Context
	sliceEnd time.Time
}

// searchView continues a search. The query has the parameters name, partition, committed, logical,
// context and from of recordsView, those of newMatcher, and cursor.
func (c *console) searchView(r *http.Request) (view, error) {
	t, query := c.topology.get(), r.URL.Query()
	if t.err != nil {
		return view{}, t.err
	}
	_, ids, err := c.selectPartitions(t, query)
	if err != nil {
		return view{}, err
	}
	s := &searcher{browser: c.newBrowser(t, query), ctx: r.Context()}
	if s.matcher, err = newMatcher(query); err != nil {
		return view{}, err
	}
	cursor := searchCursor{partition: -1}
	if text := query.Get("cursor"); text != "" {
		if _, err := fmt.Sscanf(text, searchCursorFormat, &cursor.partition, &cursor.next, &cursor.end); err != nil {
			return view{}, badRequestf("invalid cursor %q; want PARTITION:OFFSET:END", text)
		}
	}
	if err := s.seek(ids, query); err != nil {
		return view{}, err
	}
	s.run(cursor)
	return view{data: s.searchView, warnings: s.warnings}, nil
}

func (s *searcher) run(cursor searchCursor) {
	s.console.browsing.Lock()
	defer s.console.browsing.Unlock()
	s.sliceEnd = time.Now().Add(searchSlice)
	hasAdvanced := false
	for _, p := range s.windows {
		switch {
		case p.id.index < cursor.partition:
			p.low = p.high
		case p.id.index == cursor.partition:
			p.high = max(min(cursor.end, p.high), p.floor)
			p.low = min(max(cursor.next, p.low), p.high)
		}
		for s.Cursor == "" && p.low < p.high {
			if hasAdvanced && s.shouldYield() {
				s.Cursor = fmt.Sprintf(searchCursorFormat, p.id.index, p.low, p.high)
			} else if err := s.scanFetch(p); err != nil {
				s.warnings.addf("%v was not searched from offset %d on: %v", p.id, p.low, err)
				p.low = p.high
			}
			hasAdvanced = true
		}
		s.Done, s.Total = s.Done+p.low-p.floor, s.Total+p.high-p.floor
	}
}

func (s *searcher) shouldYield() bool {
	return len(s.Records) >= pageRecords || s.ctx.Err() != nil || time.Now().After(s.sliceEnd)
}

// scanFetch searches the records of one fetch, and advances the window by at least one offset.
func (s *searcher) scanFetch(p *window) error {
	f, err := s.fetchToShow(p.id, p.low, searchFetchBytes)
	if err != nil {
		return err
	}
	first := s.Scanned
	next, err := f.Scan(time.Now().Add(browseTimeout), func(r *batches.Record) bool {
		if r.Offset >= p.high || s.Scanned > first && s.shouldYield() {
			return false
		}
		s.Scanned++
		s.examine(p.id, r, f.isUnstable)
		return true
	})
	if p.low = min(next, p.high); err == nil && next == f.Offset {
		return errors.New("the leader returned no records")
	}
	return err
}

func (s *searcher) examine(id partitionID, r *batches.Record, isUnstable bool) {
	isMatch, record, limit := false, &s.record, s.console.limits.searchedBytes
	record.read(r, limit, func(key, value []byte) { isMatch = isMatch || s.matcher.matchesHeader(key, value) })
	if max(record.key.size, record.value.size) > limit {
		s.warnings.addf("only the first %d MiB of a key or value are searched, and %v has larger ones", limit>>20, id)
	}
	s.decodeRecord(id.topic)
	if record.value.decodeErr != nil && !s.isRegistryDown {
		s.warnings.add("some values name a schema but could not be decoded, so their stored bytes were searched")
	}
	isValueMatch, excerpt := s.matcher.matchesValue(&record.value)
	if !isValueMatch && s.matcher.scope == inJSON && s.matcher.name != "" && record.value.decoded.Type == "AVRO" {
		bare := record.value // a path may omit the types that wrap the values of unions
		s.decode(&bare, id.topic+"-value", record.valueSchema, true)
		isValueMatch, _ = s.matcher.matchesValue(&bare)
	}
	if r.IsValid() && (isMatch || isValueMatch || s.matcher.matchesKey(&record.key)) {
		v := record.view(id.index, r, isUnstable, s.console.limits.shownBytes)
		v.Excerpt = excerpt
		s.Records = append(s.Records, v)
	}
}
